/* The subcommands of `lab sweep` that show the results in a sweep's folder. */

import { existsSync } from 'node:fs'
import path from 'node:path'
import { Command, Option } from 'commander'
import { acceptOneOf, createNumberParser } from '../../../../cli/flags/flag-values.ts'
import { ResultsError } from '../../../../cli/runs/results.ts'
import { createInterruptSignal } from '../../../../cli/system/interrupt.ts'
import { openBrowser } from '../../../../cli/system/open-browser.ts'
import { ensurePrerequisites } from '../../../../cli/system/set-up.ts'
import { writeOutput } from '../../../../cli/system/write-output.ts'
import { ConfigError, quoteValue } from '../../../../engine/index.ts'
import { renderSvg } from '../../figures/drawing.ts'
import { drawPanels, figureWidths, MAX_FIGURE_LINES } from '../../figures/figure.ts'
import { loadFont } from '../../figures/font.ts'
import {
  buildMethodFigure,
  type FigureAxisName,
  figureAxes,
  listSweepMethods,
} from '../../figures/methods.ts'
import { renderPdf } from '../../figures/pdf.ts'
import { findCommonTarget } from '../../table/columns.ts'
import { groupByCondition, listMethodNames, parseConditionFlag } from '../../table/conditions.ts'
import { formatTableCsv } from '../../table/csv.ts'
import { formatPaperLatex, formatPaperMarkdown } from '../../table/text.ts'
import { readSweepResults } from '../report/files.ts'
import { listReportedMethods, type ReportedSweep } from '../report/page.ts'

export function showCommand(): Command {
  return new Command('show')
    .description('Show the results of a sweep in the browser, and follow them while it goes on')
    .argument('<folder>', 'of the sweep, as results/NAME')
    .option(
      '--port <number>',
      'default: any free port',
      createNumberParser('--port', { integer: true, min: 1, max: 65_535 }),
    )
    .action(async (folder: string, { port }: { port?: number }) => {
      if (!['runs', 'summary.json'].some((name) => existsSync(path.join(folder, name))))
        throw new ResultsError(
          `got ${JSON.stringify(folder)}, which contains no sweep; expected the folder that was given as --out`,
        )
      await ensurePrerequisites({ build: true })
      const { startServer } = await import('../../../../cli/server/server.ts')
      const { sweepRoutes } = await import('./routes.ts')
      const server = await startServer({ port, routes: sweepRoutes(folder) })
      const page = `${server.url}sweep.html?follow`
      process.stdout.write(`${folder} is shown at ${page} (Ctrl-C stops it)\n`)
      openBrowser(page)
      await new Promise((resolve) => createInterruptSignal().addEventListener('abort', resolve))
      await server.close()
    })
}

const CONDITIONS_HELP =
  ', with commas between them, or none; default: topology, workers, the length, and those of data and model'

interface FigureFlags {
  out: string
  x: FigureAxisName
  panels?: string
  width: keyof typeof figureWidths
}

export function figureCommand(): Command {
  return new Command('figure')
    .description('Draw the accuracy of all rows as a figure for a paper, and print its caption')
    .argument('<folder>', 'of the sweep, as results/NAME')
    .option('--out <file>', 'the figure, as .pdf or .svg', 'figure.pdf')
    .option('--panels <axes>', `the axes whose values get a panel each${CONDITIONS_HELP}`)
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
    .action(async (folder: string, { out, x: xAxisName, width, panels }: FigureFlags) => {
      const isPdf = /\.pdf$/i.test(out)
      if (!isPdf && !/\.svg$/i.test(out))
        throw new ConfigError([
          {
            field: '--out',
            message: `got ${quoteValue(out)}; allowed: files ending in .pdf or .svg`,
          },
        ])
      const reportedRows = listReportedMethods(await readSingleSweep(folder))
      if (reportedRows.length === 0)
        throw new ResultsError(`no run in ${folder} has finished, so there is nothing to draw yet`)
      const conditions = groupByCondition(
        reportedRows,
        parseConditionFlag('--panels', panels, reportedRows),
      )
      const names = listMethodNames(conditions)
      // A method has the same place, and so the same style, in every panel.
      const panelMethods = conditions.map(({ methods }) =>
        names
          .slice(0, MAX_FIGURE_LINES)
          .map((name) => ({ config: null, runs: [], ...methods.get(name), name })),
      )
      const charts = conditions.map(({ name }, i) => ({
        name,
        chart: buildMethodFigure(panelMethods[i], xAxisName).figure,
      }))
      const { caption, note } = buildMethodFigure(
        panelMethods.flat().filter(({ runs }) => runs.length > 0),
        xAxisName,
      )
      const drawing = drawPanels(charts, figureWidths[width])
      await writeOutput(out, isPdf ? renderPdf(drawing, await loadFont()) : renderSvg(drawing))
      if (names.length > MAX_FIGURE_LINES)
        process.stderr.write(
          `drawn are the first ${MAX_FIGURE_LINES} of ${names.length} rows; more lines could not be told apart\n`,
        )
      if (note) process.stderr.write(`${note}\n`)
      process.stderr.write(`${out} has the figure. Its caption:\n`)
      process.stdout.write(`${caption}\n`)
    })
}

const tableFormats = {
  '.md': formatPaperMarkdown,
  '.tex': formatPaperLatex,
  '.csv': formatTableCsv,
}

export function tableCommand(): Command {
  return new Command('table')
    .description(
      'Print the table for a paper: methods against settings, with mean ± standard deviation over the seeds',
    )
    .argument('<folder>', 'of the sweep, as results/NAME')
    .option('--out <file>', 'write it to a file instead, as .md, .csv or .tex')
    .option('--columns <axes>', `the axes whose values become columns${CONDITIONS_HELP}`)
    .option(
      '--target-accuracy <number>',
      'add the steps, bytes and time until this accuracy, such as 0.8, or with 0 none; default: the target of the runs',
      createNumberParser('--target-accuracy', { min: 0, max: 1 }),
    )
    .action(
      async (
        folder: string,
        {
          out,
          columns,
          targetAccuracy,
        }: { out?: string; columns?: string; targetAccuracy?: number },
      ) => {
        const extension = out === undefined ? '.md' : path.extname(out).toLowerCase()
        if (!Object.hasOwn(tableFormats, extension))
          throw new ConfigError([
            {
              field: '--out',
              message: `got ${quoteValue(out)}; allowed: files ending in .md, .csv or .tex`,
            },
          ])
        const { summary, configs } = await readSingleSweep(folder)
        const methods = listSweepMethods(summary, configs)
        const formatTable = tableFormats[extension as keyof typeof tableFormats]
        const text = formatTable(methods, (targetAccuracy ?? findCommonTarget(methods)) || null, {
          conditions: parseConditionFlag('--columns', columns, methods),
          maxWidth: out === undefined ? process.stdout.columns : undefined,
        })
        if (summary.status !== 'finished')
          process.stderr.write(`only ${summary.runs.length} of ${summary.runCount} runs are done\n`)
        if (out === undefined) process.stdout.write(text)
        else process.stderr.write(`${await writeOutput(out, text)} has the table\n`)
      },
    )
}

async function readSingleSweep(folder: string): Promise<ReportedSweep> {
  const [sweep, secondSweep] = await readSweepResults(folder)
  if (!secondSweep) return sweep
  throw new ResultsError(
    `got ${quoteValue(folder)}, which contains several sweeps; expected the folder of one`,
  )
}
