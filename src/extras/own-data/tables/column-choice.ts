/* The columns that a room has chosen to learn from, and whether a table has them. */

import { z } from 'zod'
import {
  type ColumnLayout,
  MAX_CLASS_NAME_LENGTH,
  MAX_COLUMNS,
  type TableLayout,
} from '../../../engine/index.ts'
import type { Outline } from './outline.ts'
import { createNameLookup, toNameKey } from './table.ts'

export const nameSchema = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

/** The user's choices about the columns. */
export const columnChoiceSchema = z.object({
  /** the column to predict */
  label: nameSchema,
  /** whether to predict a number rather than a class; guessed from the column if absent */
  isNumber: z.boolean().optional(),
  /** columns to leave out */
  ignored: z.array(nameSchema).max(MAX_COLUMNS).optional(),
  /** columns to use although they look like ids */
  kept: z.array(nameSchema).max(MAX_COLUMNS).optional(),
})

export type ColumnChoice = z.output<typeof columnChoiceSchema>

/** Fewest rows with which a table takes part. */
export const MIN_TABLE_ROWS = 10

/**
 * Returns whether a table has all columns of a run, of the same kinds, so that it can take part.
 */
export function isCompatibleWithLayout(
  { rows, columns: tableColumns }: Outline,
  { label, columns }: TableLayout,
): boolean {
  const findColumn = createNameLookup(tableColumns)
  const hasColumn = ({ name, kind }: ColumnLayout) =>
    kind === 'category'
      ? findColumn(name)?.categories !== undefined
      : findColumn(name)?.kind === kind
  const classes = new Set(findColumn(label.name)?.categories?.map(toNameKey))
  // A schema lists no classes.
  const hasClass =
    label.kind !== 'category' ||
    classes.size === 0 ||
    label.categories.some((name) => classes.has(toNameKey(name)))
  return rows >= MIN_TABLE_ROWS && hasClass && [label, ...columns].every(hasColumn)
}
