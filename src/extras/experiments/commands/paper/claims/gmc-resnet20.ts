import type { Claim, Sweep } from '../claim.ts'
import { full, startPageRun, startPageSeeds, sweepStartPageRun, tuneRival } from '../claim.ts'

const unmasked = { id: 'dgc', masking: false }
const dgcRow = { algorithm: 'dgc', 'algorithm.masking': false }

/** The paper's network, batches, length and schedule. */
const asPublished: Sweep['base'] = {
  ...full,
  model: 'resnet20-gn',
  partition: 'dirichlet',
  alpha: 0.1,
  compressor: 'sampled-top-k',
  // The paper names no ratio. With this one, GMC's first 100 steps have an RCC of 0.65 %; the paper
  // has 0.64 %.
  'compressor.ratio': 0.002,
  ownModelTests: 250,
  backend: 'int16',
}

/** GMC against DGC without momentum factor masking, which is its stronger form in the paper. */
export const gmcResnet20: Claim = {
  name: 'gmc-resnet20',
  paper: 'GMC, Table 2, with ResNet20',
  isReconstructed: true,
  says: 'GMC is ahead of DGC on skewed data',
  sweeps: {
    night: [
      sweepStartPageRun({ algorithm: 'gmc' }),
      tuneRival(sweepStartPageRun({ algorithm: unmasked })),
    ],
    full: [
      {
        base: asPublished,
        axes: { algorithm: ['gmc', unmasked] },
        tune: { learningRate: [0.0125, 0.025, 0.05, 0.1] },
        trialLength: 0.05,
        maxSeeds: 1,
      },
    ],
  },
  seeds: { night: startPageSeeds },
  comparisons: [
    {
      says: 'GMC is ahead of a tuned DGC on skewed data',
      more: [{ ...startPageRun, algorithm: 'gmc' }],
      less: [{ ...startPageRun, ...dgcRow }],
      from: 0,
    },
    {
      says: 'GMC is ahead of DGC on skewed data',
      more: [{ recipe: undefined, algorithm: 'gmc' }],
      less: [{ recipe: undefined, ...dgcRow }],
      from: 0,
      published: { more: [86.51], less: [81.93], place: 'Table 2' },
    },
  ],
}
