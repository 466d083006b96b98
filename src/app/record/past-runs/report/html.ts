import { escapeText } from '../../../../export/index.ts'
import { REPORT_STYLE } from './report-style.ts'

/* Parts of the pages that people take along: a single file, which needs no script, no other file and no network. */

/** @param end follows what is shown */
export const htmlPage = (title: string, content: string, end = ''): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${escapeText(title)}</title>
<style>${REPORT_STYLE}</style>
</head>
<body>
<main>
<h1>${escapeText(title)}</h1>
${content}
</main>
${end}</body>
</html>
`

export const section = (title: string, content: string): string => `<section>\n<h2>${escapeText(title)}</h2>\n${content}\n</section>`

/** A drawing with its name for people who hear it, and what stands below it. */
export const figure = (title: string, svg: string, caption = ''): string =>
  `<figure role="img" aria-label="${escapeText(title)}">${svg}${caption && `<figcaption class="dim">${escapeText(caption)}</figcaption>`}</figure>`

export type Facts = [name: string, value: string][]

export const keyTable = (facts: Facts): string =>
  `<table class="facts">${facts.map(([name, value]) => `<tr><th scope="row">${escapeText(name)}</th><td>${escapeText(value)}</td></tr>`).join('')}</table>`

/** A table whose first column names the rows. */
export function textTable(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const head = heads.map((name) => `<th scope="col">${escapeText(name)}</th>`).join('')
  const body = rows.map(
    ([name, ...cells]) =>
      `<tr><th scope="row">${escapeText(name)}</th>${cells.map((cell) => `<td>${escapeText(cell)}</td>`).join('')}</tr>`,
  )
  return `<div class="wide"><table class="text"><thead><tr>${head}</tr></thead><tbody>${body.join('')}</tbody></table></div>`
}

/** A table whose cells are darker the larger their values are. Black text stays readable on all of them. */
export function heatTable(
  rows: readonly string[],
  columns: readonly { name: string; values: readonly number[] }[],
  textOf: (value: number) => string,
  most: number,
): string {
  const heads = columns.map(({ name }) => `<th scope="col">${escapeText(name)}</th>`).join('')
  const cell = (value: number) =>
    `<td class="figure" style="background:rgba(66,99,235,${(0.5 * Math.sqrt(Math.max(0, value) / most || 0)).toFixed(2)})">${escapeText(textOf(value))}</td>`
  const body = rows.map(
    (name, i) => `<tr><th scope="row">${escapeText(name)}</th>${columns.map(({ values }) => cell(values[i] ?? Number.NaN)).join('')}</tr>`,
  )
  return `<div class="wide"><table class="heat"><thead><tr><th scope="col">class</th>${heads}</tr></thead><tbody>${body.join('')}</tbody></table></div>`
}
