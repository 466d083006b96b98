/* The leaderboard's entries as reference points in the chart of accuracy against bytes. */

import { findAlgorithm, type RunConfig, usesBackbone } from '../../../engine/index.ts'
import type { ReferencePoint } from './drawing/props.ts'

/**
 * These settings make the leaderboard's task. Bytes and accuracy of another one cannot be compared
 * with its entries.
 */
const TASK_FIELDS = [
  'dataset',
  'trainImages',
  'workers',
  'clients',
  'partition',
  'alpha',
  'startFrom',
] as const

type Entry = Pick<RunConfig, 'algorithm' | (typeof TASK_FIELDS)[number]>
const configs = import.meta.glob<Entry>('../../../../records/*.json', {
  eager: true,
  import: 'config',
})
const results = import.meta.glob<{ bytes: number; accuracy: number }>(
  '../../../../records/*.json',
  { eager: true, import: 'result' },
)

/**
 * The entries that have the task of a run, fewest bytes first. Like the chart, they count the bytes
 * of one worker.
 */
export const leaderboardFor = (run: RunConfig): ReferencePoint[] =>
  Object.entries(configs)
    .filter(
      ([, entry]) =>
        TASK_FIELDS.every((field) => entry[field] === run[field]) && !usesBackbone(run),
    )
    .map(([file, { algorithm, workers }]) => ({
      name: findAlgorithm(algorithm)?.title ?? algorithm.id,
      x: results[file].bytes / workers / 1e6,
      y: 100 * results[file].accuracy,
    }))
    .sort((a, b) => a.x - b.x)
