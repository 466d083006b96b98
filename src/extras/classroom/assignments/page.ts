import {
  classNamesOf,
  formatBytes,
  formatCount,
  formatDuration,
  pageTexts,
} from '../../../app/api/base.ts'
import { listQuestions } from '../../../app/api/lessons.ts'
import { listComparedFields } from '../../../app/api/records.ts'
import { buildRepeatCommand, formatRepeatCommand } from '../../../library/index.ts'
import { escapeText, svgOf } from '../../experiments/figures/drawing.ts'
import { drawFigure, figureWidths, MAX_LINES } from '../../experiments/figures/figure.ts'
import { type FigureAxisName, figureOf } from '../../experiments/figures/methods.ts'
import {
  figure,
  heatTable,
  htmlPage,
  keyTable,
  section,
  textTable,
} from '../../experiments/page/report/html.ts'
import { answerIn } from './check.ts'
import { dataElement, type HandIn, sealed } from './file.ts'
import { dealsOf, linesOf, outcomeOf, type Results } from './results.ts'
import { keyOf, type Row, rowsOf, sentIn, settingsAmong } from './rows.ts'
import { handInTexts } from './texts.ts'

const { page: words, table: heads } = handInTexts

/**
 * Writes what a student hands in as a page.
 * @param start the command that starts the lab's command line
 */
export function handInPage(handIn: HandIn, start?: string): string {
  const { lesson, student, writtenAt } = handIn
  const rows = rowsOf(lesson)
  const results: Results = new Map(handIn.runs.map((result) => [keyOf(result.config), result]))
  const content = [
    `<p class="student">${escapeText(student || words.noName)}</p>`,
    `<p class="dim">${escapeText(words.subtitle(writtenAt.slice(0, 16).replace('T', ' ')))}</p>`,
    section(words.runs, runTable(rows, results)),
    section(
      words.curves,
      `<div class="charts">${[...figures(rows, results, 'steps'), ...figures(rows, results, 'megabytes')].join('')}</div>`,
    ),
    section(words.shards, shards(rows, results)),
    section(words.answers, answers(handIn)),
    section(words.repeat, repetitions(rows, results, start)),
    section(words.settings, `<div class="two">${keyTable(sharedSettings(rows))}</div>`),
  ]
  return sealed(htmlPage(lesson.title, content.join('\n'), `${dataElement(handIn)}\n`))
}

function runTable(rows: readonly Row[], results: Results): string {
  const settings = settingsAmong(rows)
  return textTable(
    [heads.name, heads.accuracy, sentIn(rows), heads.time, ...settings.map(({ label }) => label)],
    rows.map(({ key, label }, i) => {
      const result = results.get(key)
      const outcome = result
        ? [outcomeOf(result), formatBytes(result.sentBytes), formatDuration(result.seconds)]
        : [words.notRun, '–', '–']
      return [label, ...outcome, ...settings.map(({ values }) => values[i] ?? '–')]
    }),
  )
}

/** As many figures as their lines need to be told apart. */
function figures(rows: readonly Row[], results: Results, axis: FigureAxisName): string[] {
  const lines = linesOf(rows, results)
  return Array.from({ length: Math.ceil(lines.length / MAX_LINES) }, (_, i) => {
    const drawn = figureOf(lines.slice(i * MAX_LINES, (i + 1) * MAX_LINES), axis)
    return figure(drawn.caption, svgOf(drawFigure(drawn.figure, figureWidths.page)), drawn.caption)
  })
}

const answers = ({ lesson, answers }: HandIn) =>
  listQuestions(lesson)
    .map((question) => {
      const answer = answerIn({ answers }, question)
      return `<h3>${escapeText(question)}</h3>\n<p class="${answer ? 'answer' : 'dim'}">${escapeText(answer || words.noAnswer)}</p>`
    })
    .join('\n')

/** A table for each way in which the images are divided. */
const shards = (rows: readonly Row[], results: Results) =>
  dealsOf(rows, results)
    .map(({ labels, config, shards }) => {
      const columns = shards.map((values, rank) => ({ name: pageTexts.worker(rank), values }))
      const table = heatTable(
        classNamesOf(config, shards[0].length),
        columns,
        formatCount,
        Math.max(1, ...shards.flat()),
      )
      return `<h3>${escapeText(labels.join(', '))}</h3>\n${table}`
    })
    .join('\n')

function repetitions(rows: readonly Row[], results: Results, start?: string): string {
  const items = rows.map(({ key, label, config }) => {
    const result = results.get(key)
    const repetition = buildRepeatCommand(
      { config, backends: result?.backends.map((name) => ({ name })) },
      { evaluations: true },
    )
    return `<h3>${escapeText(label)}</h3>
<p><code>${escapeText(formatRepeatCommand(repetition, start))}</code></p>
<p class="dim">sha256: ${escapeText(result?.parametersSha256 ?? words.notRun)}${repetition.note ? `. ${escapeText(repetition.note)}` : ''}</p>`
  })
  return `<p>${escapeText(words.repeatHelp)}</p>\n${items.join('\n')}`
}

/**
 * The settings that are not in the table of runs, because all runs that have them have the same.
 */
function sharedSettings(rows: readonly Row[]): [string, string][] {
  const differing = new Set(settingsAmong(rows).map(({ label }) => label))
  return listComparedFields(rows.map(({ config }) => config)).flatMap(
    ({ label, values }): [string, string][] =>
      differing.has(label) ? [] : [[label, values.find((value) => value !== null) ?? '–']],
  )
}
