import { availableParallelism } from 'node:os'
import { Command, Option } from 'commander'
import { exchangeSecondsPerStep, wantsCompression, wireCost } from '../../cluster/index.ts'
import { usesBackbone } from '../../engine/index.ts'
import { ensureDataset } from '../datasets/index.ts'
import { addConfigFlags } from '../flags/config-flags.ts'
import { loadBackbone } from '../pictures/index.ts'
import { resultTable } from '../runs/result-table.ts'
import { makeResultsFolder, recordRun } from '../runs/results.ts'
import { limitLine, RunProgress } from '../runs/run-progress.ts'
import { printDryRun, settingsOfRun } from '../runs/run-settings.ts'
import { addUserDataFlags } from '../runs/user-data.ts'
import { checkDisplay, SOFTWARE_GPU_HELP } from '../system/chromium.ts'
import { interruptSignal } from '../system/interrupt.ts'
import { makeReady } from '../system/set-up.ts'
import { usualPlace } from '../system/user-paths.ts'

interface RunFlags {
  json?: boolean
  out: string
  headlessWorkers?: boolean
  headed?: boolean
  softwareGpu?: boolean
}

/** `lab run`: trains in real tabs of headless Chromium. */
export function runCommand(): Command {
  const command = new Command('run')
    .description('Train in real browser tabs: headless Chromium, one tab per worker, connected over WebRTC')
    .option('--json', 'print the summary as JSON on the last line')
    .option('--out <folder>', 'folder for the results', usualPlace('results'))
    .option('--headless-workers', 'use workers without a browser instead of tabs: much less memory and time')
    .addOption(new Option('--headed', 'show the browser, to watch the tabs train').conflicts('headlessWorkers'))
    .addOption(new Option('--software-gpu', SOFTWARE_GPU_HELP).conflicts('headlessWorkers'))
  return addConfigFlags(addUserDataFlags(command)).action(async (flags: Record<string, unknown> & RunFlags) => {
    const settings = await settingsOfRun(flags)
    const { config, notes, user } = settings
    const cost = !flags.headlessWorkers && wantsCompression(config) && wireCost(config, await exchangeSecondsPerStep(config))
    if (cost) console.error(`${cost} --value-bits 2 saves most of it.`)
    if (flags.dryRun) return printDryRun(settings, flags.json)
    if (flags.headed) checkDisplay('--headed')
    await makeResultsFolder(flags.out)
    if (!flags.headlessWorkers) await makeReady({ chromium: true, build: true })
    const signal = interruptSignal()
    const progress = new RunProgress(config)
    if (!user && config.dataset !== 'shapes10')
      await ensureDataset(config.dataset, {
        signal,
        onProgress: ({ stage, fraction, detail }) => progress.prepare(stage, fraction, detail),
      })
    if (usesBackbone(config)) await loadBackbone(signal)
    // Playwright and WebRTC are slow to load, and other commands do not need them.
    const train = flags.headlessWorkers
      ? (await import('../worker/run-headless.ts')).runHeadless
      : (await import('../tabs/run-in-tabs.ts')).runInTabs
    const summary = await recordRun({ root: flags.out, files: user?.filesOf?.(config), notes, progress, signal }, (recorder) =>
      train({ config, shards: user?.prepared.shards }, progress, recorder, flags),
    )
    if (summary.status !== 'finished') process.exitCode = 130
    // The advice may be to use direct links, which workers without a browser do not have.
    const limit =
      flags.json || flags.headlessWorkers
        ? ''
        : await limitLine({ config, workers: progress.paces.workers(), oneBrowser: { cores: availableParallelism() } })
    process.stdout.write(flags.json ? `${JSON.stringify(summary)}\n` : `${resultTable(summary)}\n${limit}`)
  })
}
