/* How tables are learned unless somebody chooses otherwise. Tabs and the command line take it from here, so both get the same model. */

import type { TableLayout } from '../data/layout.ts'
import { LabError } from '../errors.ts'
import type { RunConfigInput } from '../settings/index.ts'
import { type ColumnChoice, type Fit, fitTables } from './fit.ts'
import { outlineOf } from './outline.ts'
import { addedSums, layoutOf, sumsOf } from './sums.ts'
import type { Table } from './table.ts'

/** With two workers, each could subtract its own part from the sum. */
export const FEWEST_FOR_MASKS = 3

const BATCH = 32

/** The settings of a run that learns from the tables of this many workers. */
export const tableRecipe = (layout: TableLayout | null, workers: number, masks = workers >= FEWEST_FOR_MASKS): RunConfigInput => ({
  dataset: 'own-table',
  table: layout ? JSON.stringify(layout) : '',
  model: 'logistic',
  algorithm: { id: 'pr-sgd-m', localSteps: 5 },
  privacy: { id: masks ? 'masks' : 'none' },
  workers,
  batchSize: BATCH,
  trainImages: 20 * BATCH * workers,
  steps: 400,
  learningRate: 0.02,
  weightDecay: 0.002,
  schedule: 'cosine',
  augment: false,
  evaluateEvery: 50,
  evaluateAveraged: 'always',
  // Graphics cards are no faster with so few weights, and round differently.
  backend: 'simd',
})

/**
 * Agrees on a layout for tables that are all here, with the same result as tabs that have one each.
 * @throws LabError `dataset` if nothing can be learned from them
 */
export function agreeHere(tables: readonly Table[], choice: ColumnChoice): { fit: Fit; layout: TableLayout; members: Table[] } {
  const fit = fitTables(
    tables.map((table) => ({ name: table.name, outline: outlineOf(table) })),
    choice,
  )
  const { wanted, problem } = fit
  if (!wanted) throw new LabError('dataset', String(problem))
  const members = fit.members.map((position) => tables[position])
  return { fit, members, layout: layoutOf(wanted, addedSums(members.map((table) => sumsOf(table, wanted)))) }
}
