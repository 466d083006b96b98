/* The leaderboard's entries as reference points in the chart of accuracy against bytes. */

import { findAlgorithm, type RunConfig } from '../../../engine/index.ts'
import type { ReferencePoint } from './drawing/props.ts'

type Entry = Pick<RunConfig, 'algorithm' | 'dataset' | 'trainImages' | 'workers'>
const configs = import.meta.glob<Entry>('../../../../records/*.json', { eager: true, import: 'config' })
const results = import.meta.glob<{ bytes: number; accuracy: number }>('../../../../records/*.json', { eager: true, import: 'result' })

/** The entries that learned from the same images as a run, fewest bytes first. Like the chart, they count the bytes of one worker. */
export const leaderboardFor = (run: RunConfig): ReferencePoint[] =>
  Object.entries(configs)
    .filter(([, { dataset, trainImages }]) => dataset === run.dataset && trainImages === run.trainImages)
    .map(([file, { algorithm, workers }]) => ({
      name: findAlgorithm(algorithm)?.title ?? algorithm.id,
      x: results[file].bytes / workers / 1e6,
      y: 100 * results[file].accuracy,
    }))
    .sort((a, b) => a.x - b.x)
