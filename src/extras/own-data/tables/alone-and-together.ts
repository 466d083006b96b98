/*
 * What the owners of tables gain from each other: each trains once more alone, and both models are
 * tested on the rows that the owner has set aside.
 */

import { simulate } from '../../../cluster/index.ts'
import {
  buildTableRecipe,
  chooseBackend,
  countImagesPerWorker,
  meanOf,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type TableLayout,
} from '../../../engine/index.ts'
import { ownDataSource } from '../loader/index.ts'
import { encodeTable, rowsSetAside } from './encode.ts'
import {
  differBeyondChance,
  guessingScore,
  importantColumns,
  scoreOn,
  type TableModel,
  type TableScore,
} from './findings.ts'
import type { Table } from './table.ts'

export interface Comparison {
  /** number of rows that were set aside */
  rows: number
  /** as in `TableScore` */
  guessing: number
  together: number
  /** null if nobody else took part */
  alone: number | null
  /** whether alone and together differ by more than chance */
  isClear: boolean
}

export interface TableFindings {
  /** on the rows of all these tables */
  all: Comparison
  owners: (Comparison & { name: string })[]
  columns: { name: string; share: number }[]
}

/** @param tables those of the run's tables that are here */
export async function aloneAndTogether(
  trained: TableModel,
  config: RunConfig,
  tables: readonly Table[],
): Promise<TableFindings> {
  const { layout } = trained
  const scores: Scores[] = []
  const asides = tables.map((table) => rowsSetAside(table, layout, config))
  for (const [i, aside] of asides.entries()) {
    const alone =
      config.workers > 1
        ? await scoreOn(
            { ...trained, weights: await weightsAlone(config, tables[i], layout) },
            aside,
          )
        : null
    scores.push({
      guessing: guessingScore(layout, aside),
      together: await scoreOn(trained, aside),
      alone,
    })
  }
  const joined = (kind: keyof Scores): TableScore => {
    const byRow = scores.flatMap((own) => own[kind]?.byRow ?? [])
    return { value: meanOf(byRow), byRow }
  }
  const largest = tables.reduce((most, table) => (table.rows > most.rows ? table : most))
  return {
    all: compared({
      guessing: joined('guessing'),
      together: joined('together'),
      alone: config.workers > 1 ? joined('alone') : null,
    }),
    owners: scores.map((own, i) => ({ name: tables[i].name, ...compared(own) })),
    columns: await importantColumns(trained, largest),
  }
}

type Scores = Record<'guessing' | 'together', TableScore> & { alone: TableScore | null }

const compared = ({ guessing, together, alone }: Scores): Comparison => ({
  rows: together.byRow.length,
  guessing: guessing.value,
  together: together.value,
  alone: alone?.value ?? null,
  isClear: alone !== null && differBeyondChance(alone, together),
})

/**
 * Trains the run's model on one table, for as many steps, and with an epoch as long as each worker
 * had it.
 */
async function weightsAlone(
  config: RunConfig,
  table: Table,
  layout: TableLayout,
): Promise<Float32Array> {
  const {
    model,
    steps,
    batchSize,
    learningRate,
    weightDecay,
    schedule,
    algorithm,
    optimizer,
    seed,
    clipNorm,
    layers,
  } = config
  const own = {
    model,
    steps,
    batchSize,
    learningRate,
    weightDecay,
    schedule,
    algorithm,
    optimizer,
    seed,
    clipNorm,
    layers,
  }
  let weights: Float32Array = new Float32Array()
  await simulate({
    run: 'alone',
    config: parseRunConfig({
      ...buildTableRecipe(layout, 1),
      ...own,
      trainImages: Math.max(10, countImagesPerWorker(config)),
      evaluateEvery: 0,
    }),
    backend: await openBackend(await chooseBackend('simd')),
    dataAccess: { sources: [ownDataSource] },
    brought: [encodeTable(table, layout)],
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.own
    },
  })
  return weights
}
