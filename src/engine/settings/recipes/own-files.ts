/*
 * What follows from a graph or a partition that the user has brought. Whoever chooses other numbers
 * is told so by a constraint.
 */

import { ownIndicesOf } from '../../data/own-indices.ts'
import { userDataOf } from '../../modalities/index.ts'
import { ownGraphOf } from '../../topology/own-graph.ts'
import { hasClients } from '../fields/clients.ts'
import { MAX_WORKERS } from '../fields/communication.ts'
import type { Stage } from '../layers.ts'
import { epochOf } from './epoch.ts'

/** There is a worker for each node, and for each shard. */
export const ownWorkers: Stage = ({ run, chosen }) => {
  const workers =
    ownGraphOf(run)?.links.length || (!hasClients(run) && ownIndicesOf(run)?.shards.length) || 0
  return [
    workers > 0 &&
      workers <= MAX_WORKERS &&
      !('workers' in chosen) && { origin: 'implied', values: { workers } },
  ]
}

/**
 * The training set reaches as far as the indices. Of the user's own images, an epoch is one pass
 * over those that have one.
 */
export const ownTrainImages: Stage = ({ run, chosen, data }) => {
  const own = ownIndicesOf(run)
  if (!own || 'trainImages' in chosen) return []
  if (data)
    return [
      {
        origin: 'implied',
        values: { trainImages: epochOf(own.count, run.workers, run.batchSize, data.hasTestSet) },
      },
    ]
  return [
    !userDataOf(run) &&
      own.end > run.trainImages && { origin: 'implied', values: { trainImages: own.end } },
  ]
}
