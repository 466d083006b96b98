/*
 * The layout of a table: which column is the label, and how the other columns become features
 * (standardized numbers and one-hot categories). Each worker of a run has its own table, and all
 * agree on one layout. It holds statistics over all those tables, which are noisy in a run with
 * differential privacy. It is stored as JSON in the setting `table` and with the model, so its keys
 * must not change.
 */

import { z } from 'zod'
import { MAX_CLASS_NAME_LENGTH, MAX_CLASSES } from '../text/class-names.ts'

export const MAX_COLUMNS = 1_000
/** The most features that a row may have after encoding. */
export const MAX_FEATURES = 8_000

const nameSchema = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

/** How the cells of a column were written, where a single cell leaves that open. */
export const notationSchema = z
  .object({
    decimalComma: z.boolean(),
    dayFirst: z.boolean(),
    /** Whether plain numbers beside percentages are fractions, so that 0.62 is 62%. */
    hasFractions: z.boolean(),
    /** The numbers that were recognized as codes for a missing value, such as -999. */
    missingCodes: z.array(z.number()).max(100),
  })
  .partial()

export type Notation = z.output<typeof notationSchema>

const numericColumnSchema = z.object({
  name: nameSchema,
  kind: z.enum(['number', 'date']),
  mean: z.number(),
  deviation: z.number().positive(),
  /**
   * Whether cells are missing. If so, the column gets a missing-value indicator as second feature.
   */
  hasGaps: z.boolean(),
  /** The unit that the cells name, such as kg, % or $. */
  unit: z.optional(nameSchema),
  notation: z.optional(notationSchema),
})

const categoricalColumnSchema = z
  .object({
    name: nameSchema,
    kind: z.literal('category'),
    categories: z.array(nameSchema).min(2).max(MAX_CLASSES),
    /** The fraction of the rows that have each category. */
    shares: z.array(z.number().min(0).max(1)),
  })
  .refine(({ categories, shares }) => categories.length === shares.length)

const columnSchema = z.union([numericColumnSchema, categoricalColumnSchema])

const layoutSchema = z
  .object({
    version: z.literal(2).optional(),
    rows: z.int().min(1),
    label: columnSchema,
    columns: z.array(columnSchema).min(1).max(MAX_COLUMNS),
    missing: z.array(nameSchema).optional(),
    noise: z.object({ rho: z.number().positive(), isPublic: z.boolean() }).optional(),
  })
  .refine((layout) => countTableFeatures(layout) <= MAX_FEATURES)

export type ColumnLayout = z.output<typeof columnSchema>
/** A layout without `version` has version 1, which stored models and checkpoints still have. */
export type TableLayout = {
  version?: 2
  /** With `noise`, this is the sum of the tables' rounded sizes. */
  rows: number
  label: ColumnLayout
  columns: ColumnLayout[]
  /** The codes that the owners have declared for a missing value, such as -999. */
  missing?: string[]
  /** The privacy cost of the statistics, as in `PrivacyBudget`. Absent if they are exact. */
  noise?: { rho: number; isPublic: boolean }
}

/** Returns the number of features into which a column is encoded. */
export const countColumnFeatures = (column: ColumnLayout): number =>
  column.kind === 'category' ? column.categories.length : 1 + Number(column.hasGaps)

export const countTableFeatures = ({ columns }: Pick<TableLayout, 'columns'>): number =>
  columns.reduce((width, column) => width + countColumnFeatures(column), 0)

/**
 * The last parsed layout. It is cached because the UI parses the same long JSON on every render.
 */
let cachedLayout: { json: string; layout: TableLayout | null } = { json: '', layout: null }

/** Parses the setting `table`. Returns null if it is empty or invalid. */
export function parseTableLayout(json = ''): TableLayout | null {
  if (json !== cachedLayout.json) {
    const layout = layoutSchema.safeParse(parseJsonOrNull(json)).data ?? null
    cachedLayout = { json, layout }
  }
  return cachedLayout.layout
}

function parseJsonOrNull(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return null
  }
}

/**
 * Layouts of version 1 treat regression as classification (models/stepped-head.ts). A target is
 * rounded to the nearest of these values, and each value is a class. The values run from -5 to 5
 * standard deviations around the mean, in steps of 0.25.
 */
export const steppedTargetValues: readonly number[] = Array.from(
  { length: 41 },
  (_, i) => (i - 20) / 4,
)

export const isRegressionLayout = (layout: TableLayout | null | undefined): boolean =>
  Boolean(layout) && layout?.label.kind !== 'category'

/**
 * A regression has no classes. To partition its rows and to stratify its test set, each target is
 * assigned to the nearest of these bin centers. They run from -2 to 2 standard deviations around
 * the mean, in steps of 0.5.
 */
const targetBins: readonly number[] = Array.from({ length: 9 }, (_, i) => (i - 4) / 2)

export const getTargetBins = ({ version }: TableLayout): readonly number[] =>
  version === 2 ? targetBins : steppedTargetValues

/**
 * Returns the options of a model's last layer: `regression` for one linear output, `steppedTarget`
 * for the classes with which version 1 predicts a number, and none for a classification.
 */
export function getHeadOptions(layout: TableLayout | null | undefined): {
  regression?: true
  steppedTarget?: true
} {
  if (!isRegressionLayout(layout)) return {}
  return layout?.version === 2 ? { regression: true } : { steppedTarget: true }
}

/** Returns the label's categories, or for a regression the centers of its bins as text. */
export function listTableClassNames(layout: TableLayout): string[] {
  const { label } = layout
  if (label.kind === 'category') return label.categories
  const { mean, deviation } = label
  // Uses the fewest digits that tell all bins apart. 17 digits identify any float64.
  for (let digits = 3; ; digits++) {
    const names = getTargetBins(layout).map((binCenter) =>
      String(Number((mean + binCenter * deviation).toPrecision(digits))),
    )
    if (new Set(names).size === names.length || digits === 17) return names
  }
}

/** With fewer rows in all, cross-validation cannot tell the models apart. */
const MIN_CROSS_VALIDATION_ROWS = 600
/** With more features, the MLP is too slow to cross-validate. */
const MAX_CROSS_VALIDATION_FEATURES = 200

/** Returns whether the model for this table is chosen by cross-validation. */
export const shouldCrossValidate = (layout: TableLayout): boolean =>
  layout.version !== undefined &&
  layout.rows >= MIN_CROSS_VALIDATION_ROWS &&
  countTableFeatures(layout) <= MAX_CROSS_VALIDATION_FEATURES
