/*
 * What the workers of a run have agreed about their tables: which column is predicted from which others, and how cells become the numbers of a row. It
 * is the run's setting `table`, as JSON, and is stored with the model. All of it is about the tables together, and nothing about a single row.
 */

import { z } from 'zod'
import { MAX_CLASS_NAME_LENGTH, MAX_CLASSES } from '../class-names.ts'

export const MAX_COLUMNS = 1_000
/** Most numbers in a row. A column has one, or one for each of its categories. */
export const MAX_INPUTS = 8_000

const name = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

const scaled = z.object({
  name,
  kind: z.enum(['number', 'date']),
  mean: z.number(),
  deviation: z.number().positive(),
  /** whether cells are missing. That may mean something, so a second number says it */
  hasGaps: z.boolean(),
})

const categorical = z
  .object({
    name,
    kind: z.literal('category'),
    categories: z.array(name).min(2).max(MAX_CLASSES),
    /** of the rows that have each category */
    shares: z.array(z.number().min(0).max(1)),
  })
  .refine(({ categories, shares }) => categories.length === shares.length)

const column = z.union([scaled, categorical])

const layoutSchema = z
  .object({ rows: z.int().min(1), label: column, columns: z.array(column).min(1).max(MAX_COLUMNS) })
  .refine((layout) => widthOf(layout) <= MAX_INPUTS)

export type LaidOutColumn = z.output<typeof column>
export type TableLayout = { rows: number; label: LaidOutColumn; columns: LaidOutColumn[] }

/** Number of places that a column has in a row. */
export const placesOf = (column: LaidOutColumn): number =>
  column.kind === 'category' ? column.categories.length : 1 + Number(column.hasGaps)

export const widthOf = ({ columns }: Pick<TableLayout, 'columns'>): number => columns.reduce((width, column) => width + placesOf(column), 0)

/** Screens ask for the same layout again and again, and it may be long. */
let last: { json: string; layout: TableLayout | null } = { json: '', layout: null }

/** Reads the setting `table`; null if it is empty or no layout. */
export function readLayout(json = ''): TableLayout | null {
  if (json !== last.json) last = { json, layout: layoutSchema.safeParse(parsed(json)).data ?? null }
  return last.layout
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return null
  }
}

/**
 * A number to predict is rounded to the nearest of these steps, in deviations from its mean, and each step is a class. So everything that is made for
 * classes works with numbers. models/rows.ts says why that is the same as least squares.
 */
export const numberSteps: readonly number[] = Array.from({ length: 41 }, (_, i) => (i - 20) / 4)

export const predictsNumber = (layout: TableLayout | null | undefined): boolean => Boolean(layout) && layout?.label.kind !== 'category'

export function classNamesOf({ label }: TableLayout): string[] {
  if (label.kind === 'category') return label.categories
  const { mean, deviation } = label
  // The fewest digits that tell all steps apart.
  for (let digits = 3; ; digits++) {
    const names = numberSteps.map((step) => String(Number((mean + step * deviation).toPrecision(digits))))
    if (new Set(names).size === names.length || digits === 17) return names
  }
}
