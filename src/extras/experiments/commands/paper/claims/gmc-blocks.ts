/*
 * Tables 3 and 4 of the paper on global momentum compression (GMC): compression by random blocks.
 * Lambda says how far along the error residual GMC+ and DEF-A take their gradients. A comparison
 * expects the accuracy of the `plus` row minus that of the `minus` row to be at least `minPoints`.
 * The sweeps come in three scales: `minutes`, `night` and the paper's `full` one.
 */

import type { Claim } from '../claim.ts'
import { fullBase, minutesBase, nightBase } from '../claim.ts'

/** One random block in each tensor, as in the code that the paper compares with. */
const blockCompression = (ratio: number) => ({
  compressor: 'block',
  'compressor.perTensor': true,
  'compressor.ratio': ratio,
})
const withLambdas = (id: string, lambdas: number[]) => lambdas.map((lambda) => ({ id, lambda }))
const gmcPlusRow = (lambda: number) => ({ algorithm: 'gmc-plus', 'algorithm.lambda': lambda })
const defARow = (lambda: number) => ({ algorithm: 'def-a', 'algorithm.lambda': lambda })

/** The published numbers are for ResNet20 on CIFAR-100, IID. */
export const gmcBlocks: Claim = {
  name: 'gmc-blocks',
  paper: 'GMC, Tables 3 and 4',
  isReconstructed: true,
  statement:
    'With random blocks training fails at lambda 0, where gradients are taken at the model itself, and GMC+ is ahead of DEF-A',
  sweeps: {
    // All algorithms use one learning rate. The larger scales search the best one for each.
    minutes: [
      {
        base: {
          ...minutesBase,
          partition: 'iid',
          batchSize: 2,
          steps: 1_500,
          schedule: 'cosine',
          learningRate: 0.02,
          ...blockCompression(0.07),
        },
        axes: {
          algorithm: [...withLambdas('gmc-plus', [0, 0.5]), ...withLambdas('def-a', [0, 0.3])],
        },
      },
    ],
    night: [
      {
        base: {
          ...nightBase,
          model: 'cnn',
          evaluateEvery: 1_000,
          partition: 'iid',
          batchSize: 4,
          steps: 5_000,
          schedule: 'cosine',
          ...blockCompression(0.02),
        },
        axes: {
          algorithm: [
            ...withLambdas('gmc-plus', [0, 0.3, 0.5, 0.8, 1]),
            ...withLambdas('def-a', [0, 0.3, 0.5, 0.8, 1]),
          ],
        },
        tune: { learningRate: [0.005, 0.01, 0.02] },
      },
    ],
    full: [
      {
        base: {
          ...fullBase,
          dataset: 'cifar100',
          model: 'resnet20-bn',
          partition: 'iid',
          ...blockCompression(0.01),
        },
        axes: {
          algorithm: [
            ...withLambdas('gmc-plus', [0, 0.3, 0.5, 0.8, 1]),
            ...withLambdas('def-a', [0, 0.3, 0.5, 0.8, 1]),
          ],
        },
        tune: { learningRate: [0.02, 0.05, 0.1] },
      },
    ],
  },
  comparisons: [
    {
      statement: 'GMC+ fails with lambda 0: it is at least 20 points behind lambda 0.5',
      plus: [gmcPlusRow(0.5)],
      minus: [gmcPlusRow(0)],
      minPoints: 20,
      published: { plus: [67.94], minus: [15.81], place: 'Table 3' },
    },
    {
      statement: 'DEF-A fails with lambda 0: it is at least 20 points behind lambda 0.3',
      plus: [defARow(0.3)],
      minus: [defARow(0)],
      minPoints: 20,
      published: { plus: [66.36], minus: [6.03], place: 'Table 3' },
    },
    {
      statement: 'GMC+ is ahead of DEF-A, each with the lambda that the paper recommends',
      plus: [gmcPlusRow(0.5)],
      minus: [defARow(0.3)],
      minPoints: 0,
      published: { plus: [67.94], minus: [66.36], place: 'Tables 3 and 4' },
    },
  ],
}
