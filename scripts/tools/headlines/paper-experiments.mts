/* The experiments behind the verdicts on the three papers, evaluated from their raw data. */

import type { Difference, Experiment, SpeedupSeries } from '../../../src/app/papers/findings.ts'
import type { Claim, Scale } from '../../../src/extras/experiments/commands/paper/claim.ts'
import { gmcResnet20 } from '../../../src/extras/experiments/commands/paper/claims/gmc-resnet20.ts'
import { gmcTables } from '../../../src/extras/experiments/commands/paper/claims/gmc-tables.ts'
import { prSgd } from '../../../src/extras/experiments/commands/paper/claims/pr-sgd.ts'
import { ump } from '../../../src/extras/experiments/commands/paper/claims/ump.ts'
import type { MeasuredSpeedup } from '../../../src/extras/experiments/commands/paper/speedup.ts'
import { computePublishedDifference } from '../../../src/extras/experiments/commands/paper/text.ts'
import {
  type ComparisonResult,
  evaluateClaim,
} from '../../../src/extras/experiments/commands/paper/verdict.ts'
import type { SweepSummary } from '../../../src/extras/experiments/sweep/sweep-summary.ts'
import { storedSweep } from './main-models.mts'

export const readResults = (claim: Claim, scale: Scale): Pick<SweepSummary, 'table' | 'runs'> =>
  storedSweep(`${claim.name}-${scale}`)

export interface EvaluatedExperiment {
  title: string
  compared: ComparisonResult[]
}

function evaluateExperiment(title: string, claim: Claim, scale: Scale): EvaluatedExperiment {
  const { comparisonResults } = evaluateClaim(claim, readResults(claim, scale))
  return { title, compared: comparisonResults.filter(({ difference }) => difference) }
}

const FULL_RUN = 'ResNet20, the start page’s full run'

export const umpExperiments = { fullRun: evaluateExperiment(FULL_RUN, ump, 'night') }

export const gmcExperiments = {
  tables: evaluateExperiment('Tiny CNN, three epochs', gmcTables, 'night'),
  fullRun: evaluateExperiment(FULL_RUN, gmcResnet20, 'night'),
  asPublished: evaluateExperiment('ResNet20, the paper’s 200 epochs', gmcResnet20, 'full'),
}

export function listExperiments(experiments: Record<string, EvaluatedExperiment>): Experiment[] {
  return Object.values(experiments).map(({ title, compared }) => {
    const counts = compared.map(({ seeds }) => seeds)
    const [fewest, most] = [Math.min(...counts), Math.max(...counts)]
    const seeds = fewest === most ? `${most}` : `${fewest} to ${most}`
    return {
      title: `${title}, ${seeds} ${most === 1 ? 'seed' : 'seeds'}`,
      differences: compared.flatMap((one) => toDifference(one) ?? []),
    }
  })
}

function toDifference({ comparison, difference, seeds }: ComparisonResult): Difference | null {
  const published = comparison.published && computePublishedDifference(comparison.published)
  // A figure names what is subtracted, and not what the claim expects of it.
  const title = comparison.statement.replace(/ is (ahead of|at most 2 points behind) /, ' − ')
  return difference && { title, ...difference, seeds, published }
}

export const speedups = evaluateClaim(prSgd, readResults(prSgd, 'night')).speedups.filter(
  ({ speedup }) => speedup,
)

const nameSeries = ({ test }: MeasuredSpeedup) =>
  test.model === 'cnn-tiny' ? test.series : `${test.series}, ResNet56, one seed`

function groupSeries(measured: readonly MeasuredSpeedup[]): SpeedupSeries[] {
  return [...new Set(measured.map(nameSeries))].map((title) => {
    const own = measured.filter((one) => nameSeries(one) === title)
    const points = own.flatMap(({ test, speedup, seeds, misses }) =>
      speedup
        ? {
            workers: test.workers,
            period: test.interval,
            ...speedup,
            seeds,
            isUpperBound: misses > 0,
          }
        : [],
    )
    return { title, points: points.sort((a, b) => a.workers - b.workers || a.period - b.period) }
  })
}

export const speedupsByWorkers = groupSeries(
  speedups.filter(({ test }) => test.varies === 'workers'),
)

/**
 * The longest averaging interval for which the paper proves a linear speedup over T steps, with a
 * constant of 1: T^(1/2) / N^(3/2) on IID shards, and its square root on others.
 */
function computeTheoremBound({ test, steps }: MeasuredSpeedup): number {
  const onIidShards = Math.sqrt(Number(steps) / test.workers ** 3)
  return test.row.partition === 'iid' ? onIidShards : Math.sqrt(onIidShards)
}

const withOtherIntervals = speedups.filter(({ test }) => test.varies === 'interval')
/** Each series over intervals also has the run with the usual interval. */
const overIntervals = speedups.filter((one) =>
  withOtherIntervals.some(
    (other) => nameSeries(other) === nameSeries(one) && other.test.workers === one.test.workers,
  ),
)

export const speedupsByInterval = groupSeries(overIntervals).map((series): SpeedupSeries => {
  const usual = overIntervals.find(
    (one) => nameSeries(one) === series.title && one.test.varies === 'workers',
  )
  return { ...series, theoremBound: usual && computeTheoremBound(usual) }
})
