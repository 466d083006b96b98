/*
 * Refuses a new run that would be tested on examples that it, or the model from which it begins,
 * trains on. These are no constraints of the settings, so that stored runs still open and resume.
 */

import { ConfigError, getDataNouns, getOwnIndices, type TrainedModel } from '../../engine/index.ts'
import type { RunSettings } from './types.ts'

/** @throws ConfigError */
export function refuseLeakedTests(
  { config, userData }: RunSettings,
  parentModel?: TrainedModel | null,
): void {
  const { examples } = getDataNouns(config.dataset)
  const sharedCount = getOwnIndices(config)?.sharedCount
  // Without given test examples, each worker tests on a part of its own shard.
  if (sharedCount && userData?.shards.some(({ isTest }) => !isTest))
    throw new ConfigError([
      {
        field: '--partition',
        message: `${sharedCount} indices are in several shards, so one worker would be tested on ${examples} that another trains on; allowed: shards that do not overlap, or {"train": […], "test": […]} for each`,
      },
    ])
  const { dataset, heldOutImages = 0 } = parentModel?.provenance ?? {}
  if (dataset === config.dataset && config.heldOutImages > heldOutImages)
    throw new ConfigError([
      {
        field: '--held-out-images',
        message: `got ${config.heldOutImages}; allowed: at most ${heldOutImages}, as in the run of the model that --from names, which may have trained on all other ${examples}`,
      },
    ])
}
