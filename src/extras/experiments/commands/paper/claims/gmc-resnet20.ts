import type { Claim, Sweep } from '../claim.ts'
import { full } from '../claim.ts'

/**
 * The paper's network, batches, compression and decay of the learning rate, but 10 epochs instead
 * of 200.
 */
const base: Sweep['base'] = {
  ...full,
  model: 'resnet20-gn',
  evaluateEvery: 0,
  partition: 'dirichlet',
  alpha: 0.1,
  epochs: 10,
  compressor: 'sampled-top-k',
  'compressor.ratio': 0.0025,
}
const masked = { id: 'dgc', masking: true }

/**
 * Puts a number of our own beside a published one. The paper gives no learning rates: those of
 * `night` were the best of several after one epoch.
 */
export const gmcResnet20: Claim = {
  name: 'gmc-resnet20',
  paper: 'GMC, Table 2, with ResNet20',
  isReconstructed: true,
  says: 'GMC is ahead of DGC on skewed data',
  sweeps: {
    night: [
      { base, axes: { algorithm: 'gmc', learningRate: 0.05 } },
      { base, axes: { algorithm: masked, learningRate: 0.007 } },
    ],
    full: [
      {
        // The paper names no ratio. With this one, GMC's first 100 steps have an RCC of 0.65 %;
        // the paper has 0.64 %.
        base: {
          ...base,
          'compressor.ratio': 0.002,
          epochs: full.epochs,
          evaluateEvery: full.evaluateEvery,
          ownModelTests: 250,
          backend: 'int16',
        },
        axes: { algorithm: ['gmc', { id: 'dgc', masking: false }] },
        tune: { learningRate: [0.0125, 0.025, 0.05, 0.1] },
        trialLength: 0.05,
        maxSeeds: 1,
      },
    ],
  },
  comparisons: [
    {
      says: 'GMC is ahead of DGC with masking on skewed data',
      more: [{ algorithm: 'gmc' }],
      less: [{ algorithm: 'dgc', 'algorithm.masking': true }],
      from: 0,
      published: { more: [86.51], less: [67.13], place: 'Table 2' },
    },
    {
      says: 'GMC is ahead of DGC without masking on skewed data',
      more: [{ algorithm: 'gmc' }],
      less: [{ algorithm: 'dgc', 'algorithm.masking': false }],
      from: 0,
      published: { more: [86.51], less: [81.93], place: 'Table 2' },
    },
  ],
  maps: [],
}
