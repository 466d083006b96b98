import { hasClients, named, sum, taskOf } from '../../engine/index.ts'
import { classNamesOf } from '../base/datasets.ts'
import { isolated } from '../base/format.ts'
import type { ShownRun } from '../base/state.ts'
import type { MetricsStore } from './metrics/metrics-store.ts'

/** With less than this share of a class, nobody learns it. */
const NEARLY_NONE = 0.02

/**
 * The workers that are gone, in order: the last step of each, and the classes that it took along.
 */
export function departuresOf(
  { workers, shards, config }: ShownRun,
  metrics: MetricsStore,
): { step: number; text: string }[] {
  const gone = metrics
    .listWorkers()
    .filter(({ rank, step }) => workers[rank]?.lost && step > 0 && step < config.steps)
  const counts = (taskOf(config) === 'classification' && !hasClients(config) && shards) || []
  const classes = counts.length > 0 ? classNamesOf(config, counts[0].length) : []
  const all = classes.map((_, label) => sum(counts.map((own) => own[label])))
  let left = all
  return gone
    .sort((a, b) => a.step - b.step)
    .map(({ rank, step }) => {
      const before = left
      left = left.map((count, label) => count - (counts[rank]?.[label] ?? 0))
      const lost = [...classes.keys()].filter(
        (label) =>
          left[label] < NEARLY_NONE * all[label] && before[label] >= NEARLY_NONE * all[label],
      )
      const who = lost.every((label) => left[label] === 0) ? 'nobody' : 'hardly anybody'
      const loss =
        lost.length > 0
          ? `: ${who} has ${named(lost.map((label) => `“${classes[label]}”`))} now`
          : ''
      return { step, text: `${isolated(workers[rank].name)} left${loss}` }
    })
}
