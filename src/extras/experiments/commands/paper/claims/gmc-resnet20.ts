/*
 * A claim of the GMC paper, and the sweeps that test it. The scale `night` varies the start page's
 * recipe, and `full` uses the paper's settings. A comparison subtracts the accuracy of the `minus`
 * rows from that of the `plus` rows, and holds if that gives at least `minPoints` percentage
 * points. See ../claim.ts for all fields.
 */

import type { Claim, Sweep } from '../claim.ts'
import { fullBase, startPageRun, startPageSeeds, sweepStartPageRun, tuneRival } from '../claim.ts'

const unmaskedDgc = { id: 'dgc', masking: false }
const dgcRow = { algorithm: 'dgc', 'algorithm.masking': false }

/** The paper's network, batches, length and schedule. */
const publishedBase: Sweep['base'] = {
  ...fullBase,
  model: 'resnet20-gn',
  partition: 'dirichlet',
  alpha: 0.1,
  compressor: 'sampled-top-k',
  // The paper names no ratio. With this one, GMC's first 100 steps have a relative communication
  // cost of 0.65 %; the paper has 0.64 %.
  'compressor.ratio': 0.002,
  ownModelTests: 250,
  backend: 'int16',
}

/** GMC against DGC without momentum factor masking, which is its stronger form in the paper. */
export const gmcResnet20: Claim = {
  name: 'gmc-resnet20',
  paper: 'GMC, Table 2, with ResNet20',
  isReconstructed: true,
  statement: 'GMC is ahead of DGC on skewed data',
  sweeps: {
    night: [
      sweepStartPageRun({ algorithm: 'gmc' }),
      tuneRival(sweepStartPageRun({ algorithm: unmaskedDgc })),
    ],
    full: [
      {
        base: publishedBase,
        axes: { algorithm: ['gmc', unmaskedDgc] },
        tune: { learningRate: [0.0125, 0.025, 0.05, 0.1] },
        trialLength: 0.05,
        maxSeeds: 1,
      },
    ],
  },
  seeds: { night: startPageSeeds },
  comparisons: [
    {
      statement: 'GMC is ahead of a tuned DGC on skewed data',
      plus: [{ ...startPageRun, algorithm: 'gmc' }],
      minus: [{ ...startPageRun, ...dgcRow }],
      minPoints: 0,
    },
    {
      statement: 'GMC is ahead of DGC on skewed data',
      plus: [{ recipe: undefined, algorithm: 'gmc' }],
      minus: [{ recipe: undefined, ...dgcRow }],
      minPoints: 0,
      published: { plus: [86.51], minus: [81.93], place: 'Table 2' },
    },
  ],
}
