/*
 * The claim that GMC beats its two variants in the paper's appendix. It has sweeps at three scales:
 * `minutes` and `night` on two cores, and `full` as in the paper. Each comparison holds if the
 * accuracy of `plus` minus that of `minus` is at least `minPoints` percentage points.
 */

import type { Claim } from '../claim.ts'
import { buildFullGmcSweeps, minutesBase, withoutModelRecipe } from '../claim.ts'

const algorithmIds = ['gmc', 'gmc-server-momentum', 'gmc-lr-residual']

export const gmcVariants: Claim = {
  name: 'gmc-variants',
  paper: 'GMC, Appendix A and Figure 7',
  isReconstructed: true,
  statement:
    'Momentum inside what is compressed, without the learning rate, is ahead of the two other ways to combine them',
  sweeps: {
    // All algorithms use one learning rate, as in the figure. Algorithm 4 differs from GMC only
    // while the rate falls.
    minutes: [
      {
        base: {
          ...minutesBase,
          batchSize: 4,
          steps: 700,
          schedule: 'cosine',
          learningRate: 0.02,
          alpha: 0.1,
          'compressor.ratio': 0.15,
        },
        axes: { partition: 'dirichlet', algorithm: algorithmIds },
      },
    ],
    night: [
      {
        base: {
          ...minutesBase,
          ...withoutModelRecipe,
          model: 'resnet20-gn',
          trainImages: 10_000,
          batchSize: 4,
          steps: 3_000,
          schedule: 'cosine',
          alpha: 0.1,
          'compressor.ratio': 0.05,
        },
        axes: { partition: ['iid', 'dirichlet'], algorithm: algorithmIds },
        tune: { learningRate: [0.01, 0.02] },
      },
    ],
    full: buildFullGmcSweeps(algorithmIds),
  },
  comparisons: [
    ['iid', 'IID'],
    ['dirichlet', 'skewed'],
  ].flatMap(([partition, partitionLabel]) => [
    {
      statement: `GMC is ahead of Algorithm 3, with momentum on the server, on ${partitionLabel} data`,
      plus: [{ partition, algorithm: 'gmc' }],
      minus: [{ partition, algorithm: 'gmc-server-momentum' }],
      minPoints: 0,
    },
    {
      statement: `GMC is ahead of Algorithm 4, with the learning rate in the residual, on ${partitionLabel} data`,
      plus: [{ partition, algorithm: 'gmc' }],
      minus: [{ partition, algorithm: 'gmc-lr-residual' }],
      minPoints: 0,
    },
  ]),
}
