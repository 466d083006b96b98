import type { Claim } from '../claim.ts'
import { full, minutes, night } from '../claim.ts'

/** One random block in each tensor, as in the code that the paper compares with. */
const blocksOf = (ratio: number) => ({
  compressor: 'block',
  'compressor.perTensor': true,
  'compressor.ratio': ratio,
})
const detached = (id: string, lambdas: number[]) => lambdas.map((lambda) => ({ id, lambda }))
const plus = (lambda: number) => ({ algorithm: 'gmc-plus', 'algorithm.lambda': lambda })
const defA = (lambda: number) => ({ algorithm: 'def-a', 'algorithm.lambda': lambda })

/**
 * Sending random blocks of the vector. The published numbers are for ResNet20 on CIFAR-100, IID.
 */
export const gmcBlocks: Claim = {
  name: 'gmc-blocks',
  paper: 'GMC, Tables 3 and 4',
  isReconstructed: true,
  says: 'With random blocks training fails at lambda 0, where gradients are taken at the model itself, and GMC+ is ahead of DEF-A',
  sweeps: {
    // All algorithms use one learning rate. The larger scales search the best one for each.
    minutes: [
      {
        base: {
          ...minutes,
          partition: 'iid',
          batchSize: 2,
          steps: 1_500,
          schedule: 'cosine',
          learningRate: 0.02,
          ...blocksOf(0.07),
        },
        axes: { algorithm: [...detached('gmc-plus', [0, 0.5]), ...detached('def-a', [0, 0.3])] },
      },
    ],
    night: [
      {
        base: {
          ...night,
          model: 'cnn',
          evaluateEvery: 1_000,
          partition: 'iid',
          batchSize: 4,
          steps: 5_000,
          schedule: 'cosine',
          ...blocksOf(0.02),
        },
        axes: {
          algorithm: [
            ...detached('gmc-plus', [0, 0.3, 0.5, 0.8, 1]),
            ...detached('def-a', [0, 0.3, 0.5, 0.8, 1]),
          ],
        },
        tune: { learningRate: [0.005, 0.01, 0.02] },
      },
    ],
    full: [
      {
        base: {
          ...full,
          dataset: 'cifar100',
          model: 'resnet20-bn',
          partition: 'iid',
          ...blocksOf(0.01),
        },
        axes: {
          algorithm: [
            ...detached('gmc-plus', [0, 0.3, 0.5, 0.8, 1]),
            ...detached('def-a', [0, 0.3, 0.5, 0.8, 1]),
          ],
        },
        tune: { learningRate: [0.02, 0.05, 0.1] },
      },
    ],
  },
  comparisons: [
    {
      says: 'GMC+ fails with lambda 0: it is at least 20 points behind lambda 0.5',
      more: [plus(0.5)],
      less: [plus(0)],
      from: 20,
      published: { more: [67.94], less: [15.81], place: 'Table 3' },
    },
    {
      says: 'DEF-A fails with lambda 0: it is at least 20 points behind lambda 0.3',
      more: [defA(0.3)],
      less: [defA(0)],
      from: 20,
      published: { more: [66.36], less: [6.03], place: 'Table 3' },
    },
    {
      says: 'GMC+ is ahead of DEF-A, each with the lambda that the paper recommends',
      more: [plus(0.5)],
      less: [defA(0.3)],
      from: 0,
      published: { more: [67.94], less: [66.36], place: 'Tables 3 and 4' },
    },
  ],
}
