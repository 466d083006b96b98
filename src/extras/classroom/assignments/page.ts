/*
 * Renders the HTML page that a student hands in. Each *row* of the assignment is one run with fixed
 * settings.
 */

import {
  formatBytes,
  formatCount,
  formatDuration,
  listClassNames,
  pageTexts,
} from '../../../app/api/base.ts'
import { listQuestions } from '../../../app/api/lessons.ts'
import { listComparedFields } from '../../../app/api/records.ts'
import { buildRepeatCommand, formatRepeatCommand } from '../../../library/index.ts'
import { escapeText, renderSvg } from '../../experiments/figures/drawing.ts'
import { drawFigure, figureWidths, MAX_FIGURE_LINES } from '../../experiments/figures/figure.ts'
import { buildMethodFigure, type FigureAxisName } from '../../experiments/figures/methods.ts'
import {
  renderFactsTable,
  renderFigure,
  renderHeatTable,
  renderPage,
  renderSection,
  renderTextTable,
} from '../../experiments/page/report/html.ts'
import { findAnswer } from './check.ts'
import { appendChecksum, type HandIn, renderHandInData } from './file.ts'
import { formatRowScore, listRowPartitions, type RowResults, toFigureLines } from './results.ts'
import {
  type AssignmentRow,
  getSentBytesHeading,
  listAssignmentRows,
  listVaryingSettings,
  toRowKey,
} from './rows.ts'
import { handInTexts } from './texts.ts'

const { page: texts, table: tableTexts } = handInTexts

/** @param labCommand the command that starts the lab's command line */
export function renderHandInPage(handIn: HandIn, labCommand?: string): string {
  const { lesson, student, writtenAt } = handIn
  const rows = listAssignmentRows(lesson)
  const results: RowResults = new Map(
    handIn.runs.map((result) => [toRowKey(result.config), result]),
  )
  const content = [
    `<p class="student">${escapeText(student || texts.noName)}</p>`,
    `<p class="dim">${escapeText(texts.subtitle(writtenAt.slice(0, 16).replace('T', ' ')))}</p>`,
    renderSection(texts.runs, renderRunTable(rows, results)),
    renderSection(
      texts.curves,
      `<div class="charts">${[...renderFigures(rows, results, 'steps'), ...renderFigures(rows, results, 'megabytes')].join('')}</div>`,
    ),
    renderSection(texts.shards, renderShards(rows, results)),
    renderSection(texts.answers, renderAnswers(handIn)),
    renderSection(texts.repeat, renderRepeatCommands(rows, results, labCommand)),
    renderSection(
      texts.settings,
      `<div class="two">${renderFactsTable(listSharedSettings(rows))}</div>`,
    ),
  ]
  return appendChecksum(
    renderPage(lesson.title, content.join('\n'), `${renderHandInData(handIn)}\n`),
  )
}

function renderRunTable(rows: readonly AssignmentRow[], results: RowResults): string {
  const settings = listVaryingSettings(rows)
  return renderTextTable(
    [
      tableTexts.name,
      tableTexts.accuracy,
      getSentBytesHeading(rows),
      tableTexts.time,
      ...settings.map(({ label }) => label),
    ],
    rows.map(({ key, label }, i) => {
      const result = results.get(key)
      const outcome = result
        ? [formatRowScore(result), formatBytes(result.sentBytes), formatDuration(result.seconds)]
        : [texts.notRun, '–', '–']
      return [label, ...outcome, ...settings.map(({ values }) => values[i] ?? '–')]
    }),
  )
}

/**
 * Renders the curves, split into several figures if there are more lines than can be told apart.
 */
function renderFigures(
  rows: readonly AssignmentRow[],
  results: RowResults,
  axis: FigureAxisName,
): string[] {
  const lines = toFigureLines(rows, results)
  return Array.from({ length: Math.ceil(lines.length / MAX_FIGURE_LINES) }, (_, i) => {
    const plot = buildMethodFigure(
      lines.slice(i * MAX_FIGURE_LINES, (i + 1) * MAX_FIGURE_LINES),
      axis,
    )
    return renderFigure(
      plot.caption,
      renderSvg(drawFigure(plot.figure, figureWidths.page)),
      plot.caption,
    )
  })
}

const renderAnswers = ({ lesson, answers }: HandIn) =>
  listQuestions(lesson)
    .map((question) => {
      const answer = findAnswer({ answers }, question)
      return `<h3>${escapeText(question)}</h3>\n<p class="${answer ? 'answer' : 'dim'}">${escapeText(answer || texts.noAnswer)}</p>`
    })
    .join('\n')

/** Renders a table of class counts for each distinct partition. */
const renderShards = (rows: readonly AssignmentRow[], results: RowResults) =>
  listRowPartitions(rows, results)
    .map(({ labels, config, shards }) => {
      const columns = shards.map((values, rank) => ({ name: pageTexts.worker(rank), values }))
      const table = renderHeatTable(
        listClassNames(config, shards[0].length),
        columns,
        formatCount,
        Math.max(1, ...shards.flat()),
      )
      return `<h3>${escapeText(labels.join(', '))}</h3>\n${table}`
    })
    .join('\n')

function renderRepeatCommands(
  rows: readonly AssignmentRow[],
  results: RowResults,
  labCommand?: string,
): string {
  const items = rows.map(({ key, label, config }) => {
    const result = results.get(key)
    const repeatCommand = buildRepeatCommand(
      { config, backends: result?.backends.map((name) => ({ name })) },
      { evaluations: true },
    )
    const note = result?.config.earlierTrainer ? texts.earlierTrainer : repeatCommand.note
    return `<h3>${escapeText(label)}</h3>
<p><code>${escapeText(formatRepeatCommand(repeatCommand, labCommand))}</code></p>
<p class="dim">sha256: ${escapeText(result?.parametersSha256 ?? texts.notRun)}${note ? `. ${escapeText(note)}` : ''}</p>`
  })
  return `<p>${escapeText(texts.repeatHelp)}</p>\n${items.join('\n')}`
}

/**
 * Returns the settings that the table of runs leaves out, because they are equal in all runs that
 * have them.
 */
function listSharedSettings(rows: readonly AssignmentRow[]): [string, string][] {
  const differingLabels = new Set(listVaryingSettings(rows).map(({ label }) => label))
  return listComparedFields(rows.map(({ config }) => config)).flatMap(
    ({ label, values }): [string, string][] =>
      differingLabels.has(label) ? [] : [[label, values.find((value) => value !== null) ?? '–']],
  )
}
