/*
 * Measures what the owners of tables gain from federated training. A second model is trained on
 * each owner's table alone, and both models are scored on that owner's held-out rows.
 */

import { simulate } from '../../../cluster/index.ts'
import {
  buildTableRecipe,
  chooseBackend,
  computeMean,
  countImagesPerWorker,
  openBackend,
  parseRunConfig,
  type RunConfig,
  type TableLayout,
} from '../../../engine/index.ts'
import { ownDataSource } from '../loader/index.ts'
import { chooseHeldOutPositions } from '../pipeline/split.ts'
import { encodeTable, selectHeldOutRows } from './encode.ts'
import {
  computeColumnImportance,
  isSignificantDifference,
  scoreBaseline,
  scoreTableModel,
  type TableModel,
  type TableScore,
} from './findings.ts'
import type { Table } from './table.ts'

/**
 * Three scores on the same held-out rows: accuracy for classes, mean absolute error for numbers.
 */
export interface Comparison {
  /** the number of held-out rows */
  rows: number
  /** the score of the baseline that always predicts the commonest class, or the mean */
  guessing: number
  /** the score of the model that all owners trained together */
  together: number
  /** the score of the owner's own model; null if the run had only one worker */
  alone: number | null
  /** whether `alone` and `together` differ significantly */
  isSignificant: boolean
}

export interface TableFindings {
  /** the comparison on the held-out rows of all tables */
  all: Comparison
  owners: (Comparison & { name: string })[]
  /**
   * the columns, most important first; `share` is a column's fraction of the total permutation
   * importance
   */
  columns: { name: string; share: number }[]
}

/**
 * Compares the run's model with models that are trained on one table each.
 * @param tables the tables of the run that this tab or process holds
 */
export async function compareAloneAndTogether(
  trainedModel: TableModel,
  config: RunConfig,
  tables: readonly Table[],
): Promise<TableFindings> {
  const { layout } = trainedModel
  const scores: Scores[] = []
  const heldOutTables = tables.map((table) => selectHeldOutRows(table, layout, config))
  for (const [i, heldOutTable] of heldOutTables.entries()) {
    let aloneScore: TableScore | null = null
    if (config.workers > 1) {
      const weights = await trainAlone(config, tables[i], layout)
      aloneScore = await scoreTableModel({ ...trainedModel, weights }, heldOutTable)
    }
    scores.push({
      guessing: scoreBaseline(layout, heldOutTable),
      together: await scoreTableModel(trainedModel, heldOutTable),
      alone: aloneScore,
    })
  }
  const poolScores = (kind: keyof Scores): TableScore => {
    const byRow = scores.flatMap((ownerScores) => ownerScores[kind]?.byRow ?? [])
    return { value: computeMean(byRow), byRow }
  }
  const largestTable = tables.reduce((largestSoFar, table) =>
    table.rows > largestSoFar.rows ? table : largestSoFar,
  )
  return {
    all: toComparison({
      guessing: poolScores('guessing'),
      together: poolScores('together'),
      alone: config.workers > 1 ? poolScores('alone') : null,
    }),
    owners: scores.map((ownerScores, i) => ({
      name: tables[i].name,
      ...toComparison(ownerScores),
    })),
    columns: await computeColumnImportance(trainedModel, largestTable),
  }
}

type Scores = Record<'guessing' | 'together', TableScore> & { alone: TableScore | null }

const toComparison = ({
  guessing: baselineScore,
  together: togetherScore,
  alone: aloneScore,
}: Scores): Comparison => ({
  rows: togetherScore.byRow.length,
  guessing: baselineScore.value,
  together: togetherScore.value,
  alone: aloneScore?.value ?? null,
  isSignificant: aloneScore !== null && isSignificantDifference(aloneScore, togetherScore),
})

/**
 * Trains the run's model on one table, with the run's number of steps and epoch length, and returns
 * its weights.
 */
async function trainAlone(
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
  const sharedSettings = {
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
  // The model is scored on the run's test rows, so it must not learn from them.
  const examples = encodeTable(table, layout)
  const testPositions = chooseHeldOutPositions(examples, config, 0)
  const isTest = examples.labels.map((_, position) => Number(testPositions.has(position)))
  let weights: Float32Array = new Float32Array()
  await simulate({
    run: 'alone',
    config: parseRunConfig({
      ...buildTableRecipe(layout, 1),
      ...sharedSettings,
      /** For a table, the settings' "images" are its rows. */
      trainImages: Math.max(10, countImagesPerWorker(config)),
      evaluateEvery: 0,
    }),
    backend: await openBackend(await chooseBackend('simd')),
    dataAccess: { sources: [ownDataSource] },
    /** The examples of the only worker. */
    userExamples: [testPositions.size > 0 ? { ...examples, isTest } : examples],
    // The worker reports its weights at the end of the run. `own` is its local model.
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.own
    },
  })
  return weights
}
