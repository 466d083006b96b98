/*
 * `lab sweep` and its subcommands. A sweep is a table of experiments that a YAML file describes.
 * Its runs wait in a queue, from which this machine and others take them.
 */

import { existsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Command, Option } from 'commander'
import { acceptOneOf, createNumberParser } from '../../../cli/flags/flag-values.ts'
import { makeResultsFolder, ResultsError } from '../../../cli/runs/results.ts'
import { createInterruptSignal } from '../../../cli/system/interrupt.ts'
import { openBrowser } from '../../../cli/system/open-browser.ts'
import { quoteShellWord, terminalCommand } from '../../../cli/system/paths.ts'
import { ensurePrerequisites } from '../../../cli/system/set-up.ts'
import { resolveDefaultPath } from '../../../cli/system/user-paths.ts'
import { writeOutput } from '../../../cli/system/write-output.ts'
import { ConfigError, quoteValue } from '../../../engine/index.ts'
import { renderSvg } from '../figures/drawing.ts'
import { drawFigure, figureWidths, MAX_FIGURE_LINES } from '../figures/figure.ts'
import { loadFont } from '../figures/font.ts'
import { buildMethodFigure, type FigureAxisName, figureAxes } from '../figures/methods.ts'
import { renderPdf } from '../figures/pdf.ts'
import { formatSweepTable } from '../sweep/table.ts'
import { readSweepResults } from './report/files.ts'
import { listReportedMethods } from './report/page.ts'
import { ArtifactTransfer } from './sweep/artifact-transfer.ts'
import { openServer } from './sweep/database.ts'
import { describeDryRun } from './sweep/estimate.ts'
import { planSweepInFolder } from './sweep/migrate-folder.ts'
import { type Job, SweepQueue } from './sweep/queue.ts'
import { readSweepFile } from './sweep/read.ts'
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
      const { table, status } = await runSweep({
        ...flags,
        sweep,
        plan,
        folder,
        resumeCommand,
        signal: createInterruptSignal(),
      })
      process.stdout.write(`${formatSweepTable(table)}\n`)
      // 130 is the exit code of a process that Ctrl+C has ended.
      if (status === 'stopped') process.exitCode = 130
    }
  })
}

function showCommand(): Command {
  return new Command('show')
    .description('Show the results of a sweep in the browser, and follow them while it goes on')
    .argument('<folder>', 'of the sweep, as results/NAME')
    .action(async (folder: string) => {
      if (!['runs', 'summary.json'].some((name) => existsSync(path.join(folder, name))))
        throw new ResultsError(
          `got ${JSON.stringify(folder)}, which contains no sweep; expected the folder that was given as --out`,
        )
      await ensurePrerequisites({ build: true })
      const { startServer } = await import('../../../cli/server/server.ts')
      const { sweepRoutes } = await import('./sweep/routes.ts')
      const server = await startServer({ routes: sweepRoutes(folder) })
      const page = `${server.url}sweep.html?follow`
      process.stdout.write(`${folder} is shown at ${page} (Ctrl-C stops it)\n`)
      openBrowser(page)
      await new Promise((resolve) => createInterruptSignal().addEventListener('abort', resolve))
      await server.close()
    })
}

interface FigureFlags {
  out: string
  x: FigureAxisName
  width: keyof typeof figureWidths
}

function figureCommand(): Command {
  return new Command('figure')
    .description('Draw the accuracy of all rows as a figure for a paper, and print its caption')
    .argument('<folder>', 'of the sweep, as results/NAME')
    .option('--out <file>', 'the figure, as .pdf or .svg', 'figure.pdf')
    .addOption(
      acceptOneOf(
        new Option('--x <name>', 'what the horizontal axis counts').default('steps'),
        Object.keys(figureAxes),
      ),
    )
    .addOption(
      acceptOneOf(
        new Option(
          '--width <name>',
          'that of a column, 3.25 inches, or of a page with two, 6.75',
        ).default('column'),
        Object.keys(figureWidths),
      ),
    )
    .action(async (folder: string, { out, x: xAxisName, width }: FigureFlags) => {
      const isPdf = /\.pdf$/i.test(out)
      if (!isPdf && !/\.svg$/i.test(out))
        throw new ConfigError([
          {
            field: '--out',
            message: `got ${quoteValue(out)}; allowed: files ending in .pdf or .svg`,
          },
        ])
      const [sweep, secondSweep] = await readSweepResults(folder)
      if (secondSweep)
        throw new ResultsError(
          `got ${quoteValue(folder)}, which contains several sweeps; expected the folder of one`,
        )
      const reportedRows = listReportedMethods(sweep)
      if (reportedRows.length === 0)
        throw new ResultsError(`no run in ${folder} has finished, so there is nothing to draw yet`)
      const { figure, caption, note } = buildMethodFigure(
        reportedRows.slice(0, MAX_FIGURE_LINES),
        xAxisName,
      )
      const drawing = drawFigure(figure, figureWidths[width])
      await writeOutput(out, isPdf ? renderPdf(drawing, await loadFont()) : renderSvg(drawing))
      if (reportedRows.length > MAX_FIGURE_LINES)
        process.stderr.write(
          `drawn are the first ${MAX_FIGURE_LINES} of ${reportedRows.length} rows; more lines could not be told apart\n`,
        )
      if (note) process.stderr.write(`${note}\n`)
      process.stderr.write(`${out} has the figure. Its caption:\n`)
      process.stdout.write(`${caption}\n`)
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
