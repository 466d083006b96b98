/*
 * Measures the layout of a run with differential privacy. Each owner adds the full Gaussian noise
 * to whatever it sends, so its rows are protected whatever the others do. The total privacy cost,
 * rho, is divided among the columns before anything is asked. The answers of other owners can move
 * a range or add a category, but cannot change how much one row adds, or how much noise it gets.
 */

import {
  type ColumnLayout,
  computeNoiseDeviation,
  countTableFeatures,
  formatNameList,
  LabError,
  MAX_FEATURES,
  MIN_EXAMPLES,
  type TableLayout,
} from '../../../../engine/index.ts'
import type { ColumnSelection, SelectedColumn } from '../match-tables.ts'
import { roundToDigits, selectLabeledRows } from '../sums.ts'
import { createNameLookup } from '../table.ts'
import {
  type CategoricalColumn,
  countCategories,
  findCategoryThreshold,
  selectCategories,
} from './categories.ts'
import { addWithNoise, type Owner, type Survey } from './questions.ts'
import { measureScales, type NumericColumn } from './scales.ts'

export interface AgreedLayout {
  layout: TableLayout
  /** sentences for the user on what was left out or is doubtful */
  notes: string[]
}

/** The shares of rho that the number of rows and the label take. The other columns get the rest. */
const ROW_COUNT_SHARE = 0.04
/** A class that is not found cannot be learned, so classes get more than a numeric label. */
const LABEL_SHARES = { category: 0.55, number: 0.15, date: 0.15 }

const ADVICE = 'Bring more rows, or use fewer columns.'

type PlannedColumn = CategoricalColumn | NumericColumn

/**
 * @param selection the columns, as they follow from the schemas of the tables
 * @throws LabError `dataset` if the noise hides the label or all other columns
 */
export function* measureNoisyLayout(
  selection: ColumnSelection,
  noise: NonNullable<TableLayout['noise']>,
  ownerCount: number,
): Survey<AgreedLayout> {
  const labelShare = LABEL_SHARES[selection.label.kind]
  const featureShare = (1 - ROW_COUNT_SHARE - labelShare) / selection.columns.length
  const label = { ...selection.label, rho: labelShare * noise.rho }
  const features = selection.columns.map((column) => ({ ...column, rho: featureShare * noise.rho }))
  const categorical = [label, ...features].filter((column) => column.kind === 'category')
  const categoryLists = yield* selectCategories(categorical)
  for (const [i, column] of categorical.entries()) column.categories = categoryLists[i]
  if (label.kind === 'category' && label.categories.length < 2) throw createLabelError(label)

  const { columns: measuredColumns, rows } = yield* restrictToLabeledRows(
    measureColumns([label, ...features], ROW_COUNT_SHARE * noise.rho, ownerCount),
    label,
  )
  const findMeasured = createNameLookup(measuredColumns)
  const labelLayout = findMeasured(label.name)
  if (!labelLayout) throw createLabelError(label)
  const columns = features.flatMap(({ name }) => findMeasured(name) ?? [])
  if (columns.length === 0)
    throw new LabError(
      'dataset',
      `With differential privacy, the noise hides every column to learn from. ${ADVICE}`,
    )
  if (countTableFeatures({ columns }) > MAX_FEATURES)
    throw new LabError(
      'dataset',
      `These columns have ${countTableFeatures({ columns })} categories and numbers; allowed: ${MAX_FEATURES}. Leave some of them out.`,
    )
  const { version, missing } = selection
  const hiddenNames = features.map(({ name }) => name).filter((name) => !findMeasured(name))
  return {
    layout: {
      ...(version && { version }),
      rows,
      label: labelLayout,
      columns,
      ...(missing && { missing }),
      noise,
    },
    notes: describeOmissions(label, hiddenNames),
  }
}

/** Lets a survey see only the rows that have a label. */
function* restrictToLabeledRows<Result>(
  survey: Survey<Result>,
  label: SelectedColumn,
): Survey<Result> {
  const restrict = (owner: Owner) => ({ ...owner, table: selectLabeledRows(owner.table, label) })
  let step = survey.next()
  while (!step.done) {
    const question = step.value
    const answer = (owner: Owner) => question.answer(restrict(owner))
    step = survey.next(yield { ...question, answer } as typeof question)
  }
  return step.value
}

/** Returns the noisy number of rows, and the columns that stand out from the noise. */
function* measureColumns(
  columns: readonly (PlannedColumn & SelectedColumn)[],
  rowCountRho: number,
  ownerCount: number,
): Survey<{ rows: number; columns: ColumnLayout[] }> {
  const categorical = columns
    .filter((column) => column.kind === 'category')
    .filter(({ categories }) => categories.length > 1)
  const [[noisyRows], ...categoryCounts] = yield* addWithNoise([
    { length: 1, deviation: computeNoiseDeviation(rowCountRho), compute: ({ rows }) => [rows] },
    ...categorical.map((column) => countCategories(column, column.categories)),
  ])
  const rows = Math.max(MIN_EXAMPLES * ownerCount, noisyRows)
  const categoricalLayouts = categorical.map(({ name, kind, categories }, i) => ({
    name,
    kind,
    categories,
    shares: categoryCounts[i].map((count) =>
      roundToDigits(Math.max(0, Math.min(1, count / rows)), 3),
    ),
  }))
  const numeric = columns.filter((column) => column.kind !== 'category')
  const numericLayouts = yield* measureScales(numeric, rows, ownerCount)
  return { rows, columns: [...categoricalLayouts, ...numericLayouts] }
}

const createLabelError = (label: PlannedColumn) =>
  new LabError(
    'dataset',
    label.kind === 'category'
      ? `With differential privacy, a class needs about ${findCategoryThreshold(label)} rows in one table, and fewer than two classes of “${label.name}” have so many. Bring more rows, or divide them among fewer owners.`
      : `With differential privacy, the noise hides the values of “${label.name}”. Bring more rows, or divide them among fewer owners.`,
  )

function describeOmissions(
  label: PlannedColumn & SelectedColumn,
  hiddenNames: readonly string[],
): string[] {
  return [
    label.kind === 'category' &&
      `With differential privacy, a class needs about ${findCategoryThreshold(label)} rows in one table. The model learns ${formatNameList(label.categories)}, and rows of any other class are left out.`,
    hiddenNames.length > 0 &&
      `Not used, because the noise of differential privacy hides their values: ${formatNameList(hiddenNames)}. ${ADVICE}`,
  ].filter((note) => note !== false)
}
