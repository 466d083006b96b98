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
  carryOut,
  plannedRun,
  printResult,
  type RunFlags,
} from '../runs/planned-run.ts'
import { limitLine } from '../runs/run-progress.ts'
import { printDryRun } from '../runs/run-settings.ts'
import { checkDisplay, SOFTWARE_GPU_HELP } from '../system/chromium.ts'
import { makeReady } from '../system/set-up.ts'

interface TabFlags extends RunFlags {
  headlessWorkers?: boolean
  headed?: boolean
  softwareGpu?: boolean
}

/** `lab run`: trains in real tabs of headless Chromium. */
export function runCommand(extras: Extras): Command {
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
  return addConfigFlags(command).action(async (flags: TabFlags) => {
    const run = await plannedRun(extras, flags, command, false)
    const { config, user } = run
    const cost =
      !flags.headlessWorkers &&
      !run.resumed &&
      wouldBenefitFromCompression(config) &&
      describeTrafficCost(config, await estimateWebRtcSecondsPerStep(config))
    if (cost) console.error(`${cost} --value-bits 2 saves most of it.`)
    if (run.resumed?.saved.links)
      console.error(
        'The run had simulated links. From here on, it has the real ones of this machine.',
      )
    if (flags.dryRun) return printDryRun(run, flags.json)
    if (flags.headed) checkDisplay('--headed')
    let paces = new PaceMeter()
    const ended = await carryOut(extras, run, async (toTrain) => {
      const {
        progress,
        recorder: { signal },
      } = toTrain
      paces = progress.paces
      if (!flags.headlessWorkers) await makeReady({ chromium: true, build: true })
      if (!user && config.dataset !== 'shapes10')
        await ensureDataset(config.dataset, {
          signal,
          onProgress: ({ stage, fraction, detail }) => progress.prepare(stage, fraction, detail),
        })
      if (usesBackbone(config)) await loadBackbone(signal)
      // Playwright and WebRTC are slow to load, and other commands do not need them.
      return flags.headlessWorkers
        ? (await import('../worker/run-headless.ts')).runHeadless(toTrain)
        : (await import('../tabs/run-in-tabs.ts')).runInTabs(toTrain, flags)
    })
    // The advice may be to use direct links, which workers without a browser do not have.
    await printResult(ended, flags, async () =>
      flags.headlessWorkers
        ? ''
        : limitLine({
            config,
            workers: paces.listWorkerPaces(),
            oneBrowser: { cores: availableParallelism() },
          }),
    )
  })
}
