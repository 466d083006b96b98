import { listRosterChanges } from '../../cluster/index.ts'
import {
  formatNameList,
  getTask,
  stepsPerRound,
  sum,
  usesClientSampling,
} from '../../engine/index.ts'
import { listClassNames } from '../base/datasets.ts'
import { isolateBidi } from '../base/format.ts'
import type { ShownRun } from '../base/state.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'

/** A class counts as lost once the remaining workers have less than this share of its examples. */
const MIN_CLASS_SHARE = 0.02

/**
 * Lists the workers that left during a run, in order. Each has the step at which the others went
 * on without it, as in the run's summary, and a label for the
 * chart that names the classes that were lost with its shard.
 */
export function listDepartures(
  { workers, shards, config }: ShownRun,
  metrics: MetricsStore,
): { step: number; text: string }[] {
  const departedWorkers = metrics
    .listWorkers()
    .filter(({ rank, step }) => workers[rank]?.lost && step > 0 && step < config.steps)
  const hasClassShards = getTask(config) === 'classification' && !usesClientSampling(config)
  // The number of examples, as `[rank][label]`.
  const shardCounts = hasClassShards && shards ? shards : []
  const classNames = shardCounts.length > 0 ? listClassNames(config, shardCounts[0].length) : []
  const totalCounts = classNames.map((_, label) => sum(shardCounts.map((shard) => shard[label])))
  const changeSteps = listRosterChanges(metrics.notes)
    .filter(({ members }, i, changes) => members < (changes[i - 1]?.members ?? config.workers))
    .map(({ step }) => step)
  let remainingCounts = totalCounts
  return departedWorkers
    .sort((a, b) => a.step - b.step)
    .map(({ rank, step: lastStep }) => {
      // Its last reports may have been lost with it, or it may have been ahead by a round.
      const step =
        changeSteps.find((change) => change >= lastStep - stepsPerRound(config)) ?? lastStep
      const countsBefore = remainingCounts
      remainingCounts = remainingCounts.map(
        (count, label) => count - (shardCounts[rank]?.[label] ?? 0),
      )
      const lostLabels = [...classNames.keys()].filter(
        (label) =>
          remainingCounts[label] < MIN_CLASS_SHARE * totalCounts[label] &&
          countsBefore[label] >= MIN_CLASS_SHARE * totalCounts[label],
      )
      const remainingOwners = lostLabels.every((label) => remainingCounts[label] === 0)
        ? 'nobody'
        : 'hardly anybody'
      const lostClassesClause =
        lostLabels.length > 0
          ? `: ${remainingOwners} has ${formatNameList(lostLabels.map((label) => `“${classNames[label]}”`))} now`
          : ''
      return { step, text: `${isolateBidi(workers[rank].name)} left${lostClassesClause}` }
    })
}
