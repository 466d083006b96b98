/** Returns a Markdown table, by default padded so that it is readable on a terminal too. */
export function formatMarkdownTable(
  header: string[],
  cells: string[][],
  { isAligned = true } = {},
): string {
  const widths = header.map((name, i) =>
    isAligned ? Math.max(name.length, ...cells.map((row) => row[i].length)) : 1,
  )
  const formatRow = (row: string[]) =>
    `| ${row.map((cell, i) => cell.padEnd(widths[i])).join(' | ')} |`
  return [
    formatRow(header),
    `|${widths.map((width) => '-'.repeat(width + 2)).join('|')}|`,
    ...cells.map(formatRow),
  ].join('\n')
}
