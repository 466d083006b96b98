/* The leaderboard's entries as reference points in the chart of accuracy against bytes. */

import { findAlgorithm, type RunConfig, usesBackbone } from '../../../engine/index.ts'
import type { ReferencePoint } from '../../../library/index.ts'

/**
 * The settings that define the leaderboard's task. A run that differs in one of them cannot be
 * compared with the entries.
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

type EntryConfig = Pick<RunConfig, 'algorithm' | (typeof TASK_FIELDS)[number]>
const configsByFile = import.meta.glob<EntryConfig>('../../../../records/*.json', {
  eager: true,
  import: 'config',
})
const resultsByFile = import.meta.glob<{ bytes: number; accuracy: number }>(
  '../../../../records/*.json',
  { eager: true, import: 'result' },
)

/**
 * Returns the entries with the same task as a run, fewest bytes first. As in the chart, `x` is the
 * megabytes sent by one worker, and `y` is the accuracy in percent.
 */
export const listLeaderboardPoints = (run: RunConfig): ReferencePoint[] =>
  Object.entries(configsByFile)
    .filter(
      ([, entry]) =>
        TASK_FIELDS.every((field) => entry[field] === run[field]) && !usesBackbone(run),
    )
    .map(([file, { algorithm, workers }]) => ({
      name: findAlgorithm(algorithm)?.title ?? algorithm.id,
      x: resultsByFile[file].bytes / workers / 1e6,
      y: 100 * resultsByFile[file].accuracy,
    }))
    .sort((a, b) => a.x - b.x)
