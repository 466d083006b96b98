/*
 * Implements `lab run` in a browser of its own: it opens one tab for each worker, trains, and
 * passes progress, models and a screenshot to the recorder of the results.
 */

import { countWorkers, readSafetensors } from '../../cluster/index.ts'
import {
  type BackendChoice,
  getErrorMessage,
  isPersonalized,
  type RunConfig,
  usesBackbone,
} from '../../engine/index.ts'
import type { BrowserChoice } from '../../library/playwright.d.ts'
import type { RunToTrain } from '../runs/planned-run.ts'
import { type RecordedRun, type RunRecorder, SCREENSHOT_FILE } from '../runs/results.ts'
import { launchChromium } from '../system/chromium.ts'
import { TabCluster } from './tab-cluster.ts'

/**
 * Opens a tab for each worker in a new room, and trains.
 * @throws TabsError; the signal's reason if it fires before training
 */
export async function runInTabs(
  { config, shards, savedWorkers, progress, recorder }: RunToTrain,
  browserChoice: BrowserChoice,
): Promise<RecordedRun> {
  const workers = countWorkers(config, savedWorkers)
  const usesCpuBackend = ['simd', 'fma', 'int16', 'wasm', 'cpu'].includes(config.backend)
  const softwareGpu = browserChoice.softwareGpu || usesCpuBackend
  // After Ctrl-C the browser stays open, so that the results so far can be read.
  const browser = await launchChromium({ ...browserChoice, softwareGpu }, { outlivesSignals: true })
  const warn = (note: string) => progress.print(`run: warning: ${note}`)
  let cluster: TabCluster | undefined
  try {
    cluster = await TabCluster.open(browser, {
      count: workers,
      // A page delays its worker's messages while it draws. Without a window, only the screenshot
      // needs a dashboard.
      drawnCount: browserChoice.headed ? workers : 0,
      offersBackbone: usesBackbone(config),
      onPage: (_, openedCount) =>
        progress.showPreparation(`tabs, ${openedCount} of ${workers} open`, openedCount / workers),
      signal: recorder.signal,
    })
    if (shards) await cluster.distributeShards(shards, recorder.signal)
    const outcome = await cluster.train(
      config,
      {
        ...recorder,
        onRecovery: warn,
        onBegin(summary) {
          for (const [rank, backend] of summary.facts.backends.entries())
            if (backend) progress.print(`run: worker ${rank}: ${describeBackend(backend, config)}`)
          recorder.onBegin(summary)
        },
      },
      savedWorkers,
    )
    return await recordEnd(cluster, outcome, recorder, warn)
  } finally {
    await cluster?.close()
    await browser.close()
  }
}

/** Passes the models of an ended run to its recorder, and takes the screenshot. */
export async function recordEnd(
  cluster: TabCluster,
  { summary, model: modelFile }: Awaited<ReturnType<TabCluster['train']>>,
  recorder: RunRecorder,
  warn: (note: string) => void,
): Promise<RecordedRun> {
  if (modelFile) {
    const averagedWeights = readSafetensors(modelFile).weights
    const localModels = isPersonalized(summary.config)
      ? await cluster.readLocalModels()
      : [{ rank: 0, file: modelFile }]
    // The recorder gets two models for each worker: the average of all, and the worker's own.
    for (const { rank, file } of localModels)
      recorder.onInsight({
        type: 'models',
        rank,
        step: summary.steps,
        averaged: averagedWeights,
        own: readSafetensors(file).weights,
      })
  }
  await recorder.onEnd(summary)
  const screenshot = await cluster.screenshot().catch((error) => {
    warn(`the results have no screenshot: ${getErrorMessage(error)}`)
    return null
  })
  return { summary, attachments: screenshot && { [SCREENSHOT_FILE]: screenshot } }
}

/**
 * Describes a tab's backend. Adds the reason if `auto` has unexpectedly not chosen the GPU
 * (`wgsl`).
 */
function describeBackend(
  { name, adapter, hardware, reason }: BackendChoice,
  { backend: requestedBackend }: RunConfig,
): string {
  const hasSoftwareAdapter = adapter !== null && !hardware
  const isExpected = requestedBackend !== 'auto' || name === 'wgsl' || hasSoftwareAdapter
  return `backend ${name}, WebGPU adapter ${adapter ?? 'none'}${isExpected ? '' : `; ${reason}`}`
}
