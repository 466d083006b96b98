/*
 * What the workers of a run have agreed about their tables: which column is predicted from which
 * others, and how cells become the numbers of a row. It is the run's setting `table`, as JSON, and
 * is stored with the model. All of it is about the tables together, and nothing about a single row.
 */

import { z } from 'zod'
import { MAX_CLASS_NAME_LENGTH, MAX_CLASSES } from '../text/class-names.ts'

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
  /** as its cells name it, such as kg */
  unit: name.optional(),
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
  .object({
    version: z.literal(2).optional(),
    rows: z.int().min(1),
    label: column,
    columns: z.array(column).min(1).max(MAX_COLUMNS),
  })
  .refine((layout) => widthOf(layout) <= MAX_INPUTS)

export type LaidOutColumn = z.output<typeof column>
/** Without a version it is of version 1, which belongs to `pipelineVersion` 5. */
export type TableLayout = {
  version?: 2
  rows: number
  label: LaidOutColumn
  columns: LaidOutColumn[]
}

/** Number of places that a column has in a row. */
export const placesOf = (column: LaidOutColumn): number =>
  column.kind === 'category' ? column.categories.length : 1 + Number(column.hasGaps)

export const widthOf = ({ columns }: Pick<TableLayout, 'columns'>): number =>
  columns.reduce((width, column) => width + placesOf(column), 0)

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
 * In version 1, a target is rounded to the nearest of these steps, in deviations from its mean, and
 * each step is a class (models/stepped-head.ts).
 */
export const numberSteps: readonly number[] = Array.from({ length: 41 }, (_, i) => (i - 20) / 4)

export const predictsNumber = (layout: TableLayout | null | undefined): boolean =>
  Boolean(layout) && layout?.label.kind !== 'category'

/**
 * A regression has no classes. To partition its rows and to stratify its test set, each target
 * belongs to the nearest of these, in deviations.
 */
const targetBins: readonly number[] = Array.from({ length: 9 }, (_, i) => (i - 4) / 2)

export const binsOf = ({ version }: TableLayout): readonly number[] =>
  version ? targetBins : numberSteps

/** What a layout asks of the last layer of a model. */
export const headOf = (
  layout: TableLayout | null | undefined,
): { regression?: true; number?: true } =>
  predictsNumber(layout) ? (layout?.version ? { regression: true } : { number: true }) : {}

export function classNamesOf(layout: TableLayout): string[] {
  const { label } = layout
  if (label.kind === 'category') return label.categories
  const { mean, deviation } = label
  // The fewest digits that tell all steps apart.
  for (let digits = 3; ; digits++) {
    const names = binsOf(layout).map((step) =>
      String(Number((mean + step * deviation).toPrecision(digits))),
    )
    if (new Set(names).size === names.length || digits === 17) return names
  }
}

/** Fewer rows in all cannot tell the models apart, and wider ones make the MLP slow. */
const [MIN_VALIDATED_ROWS, MAX_VALIDATED_WIDTH] = [600, 200]

/** Whether cross-validation chooses the model. */
export const isWorthValidating = (layout: TableLayout): boolean =>
  layout.version !== undefined &&
  layout.rows >= MIN_VALIDATED_ROWS &&
  widthOf(layout) <= MAX_VALIDATED_WIDTH
