/*
 * `lab run` in a browser of its own: one run of a cluster, with progress on the terminal and files
 * for the results.
 */

import { readSafetensors } from '../../cluster/index.ts'
import {
  type BackendChoice,
  isPersonalized,
  messageOf,
  type RunConfig,
  usesBackbone,
} from '../../engine/index.ts'
import type { BrowserChoice } from '../../library/playwright.d.ts'
import type { RunToTrain } from '../runs/planned-run.ts'
import { type RecordedRun, SCREENSHOT_FILE } from '../runs/results.ts'
import { launchChromium } from '../system/chromium.ts'
import { TabCluster } from './tab-cluster.ts'

/**
 * Opens `config.workers` tabs in a new room, and trains.
 * @throws TabsError; the signal's reason if it fires before training
 */
export async function runInTabs(
  { config, shards, saved, progress, recorder }: RunToTrain,
  choice: BrowserChoice,
): Promise<RecordedRun> {
  const { workers } = config
  const softwareGpu =
    choice.softwareGpu || ['simd', 'fma', 'int16', 'wasm', 'cpu'].includes(config.backend)
  // After Ctrl-C the browser stays open, so that the results so far can be read.
  const browser = await launchChromium({ ...choice, softwareGpu }, { outlivesSignals: true })
  let cluster: TabCluster | undefined
  try {
    cluster = await TabCluster.open(browser, {
      count: workers,
      drawn: choice.headed ? workers : 1,
      photos: usesBackbone(config),
      onPage: (_, opened) =>
        progress.prepare(`tabs, ${opened} of ${workers} open`, opened / workers),
      signal: recorder.signal,
    })
    if (shards) await cluster.handOut(shards, recorder.signal)
    const { summary, model } = await cluster.train(
      config,
      {
        ...recorder,
        onRecovery: (note) => progress.tell(`run: warning: ${note}`),
        onBegin(summary) {
          for (const [rank, backend] of summary.facts.backends.entries())
            if (backend) progress.tell(`run: worker ${rank}: ${backendText(backend, config)}`)
          recorder.onBegin(summary)
        },
      },
      saved,
    )
    if (model) {
      const averaged = readSafetensors(model).weights
      for (const { rank, file } of isPersonalized(config)
        ? await cluster.ownModels()
        : [{ rank: 0, file: model }])
        recorder.onInsight({
          type: 'models',
          rank,
          step: summary.steps,
          averaged,
          own: readSafetensors(file).weights,
        })
    }
    await recorder.onEnd(summary)
    const screenshot = await cluster.screenshot().catch((error) => {
      progress.tell(`run: warning: the results have no screenshot: ${messageOf(error)}`)
      return null
    })
    return { summary, attachments: screenshot && { [SCREENSHOT_FILE]: screenshot } }
  } finally {
    await cluster?.close()
    await browser.close()
  }
}

/** Says what a tab computes with, and why if `auto` has passed over a GPU. */
function backendText(
  { name, adapter, hardware, reason }: BackendChoice,
  { backend: wish }: RunConfig,
): string {
  const isExpected = wish !== 'auto' || name === 'wgsl' || (adapter !== null && !hardware)
  return `backend ${name}, WebGPU adapter ${adapter ?? 'none'}${isExpected ? '' : `; ${reason}`}`
}
