/*
 * Control runs, which a sweep adds as rows of their own. Each takes one thing away from a run: the
 * label skew, the workers, or their messages. A draft is a set of settings as text. `indices` is a
 * partition that the user has given as lists of example indices.
 */

import { getEffectiveOptimizer, getOwnIndices, type RunConfig } from '../../../engine/index.ts'
import { type Draft, toDraft } from '../../../library/index.ts'

/**
 * Returns the settings for an algorithm without communication. Local optimizer, schedule, frozen
 * BatchNorm, batch size and workers stay as in the run, even if they were defaults of its algorithm
 * or graph.
 */
const withoutCommunication = (id: string, config: RunConfig): Draft =>
  toDraft({
    algorithm: { id },
    ...(config.megabytes > 0 && { steps: config.steps }),
    schedule: config.schedule,
    ...(config.freezeBatchNorm > 0 && { freezeBatchNorm: config.freezeBatchNorm }),
    batchSize: config.batchSize,
    workers: config.workers,
    ...(getEffectiveOptimizer(config).id !== 'sgd' && { optimizer: getEffectiveOptimizer(config) }),
    compressUpdates: false,
    valueBits: 32,
  })

export const controlDrafts = {
  // Workers and training set stay as in the run, even if they followed from the user's own indices.
  iid: ({ indices, workers, trainImages }) =>
    toDraft({ partition: 'iid', ...(indices && { workers, trainImages }) }),
  // As many examples in a step as all workers had together.
  centralized: (config) => ({
    ...withoutCommunication('centralized', config),
    workers: '1',
    batchSize: String(config.workers * config.batchSize),
    ...(config.indices && {
      indices: JSON.stringify([
        getOwnIndices(config)
          ?.shards.flat()
          .sort((a, b) => a - b),
      ]),
    }),
  }),
  'no-communication': (config) => withoutCommunication('local', config),
} satisfies Record<string, (config: RunConfig) => Draft>

export type ControlId = keyof typeof controlDrafts
export const controlIds = Object.keys(controlDrafts) as ControlId[]
