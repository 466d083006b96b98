/*
 * Writes the table of methods (columns.ts) as Markdown and LaTeX. In full, it has a line for each
 * row of the sweep. For a paper, it has fewer columns, which repeat for each condition.
 */

import escapeLatex from 'escape-latex'
import { formatMarkdownTable } from '../../../library/index.ts'
import type { SweepMethod } from '../figures/methods.ts'
import { EMPTY_CELL, findCommonTarget, listColumns, MID_ROUND_MARK } from './columns.ts'
import { nameCondition, nameWithoutCondition } from './conditions.ts'

export const METHOD_TITLE = 'Method'
const MID_ROUND_NOTE = `${MID_ROUND_MARK.trim()} These runs end in the middle of a round. Their workers have drifted apart since the last exchange, so their local models are usually worse than right after one.`

/** Returns all columns as Markdown, which is also readable in a terminal. */
export function formatFullTable(methods: readonly SweepMethod[]): string {
  const columns = listColumns(methods, findCommonTarget(methods))
  const rows = methods.map((method) => [
    method.name,
    ...columns.map(({ format }) => format(method)),
  ])
  const table = toMarkdown([METHOD_TITLE, ...columns.map(({ title }) => title)], rows)
  const hasMark = rows.flat().some((cell) => cell.endsWith(MID_ROUND_MARK))
  return hasMark ? `${table}\n\n${MID_ROUND_NOTE}` : table
}

/** Methods against conditions. Each condition has a cell for each of `titles`. */
function buildPaperTable(methods: readonly SweepMethod[], target: number | null) {
  const columns = listColumns(methods, target).filter(({ isInPaper }) => isInPaper)
  const [getCondition, getName] = [nameCondition(methods), nameWithoutCondition(methods)]
  const conditions = [...new Set(methods.map(getCondition))]
  const methodsByName = new Map<string, Map<string, SweepMethod>>()
  for (const method of methods) {
    const byCondition = methodsByName.get(getName(method)) ?? new Map()
    methodsByName.set(getName(method), byCondition.set(getCondition(method), method))
  }
  const formatCells = (method?: SweepMethod) =>
    columns.map(({ key, format }) => {
      if (!method) return EMPTY_CELL
      const { failed } = method.row
      // A mean must not hide that it lacks the seeds that diverged.
      return key === 'accuracy' && failed > 0
        ? `${format(method)} (${failed} failed)`
        : format(method)
    })
  const rows = [...methodsByName].map(([name, byCondition]) => [
    name,
    ...conditions.flatMap((condition) => formatCells(byCondition.get(condition))),
  ])
  return { conditions, titles: columns.map(({ title }) => title), rows }
}

export function formatPaperMarkdown(
  methods: readonly SweepMethod[],
  target: number | null,
): string {
  const { conditions, titles, rows } = buildPaperTable(methods, target)
  const header = conditions.flatMap((condition) =>
    titles.map((title) => (condition ? `${condition}: ${title}` : title)),
  )
  return `${toMarkdown([METHOD_TITLE, ...header], rows)}\n`
}

/** Names are the user's text, and must not become markup. */
const escapeMarkdown = (text: string) => text.replace(/[\\`*_|<&]|\](?=\()/g, '\\$&')

const toMarkdown = (header: string[], rows: string[][]) =>
  formatMarkdownTable(
    header.map(escapeMarkdown),
    rows.map((cells) => cells.map(escapeMarkdown)),
  )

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
}

const toLatex = (text: string) =>
  escapeLatex(text, { escapeMapFn: (usualEscapes) => ({ ...usualEscapes, ...latexBySign }) })

/** Returns a `tabular` for the package booktabs. */
export function formatPaperLatex(methods: readonly SweepMethod[], target: number | null): string {
  const { conditions, titles, rows } = buildPaperTable(methods, target)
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
    '\\end{tabular}\n',
  ].join('\n')
}
