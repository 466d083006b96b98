/*
 * `lab run` trains in real tabs of headless Chromium, one for each worker, or with
 * --headless-workers in workers that use WebRTC without a browser.
 */

import { availableParallelism } from 'node:os'
import { Command, Option } from 'commander'
import {
  describeTrafficCost,
  estimateWebRtcSecondsPerStep,
  PaceMeter,
  wouldBenefitFromCompression,
} from '../../cluster/index.ts'
import { usesBackbone } from '../../engine/index.ts'
import { loadBackbone } from '../datasets/backbone.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import type { Extras } from '../extras.ts'
import { addConfigFlags } from '../flags/config-flags.ts'
import {
  addRunFlags,
  executeRun,
  planRun,
  printRunResult,
  type RunFlags,
} from '../runs/planned-run.ts'
import { formatBottleneckLine } from '../runs/run-progress.ts'
import { printDryRun } from '../runs/run-settings.ts'
import { checkDisplay, SOFTWARE_GPU_HELP } from '../system/chromium.ts'
import { ensurePrerequisites } from '../system/set-up.ts'

interface RunCommandFlags extends RunFlags {
  headlessWorkers?: boolean
  headed?: boolean
  softwareGpu?: boolean
}

export function createRunCommand(extras: Extras): Command {
  const command = addRunFlags(new Command('run'), extras)
    .description(
      'Train in real browser tabs: headless Chromium, one tab per worker, connected over WebRTC',
    )
    .option(
      '--headless-workers',
      'use workers without a browser instead of tabs: much less memory and time',
    )
    .addOption(
      new Option('--headed', 'show the browser, to watch the tabs train').conflicts(
        'headlessWorkers',
      ),
    )
    .addOption(new Option('--software-gpu', SOFTWARE_GPU_HELP).conflicts('headlessWorkers'))
  return addConfigFlags(command).action(async (flags: RunCommandFlags) => {
    const run = await planRun(extras, flags, command, { isSimulated: false })
    const { config, userData } = run
    const bandwidthWarning =
      !flags.headlessWorkers &&
      !run.resumed &&
      wouldBenefitFromCompression(config) &&
      describeTrafficCost(config, await estimateWebRtcSecondsPerStep(config))
    if (bandwidthWarning) console.error(`${bandwidthWarning} --value-bits 2 saves most of it.`)
    if (run.resumed?.checkpoint.links)
      console.error(
        'The run had simulated links. From here on, it has the real ones of this machine.',
      )
    if (flags.dryRun) return printDryRun(run, flags.json)
    if (flags.headed) checkDisplay('--headed')
    let paceMeter = new PaceMeter()
    const outcome = await executeRun(extras, run, async (runToTrain) => {
      const {
        progress,
        recorder: { signal },
      } = runToTrain
      paceMeter = progress.paceMeter
      if (!flags.headlessWorkers) await ensurePrerequisites({ chromium: true, build: true })
      // `shapes10` is generated, so it needs no download.
      if (!userData && config.dataset !== 'shapes10')
        await ensureDataset(config.dataset, {
          signal,
          onProgress: ({ stage, fraction, detail }) =>
            progress.showPreparation(stage, fraction, detail),
        })
      if (usesBackbone(config)) await loadBackbone(signal)
      // Playwright and WebRTC are slow to load, and other commands do not need them.
      return flags.headlessWorkers
        ? (await import('../worker/run-headless.ts')).runHeadless(runToTrain)
        : (await import('../tabs/run-in-tabs.ts')).runInTabs(runToTrain, flags)
    })
    // The line about the bottleneck is only for tabs. It may advise direct links between the tabs
    // of one browser, which workers without a browser lack.
    await printRunResult(outcome, flags, async () =>
      flags.headlessWorkers
        ? ''
        : formatBottleneckLine({
            config,
            workers: paceMeter.listWorkerPaces(),
            oneBrowser: { cores: availableParallelism() },
          }),
    )
  })
}
