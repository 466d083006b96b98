import { escapeText } from '../../figures/drawing.ts'

/** The report's style sheet: light colors, for screens and for paper. */
const REPORT_STYLE = `
body { max-width: 1180px; margin: 24px auto; padding: 0 16px; background: #fff; color: #1d2129; font: 14px/1.45 system-ui, -apple-system, "Segoe UI", Roboto, Helvetica, Arial, sans-serif; font-variant-numeric: tabular-nums; }
h1 { margin: 0; font-size: 22px; overflow-wrap: anywhere; }
h2 { margin: 28px 0 8px; font-size: 16px; }
h3 { margin: 14px 0 4px; font-size: 14px; }
p { margin: 4px 0; }
.student { font-size: 16px; font-weight: 600; }
.answer { max-width: 75ch; white-space: pre-wrap; overflow-wrap: anywhere; }
code { font-size: 12px; overflow-wrap: anywhere; }
.dim { color: #5c6573; }
.message { padding: 8px 10px; border-left: 3px solid #c92a2a; }
table { border-collapse: collapse; }
th, td { padding: 3px 14px 3px 0; border-bottom: 1px solid #eceef2; font-weight: 400; text-align: left; vertical-align: top; }
.facts td { overflow-wrap: anywhere; }
thead th, tr > th[scope="row"] { color: #5c6573; }
.changed th, .changed td:nth-child(2) { color: #1d2129; font-weight: 600; }
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 480px), 1fr)); gap: 20px; }
figure { margin: 0; break-inside: avoid; }
figure svg { width: 100%; height: auto; }
.wide { overflow-x: auto; }
.text td, .text thead th + th { text-align: right; }
.text td:nth-child(-n+4) { white-space: nowrap; }
.two { columns: 2 320px; }
.heat td, .heat thead th { padding: 2px 8px; text-align: right; white-space: nowrap; }
@media print {
  body { margin: 0; font-size: 9.5pt; print-color-adjust: exact; -webkit-print-color-adjust: exact; }
  h2, h3 { break-after: avoid; }
  tr, h3 + p { break-inside: avoid; }
  .text td, .text th, .heat td, .heat th { padding: 2px 6px 2px 0; }
}
`

/*
 * The parts of exported pages. Each is a single file, which needs no script, no other file and no
 * network.
 */

/** @param end HTML after the visible content */
export const renderPage = (title: string, content: string, end = ''): string => `<!doctype html>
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

export const renderSection = (title: string, content: string): string =>
  `<section>\n<h2>${escapeText(title)}</h2>\n${content}\n</section>`

/** A drawing with its accessible name and its caption. */
export const renderFigure = (title: string, svg: string, caption = ''): string =>
  `<figure role="img" aria-label="${escapeText(title)}">${svg}${caption && `<figcaption class="dim">${escapeText(caption)}</figcaption>`}</figure>`

export type Facts = [name: string, value: string][]

export const renderFactsTable = (facts: Facts): string =>
  `<table class="facts">${facts.map(([name, value]) => `<tr><th scope="row">${escapeText(name)}</th><td>${escapeText(value)}</td></tr>`).join('')}</table>`

/** A table whose first column names the rows. */
export function renderTextTable(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const headingCells = headings.map((name) => `<th scope="col">${escapeText(name)}</th>`).join('')
  const body = rows.map(
    ([name, ...cells]) =>
      `<tr><th scope="row">${escapeText(name)}</th>${cells.map((cellText) => `<td>${escapeText(cellText)}</td>`).join('')}</tr>`,
  )
  return `<div class="wide"><table class="text"><thead><tr>${headingCells}</tr></thead><tbody>${body.join('')}</tbody></table></div>`
}

/**
 * A table whose cells are darker the larger their values are. Black text stays readable on all of
 * them.
 */
export function renderHeatTable(
  rowNames: readonly string[],
  columns: readonly { name: string; values: readonly number[] }[],
  formatValue: (value: number) => string,
  maxValue: number,
): string {
  const headingCells = columns
    .map(({ name }) => `<th scope="col">${escapeText(name)}</th>`)
    .join('')
  const getOpacity = (value: number) => 0.5 * Math.sqrt(Math.max(0, value) / maxValue || 0)
  const renderCell = (value: number) =>
    `<td class="figure" style="background:rgba(66,99,235,${getOpacity(value).toFixed(2)})">${escapeText(formatValue(value))}</td>`
  const body = rowNames.map(
    (name, i) =>
      `<tr><th scope="row">${escapeText(name)}</th>${columns.map(({ values }) => renderCell(values[i] ?? Number.NaN)).join('')}</tr>`,
  )
  return `<div class="wide"><table class="heat"><thead><tr><th scope="col">class</th>${headingCells}</tr></thead><tbody>${body.join('')}</tbody></table></div>`
}
