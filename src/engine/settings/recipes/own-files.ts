/*
 * The recipe stages (stage.ts) for settings that follow from a graph or a partition that the user
 * has given as a file. If the user chooses numbers that do not fit the file, a constraint reports
 * that.
 */

import { getOwnIndices } from '../../data/own-indices.ts'
import { getDataTraits } from '../../modalities/data-traits.ts'
import { computeAssignedClassShare } from '../../modalities/index.ts'
import { findOwnGraph } from '../../topology/own-graph.ts'
import { usesClientSampling } from '../fields/clients.ts'
import { MAX_WORKERS } from '../fields/communication.ts'
import { countEpochExamples } from './epoch.ts'
import type { StageInput, StageLayers } from './stage.ts'

/** Sets one worker for each node of the user's graph, or else for each shard of their partition. */
export function deriveWorkersFromFiles({ run, choices }: StageInput): StageLayers {
  // With client sampling, the shards belong to clients instead of workers.
  const shardCount = usesClientSampling(run) ? 0 : (getOwnIndices(run)?.shards.length ?? 0)
  const workers = findOwnGraph(run)?.links.length || shardCount
  if (workers === 0 || workers > MAX_WORKERS || 'workers' in choices) return []
  return [{ origin: 'implied', values: { workers } }]
}

/**
 * Extends the training set to the highest index of the user's partition. With the user's own
 * images, makes an epoch one pass over the images that the partition lists.
 */
export function deriveTrainImagesFromIndices({ run, choices, data }: StageInput): StageLayers {
  const indices = getOwnIndices(run)
  if (!indices || 'trainImages' in choices) return []
  if (data) {
    const { workers, batchSize } = run
    const trainImages = countEpochExamples(indices.count, workers, batchSize, data.hasTestSet)
    return [{ origin: 'implied', values: { trainImages } }]
  }
  if (!getDataTraits(run).hasPartition || indices.end <= run.trainImages) return []
  return [{ origin: 'implied', values: { trainImages: indices.end } }]
}

/** An epoch of the user's data leaves out the classes that no worker gets. */
export function deriveTrainImagesFromClasses({
  run,
  choices,
  data,
  fileValues,
}: StageInput): StageLayers {
  const share = computeAssignedClassShare(run)
  if (!data || data.ownerCount > 0 || share === 1 || fileValues || 'trainImages' in choices)
    return []
  const trainImages = countEpochExamples(
    Math.round(share * run.trainImages),
    run.workers,
    run.batchSize,
    true,
  )
  return [{ origin: 'implied', values: { trainImages } }]
}
