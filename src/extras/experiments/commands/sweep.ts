/*
 * `lab sweep` and its subcommands. A sweep is a table of experiments that a YAML file describes.
 * Its runs wait in a queue, from which this machine and others take them.
 */

import { tmpdir } from 'node:os'
import path from 'node:path'
import { Command } from 'commander'
import { createNumberParser } from '../../../cli/flags/flag-values.ts'
import { makeResultsFolder } from '../../../cli/runs/results.ts'
import { createInterruptSignal } from '../../../cli/system/interrupt.ts'
import { quoteShellWord, terminalCommand } from '../../../cli/system/paths.ts'
import { resolveDefaultPath } from '../../../cli/system/user-paths.ts'
import { ConfigError } from '../../../engine/index.ts'
import { listSweepMethods } from '../figures/methods.ts'
import { DEFAULT_TABLE_WIDTH, formatFullTable } from '../table/text.ts'
import { ArtifactTransfer } from './sweep/artifact-transfer.ts'
import { openServer } from './sweep/database.ts'
import { describeDryRun } from './sweep/estimate.ts'
import { planSweepInFolder } from './sweep/migrate-folder.ts'
import { type Job, SweepQueue } from './sweep/queue.ts'
import { readSweepFile } from './sweep/read.ts'
import { figureCommand, showCommand, tableCommand } from './sweep/result-commands.ts'
import { addMachineFlags, type MachineFlags, runSweep } from './sweep/run-sweep.ts'
import { computeQueuedRuns } from './sweep/work.ts'

/** Why a sweep on the user's own data cannot use a shared queue. */
export const WHY_NO_QUEUE = 'other machines would need the data, which does not leave this one'

interface SweepFlags extends MachineFlags {
  out?: string
  queue?: string
  dryRun?: boolean
}

interface WorkFlags extends MachineFlags {
  queue: string
  scratch?: string
  /** the minutes without work after which the command quits */
  idle: number
}

/**
 * `lab sweep`: carries out all runs that a file describes. With `lab sweep work`, other machines
 * help.
 */
export function sweepCommand(): Command {
  const command = new Command('sweep')
    .description(
      'Run a whole table of experiments with simulated workers; repeat the command to continue after an interruption',
    )
    .argument(
      '<file>',
      'YAML file that says what all runs have in common, what varies, and what is tuned',
    )
    .option(
      '--out <folder>',
      'folder for the results; runs that it already contains are reused; default: results/NAME',
    )
    .option(
      '--queue <url>',
      'PostgreSQL server for the queue (postgres://...), so that other machines can help with `lab sweep work`',
    )
    .option('--dry-run', 'only check the file, list the runs and estimate the time')
    .enablePositionalOptions()
    .addCommand(workCommand())
    .addCommand(showCommand())
    .addCommand(tableCommand())
    .addCommand(figureCommand())
  return addMachineFlags(command).action(async (file: string, flags: SweepFlags) => {
    const sweepFile = await readSweepFile(file)
    // Only a sweep on the user's own data has a `source`.
    if (sweepFile.source && flags.queue !== undefined)
      throw new ConfigError([
        {
          field: '--queue',
          message: `not allowed for a sweep over your own data: ${WHY_NO_QUEUE}`,
        },
      ])
    const folder = flags.out ?? resolveDefaultPath(path.join('results', sweepFile.name))
    const { sweep, plan } = await planSweepInFolder(folder, sweepFile)
    for (const note of new Set([...sweep.notes, ...(plan.notes ?? [])]))
      process.stderr.write(`${note}\n`)
    if (flags.dryRun) process.stdout.write(await describeDryRun(plan, flags.threads))
    else {
      const resumeCommand = `${terminalCommand} sweep ${quoteShellWord(file)} --out ${quoteShellWord(folder)}`
      const summary = await runSweep({
        ...flags,
        sweep,
        plan,
        folder,
        resumeCommand,
        signal: createInterruptSignal(),
      })
      process.stdout.write(
        `${formatFullTable(listSweepMethods(summary), process.stdout.columns ?? DEFAULT_TABLE_WIDTH)}\n`,
      )
      // 130 is the exit code of a process that Ctrl+C has ended.
      if (summary.status === 'stopped') process.exitCode = 130
    }
  })
}

function workCommand(): Command {
  const command = new Command('work')
    .description(
      'Let this machine help with the sweeps in a queue; use as many machines as you like',
    )
    .requiredOption('--queue <url>', 'the same as for `lab sweep`')
    .option('--scratch <folder>', 'folder for unfinished runs; default: a temporary folder')
    .option(
      '--idle <minutes>',
      'quit after this long without work',
      createNumberParser('--idle', { min: 0 }),
      10,
    )
  return addMachineFlags(command).action(
    async ({
      queue: url,
      scratch = path.join(tmpdir(), `tabswarm-${process.pid}`),
      idle: maxIdleMinutes,
      threads,
      parallel = threads,
      lease: leaseSeconds,
    }: WorkFlags) => {
      await makeResultsFolder(scratch)
      const signal = createInterruptSignal()
      const database = await openServer(url)
      const queue = await SweepQueue.open(database, { threads, leaseSeconds, alone: false })
      process.stderr.write(`ready for runs, on ${threads} threads\n`)
      let lastBusyMs = performance.now()
      const isIdleTooLong = () => performance.now() - lastBusyMs >= 60_000 * maxIdleMinutes
      const onBusy = () => {
        lastBusyMs = performance.now()
      }
      const onTake = ({ key, config: { algorithm, model, workers, seed } }: Job) =>
        process.stderr.write(
          `run ${key}: ${algorithm.id}, ${model}, ${workers} workers, seed ${seed}\n`,
        )
      const onRestart = (message: string) => process.stderr.write(`${message}\n`)
      const artifacts = new ArtifactTransfer(database, queue.machineId)
      try {
        await computeQueuedRuns({
          threads,
          parallel,
          queue,
          artifacts,
          folder: scratch,
          signal,
          shouldStopWhenIdle: isIdleTooLong,
          onBusy,
          onTake,
          onRestart,
        })
      } finally {
        await queue.close()
      }
      process.stderr.write(
        signal.aborted
          ? 'stopped; what was under way is saved, and others go on with it\n'
          : 'nothing left to do\n',
      )
      if (signal.aborted) process.exitCode = 130
    },
  )
}
