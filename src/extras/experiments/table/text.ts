/*
 * Writes the table of methods (columns.ts) as Markdown and LaTeX. In full, it has a line for each
 * row of the sweep. For a paper, it has fewer columns, which repeat for each condition.
 */

import escapeLatex from 'escape-latex'
import { findAlgorithm } from '../../../engine/index.ts'
import { formatMarkdownTable } from '../../../library/index.ts'
import type { SweepMethod } from '../figures/methods.ts'
import { EMPTY_CELL, findCommonTarget, listColumns, MID_ROUND_MARK } from './columns.ts'
import { groupByCondition, listMethodNames } from './conditions.ts'

/** For output that goes to a log, whose width is unknown. */
export const DEFAULT_TABLE_WIDTH = 100
export const METHOD_TITLE = 'Method'
const MID_ROUND_NOTE = `${MID_ROUND_MARK.trim()} These runs end in the middle of a round. Their workers have drifted apart since the last exchange, so their local models are usually worse than right after one.`

const RECONSTRUCTION_MARK = ' ‡'
const RECONSTRUCTION_NOTE = `${RECONSTRUCTION_MARK.trim()} A reconstruction: the paper's formulas were not available.`

export interface TableLayout {
  /** the settings whose values become groups of columns */
  conditions?: readonly string[]
  /** in characters. A wider table is continued below, with the methods' names again. */
  maxWidth?: number
}

/** Returns all columns as Markdown, which is also readable in a terminal. */
export function formatFullTable(methods: readonly SweepMethod[], maxWidth?: number): string {
  const columns = listColumns(methods, findCommonTarget(methods))
  const rows = methods.map((method) => [
    method.name,
    ...columns.map(({ format }) => format(method)),
  ])
  const table = toMarkdown([METHOD_TITLE, ...columns.map(({ title }) => title)], rows, maxWidth)
  const hasMark = rows.flat().some((cell) => cell.endsWith(MID_ROUND_MARK))
  return hasMark ? `${table}\n\n${MID_ROUND_NOTE}` : table
}

/** Methods against conditions. Each condition has a cell for each of `titles`. */
function buildPaperTable(
  methods: readonly SweepMethod[],
  target: number | null,
  layout: TableLayout,
) {
  const columns = listColumns(methods, target).filter(({ isInPaper }) => isInPaper)
  const conditions = groupByCondition(methods, layout.conditions)
  const formatCells = (method?: SweepMethod) =>
    columns.map(({ key, format }) => {
      if (!method) return EMPTY_CELL
      const { failed } = method.row
      // A mean must not hide that it lacks the seeds that diverged.
      return key === 'accuracy' && failed > 0
        ? `${format(method)} (${failed} failed)`
        : format(method)
    })
  const rows = listMethodNames(conditions).map((name) => {
    const cells = conditions.map((condition) => condition.methods.get(name))
    const isReconstruction = cells.some(
      (method) => method?.config && findAlgorithm(method.config.algorithm)?.reconstructedFrom,
    )
    return [`${name}${isReconstruction ? RECONSTRUCTION_MARK : ''}`, ...cells.flatMap(formatCells)]
  })
  return {
    conditions: conditions.map(({ name }) => name),
    titles: columns.map(({ title }) => title),
    rows,
    notes: rows.some(([name]) => name.endsWith(RECONSTRUCTION_MARK)) ? [RECONSTRUCTION_NOTE] : [],
  }
}

export function formatPaperMarkdown(
  methods: readonly SweepMethod[],
  target: number | null,
  layout: TableLayout = {},
): string {
  const { conditions, titles, rows, notes } = buildPaperTable(methods, target, layout)
  const header = conditions.flatMap((condition) =>
    titles.map((title) => (condition ? `${condition}: ${title}` : title)),
  )
  const table = toMarkdown([METHOD_TITLE, ...header], rows, layout.maxWidth)
  return `${[table, ...notes].join('\n\n')}\n`
}

/** Names are the user's text, and must not become markup. */
const escapeMarkdown = (text: string) => text.replace(/[\\`*_|<&]|\](?=\()/g, '\\$&')

function toMarkdown(
  header: string[],
  rows: string[][],
  maxWidth = Number.POSITIVE_INFINITY,
): string {
  const formatPart = (from: number, to: number) => {
    const pick = (cells: string[]) => [cells[0], ...cells.slice(from, to)].map(escapeMarkdown)
    return formatMarkdownTable(pick(header), rows.map(pick))
  }
  const parts: string[] = []
  for (let from = 1, to = 2; from < header.length; from = to++) {
    while (to < header.length && formatPart(from, to + 1).indexOf('\n') <= maxWidth) to++
    parts.push(formatPart(from, to))
  }
  return parts.join('\n\n')
}

/** What pdfLaTeX lacks, or prints as another sign. A bracket would continue the line break before it. */
const latexBySign = {
  α: '$\\alpha$',
  β: '$\\beta$',
  '<': '$<$',
  '>': '$>$',
  '|': '$|$',
  '[': '{[}',
  '*': '{*}',
  '–': '--',
  '±': '$\\pm$',
  '‡': '$^\\ddagger$',
}

const toLatex = (text: string) =>
  escapeLatex(text, { escapeMapFn: (usualEscapes) => ({ ...usualEscapes, ...latexBySign }) })

/** Returns a `tabular` for the package booktabs. */
export function formatPaperLatex(
  methods: readonly SweepMethod[],
  target: number | null,
  layout: TableLayout = {},
): string {
  const { conditions, titles, rows, notes } = buildPaperTable(methods, target, layout)
  const formatLine = (cells: string[]) => `${cells.join(' & ')} \\\\`
  const { length: width } = titles
  const conditionLines = [
    formatLine(['', ...conditions.map((name) => `\\multicolumn{${width}}{c}{${toLatex(name)}}`)]),
    conditions.map((_, i) => `\\cmidrule(lr){${2 + i * width}-${1 + (i + 1) * width}}`).join(' '),
  ]
  return [
    '% Needs \\usepackage{booktabs}. Results are means over the seeds, with their standard deviation.',
    `\\begin{tabular}{l${'r'.repeat(width * conditions.length)}}`,
    '\\toprule',
    ...(conditions.some(Boolean) ? conditionLines : []),
    formatLine([METHOD_TITLE, ...conditions.flatMap(() => titles)].map(toLatex)),
    '\\midrule',
    ...rows.map((cells) => formatLine(cells.map(toLatex))),
    '\\bottomrule',
    ...notes.map((note) =>
      formatLine([
        `\\multicolumn{${1 + width * conditions.length}}{l}{\\footnotesize ${toLatex(note)}}`,
      ]),
    ),
    '\\end{tabular}\n',
  ].join('\n')
}
