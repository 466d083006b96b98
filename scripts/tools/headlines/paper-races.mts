/*
 * The runs that the page “Papers” trains when its buttons are pressed. Each rival has its tuned
 * learning rate, and all have the seed with the median effect.
 */

import type { Race, RacesByDataset } from '../../../src/app/papers/findings.ts'
import { findStepsToLoss } from '../../../src/cluster/index.ts'
import { parseRunConfig, type RunConfig, toStoredConfig } from '../../../src/engine/index.ts'
import type { RowSelector, Scale } from '../../../src/extras/experiments/commands/paper/claim.ts'
import {
  gmcMethods,
  gmcTables,
} from '../../../src/extras/experiments/commands/paper/claims/gmc-tables.ts'
import { prSgd } from '../../../src/extras/experiments/commands/paper/claims/pr-sgd.ts'
import { evaluateClaim } from '../../../src/extras/experiments/commands/paper/verdict.ts'
import { listSweepMethods } from '../../../src/extras/experiments/figures/methods.ts'
import { matchesRow } from '../../../src/extras/experiments/sweep/rows.ts'
import type { SweepSummary } from '../../../src/extras/experiments/sweep/sweep-summary.ts'
import type { RunRecord } from '../../../src/extras/experiments/sweep/tuning.ts'
import { storedSweep } from './main-models.mts'
import { readResults } from './paper-experiments.mts'

type Results = Pick<SweepSummary, 'table' | 'runs'>

const MAX_RACING_WORKERS = 8
const EVALUATIONS = 15

export function findRow(results: Results, wanted: RowSelector) {
  const index = results.table.findIndex(({ settings }) => matchesRow(settings, wanted))
  const { config, runs = [] } = listSweepMethods(results)[index] ?? {}
  if (!config) throw new Error(`the raw data has no tuned row ${JSON.stringify(wanted)}`)
  return { config, runs }
}

/** The seed with which the first row's score exceeds the second's by the median amount. */
export function findMedianSeed(
  results: Results,
  rows: readonly [RowSelector, RowSelector],
  score = ({ accuracy }: RunRecord) => Number(accuracy?.averaged),
): number {
  const [runs, rivals] = rows.map((row) => findRow(results, row).runs)
  const effects = runs.flatMap((run) => {
    const rival = rivals.find(({ settings }) => settings.seed === run.settings.seed)
    return rival ? { seed: Number(run.settings.seed), effect: score(run) - score(rival) } : []
  })
  // Accuracies often tie, and then rounding errors must not decide.
  effects.sort((a, b) => Math.round(1e6 * (a.effect - b.effect)) || b.seed - a.seed)
  return effects[Math.floor((effects.length - 1) / 2)].seed
}

const changeConfig = (config: RunConfig, changes: Partial<RunConfig>) =>
  toStoredConfig(parseRunConfig({ ...config, ...changes, earlierTrainer: undefined }))

function planSpeedupRace(scale: Scale): Race {
  const results = readResults(prSgd, scale)
  const tests = evaluateClaim(prSgd, results)
    .speedups.map(({ test }) => test)
    .filter(
      ({ row }) =>
        row.model === 'cnn-tiny' && row.algorithm === 'pr-sgd-m' && row.partition === 'iid',
    )
    .filter(({ varies, workers }) => varies === 'workers' && workers <= MAX_RACING_WORKERS)
  const { oneWorker, row: mostWorkers, targetLoss } = tests[tests.length - 1]
  const scoreSteps = ({ curve, steps }: RunRecord) =>
    -Math.log(findStepsToLoss(curve, targetLoss) ?? steps)
  const seed = findMedianSeed(results, [mostWorkers, oneWorker], scoreSteps)
  const runs = [oneWorker, ...tests.map(({ row }) => row)].map((row) => {
    const { config } = findRow(results, row)
    const name = config.workers === 1 ? '1 worker' : `${config.workers} workers`
    return { name, config: changeConfig(config, { seed }) }
  })
  return { runs, targetLoss }
}

/** It adds evaluations on samples of the test images, which leave the experiment's result as it is. */
function planCompressionRace(results: Results, shards: RowSelector): Race {
  const { gmc, dgc } = gmcMethods
  const seed = findMedianSeed(results, [
    { ...gmc.row, ...shards },
    { ...dgc.row, ...shards },
  ])
  const runs = [gmc, dgc].map(({ title, row }) => {
    const { config } = findRow(results, { ...row, ...shards })
    const evaluateEvery = config.steps / EVALUATIONS
    const changes = { seed, evaluateEvery, quickEvaluations: true }
    return { name: title, config: changeConfig(config, changes) }
  })
  return { runs }
}

export const planSpeedupRaces = (): RacesByDataset => ({
  cifar10: planSpeedupRace('night'),
  shapes10: planSpeedupRace('minutes'),
})

export const planCompressionRaces = (): RacesByDataset => ({
  cifar10: planCompressionRace(readResults(gmcTables, 'night'), { partition: 'dirichlet' }),
  shapes10: planCompressionRace(storedSweep('sweeps/lesson-compression'), {}),
})
