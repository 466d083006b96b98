import { local } from './local.ts'
import type { AlgorithmDefinition } from './types.ts'

/**
 * Momentum SGD of one worker whose shard is the whole data set: the baseline that distributed
 * training tries to match. To compare it with N workers of batch size B, use batch size N * B.
 */
export const centralized: AlgorithmDefinition<typeof local.hyperparameters.shape> = {
  ...local,
  id: 'centralized',
  title: 'Centralized',
  goodFor: 'Seeing what one worker learns from all data',
  source: 'one worker sees all data: one end of every comparison',
  maxWorkers: 1,
}
