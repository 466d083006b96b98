/*
 * The notation of a column says how its cells were written where a single cell leaves that open:
 * the decimal sign of 1,250, the order in 02/11/2024, whether 0.62 means 62%, and whether -999 is a
 * missing value. A model stores it
 * in its layout, and reads new rows by it.
 *
 * One cell can decide a notation. So it is in a table's outline, but not in its schema, and a run
 * with differential privacy has none.
 */

import { type ColumnLayout, type Notation, parseTableLayout } from '../../../engine/index.ts'
import { isUnitSymbol } from './units.ts'

/** Returns what the owners' notations say without contradicting each other, if anything. */
export function mergeNotations(notations: readonly (Notation | undefined)[]): Notation | undefined {
  const entries: unknown[][] = (['decimalComma', 'dayFirst', 'hasFractions'] as const).flatMap(
    (key) => {
      const values = new Set(notations.flatMap((notation) => notation?.[key] ?? []))
      return values.size === 1 ? [[key, ...values]] : []
    },
  )
  const missingCodes = [...new Set(notations.flatMap((notation) => notation?.missingCodes ?? []))]
  if (missingCodes.length > 0) entries.push(['missingCodes', missingCodes.sort((a, b) => a - b)])
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}

/**
 * Returns the setting `table` without notations, missing codes, currencies and percent signs. They
 * do not tell two runs apart, and layouts up to release 0.5.0 lack them.
 */
export function dropNotation(layoutJson: string): string {
  const layout = parseTableLayout(layoutJson)
  if (!layout) return layoutJson
  const dropFromColumn = (column: ColumnLayout) =>
    column.kind === 'category'
      ? column
      : {
          ...column,
          notation: undefined,
          ...(isUnitSymbol(column.unit ?? '') && { unit: undefined }),
        }
  return JSON.stringify({
    ...layout,
    label: dropFromColumn(layout.label),
    columns: layout.columns.map(dropFromColumn),
    missing: undefined,
  })
}
