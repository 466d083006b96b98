/*
 * Compares the algorithms on ResNet20 and the ViT. UMP is the paper on the Unified Momentum-based
 * Paradigm, which introduces D-SUM and GT-DSUM. A row is one configuration in the table of results.
 * A comparison expects the accuracy of the `plus` row minus that of the `minus` row to be at least
 * `minPoints`.
 */

import type { Claim, Comparison, RowSelector, Sweep } from '../claim.ts'

const sharedSettings = {
  dataset: 'cifar10',
  testImages: 10_000,
  alpha: 0.1,
  backend: 'int16',
  workers: 4,
  evaluateBetweenRounds: false,
  evaluateAveraged: 'always',
  splitLocalTests: false,
}
/** Every row freezes and calibrates BatchNorm alike, whatever its recipe does. */
const resnetSettings = { epochs: 4, freezeBatchNorm: 0.3, calibrationImages: 512 }

/**
 * The middle learning rate of each family of algorithms. Tuning tries half, once and twice this
 * rate, and extends the grid if the best one is at its edge.
 */
const resnetLearningRates = {
  momentum: 0.08,
  compressed: 0.04,
  quasiGlobal: 0.04,
  sgd: 0.3,
  muon: 0.015,
}
const vitLearningRates = {
  momentum: 0.05,
  compressed: 0.1,
  quasiGlobal: 0.025,
  sgd: 0.2,
  muon: 0.003,
}

const tasks = [
  {
    model: 'resnet20-bn',
    partition: 'dirichlet',
    base: resnetSettings,
    maxSeeds: 3,
    rates: resnetLearningRates,
  },
  {
    model: 'resnet20-bn',
    partition: 'iid',
    base: resnetSettings,
    maxSeeds: 1,
    rates: { ...resnetLearningRates, compressed: 0.32, muon: 0.03 },
  },
  {
    model: 'vit',
    partition: 'dirichlet',
    base: { epochs: 2 },
    maxSeeds: 1,
    rates: vitLearningRates,
  },
]

/** Returns the steps of one epoch, which are fewer with Muon's larger batches. */
const countStepsPerEpoch = (family: string) => (family === 'muon' ? 195 : 784)

const rows: ({ family: keyof typeof resnetLearningRates } & Partial<
  Pick<Sweep, 'axes' | 'base'>
>)[] = [
  { family: 'momentum', axes: { algorithm: 'gt-dsum', 'algorithm.trackingStrength': [1, 0] } },
  { family: 'momentum', axes: { algorithm: ['d-sum', 'pr-sgd-m'] } },
  { family: 'compressed', axes: { algorithm: ['gmc', 'gmc-plus'] } },
  { family: 'quasiGlobal', axes: { algorithm: 'qg-gutm' } },
  { family: 'sgd', axes: { algorithm: 'fedavg' } },
  { family: 'muon', axes: { algorithm: 'gt-muon' } },
  // Gossip after every step, with GT-Muon's optimizer.
  {
    family: 'muon',
    axes: { algorithm: 'd-psgd', optimizer: 'muon' },
    base: { 'optimizer.matrixBeta': 0.8 },
  },
  { family: 'momentum', axes: { algorithm: 'centralized' }, base: { workers: 1, batchSize: 64 } },
  // Workers that train alone are measured by their local models, on all test images.
  { family: 'momentum', axes: { algorithm: 'local' }, base: { ownModelTests: 0 } },
]

const skewedResnetRow = { model: 'resnet20-bn', partition: 'dirichlet' }
const expectAhead = (statement: string, plus: RowSelector, minus: RowSelector): Comparison => ({
  statement,
  plus: [{ ...skewedResnetRow, ...plus }],
  minus: [{ ...skewedResnetRow, ...minus }],
  minPoints: 0,
})
const selectGtDsumRow = (strength: number) => ({
  algorithm: 'gt-dsum',
  'algorithm.trackingStrength': strength,
})

/**
 * The published algorithms, the lab's own and the baselines on the two main models, with equal
 * length and tuning.
 */
export const mainModels: Claim = {
  name: 'main-models',
  paper: 'UMP, with ResNet20 and the ViT',
  isReconstructed: true,
  statement: 'Gradient tracking gains accuracy under strong label skew',
  sweeps: {
    full: tasks.flatMap(({ model, partition, base, maxSeeds, rates }) =>
      rows.map((row) => ({
        base: {
          ...sharedSettings,
          ...base,
          evaluateEvery: countStepsPerEpoch(row.family),
          ...row.base,
        },
        axes: { model, partition, ...row.axes },
        tune: { learningRate: [0.5, 1, 2].map((factor) => factor * rates[row.family]) },
        /** The runs that choose the learning rate have this fraction of the full length. */
        trialLength: 0.125,
        maxSeeds,
      })),
    ),
  },
  comparisons: [
    expectAhead('GT-DSUM is ahead of D-SUM', selectGtDsumRow(1), { algorithm: 'd-sum' }),
    expectAhead(
      'GT-DSUM is ahead of its control without tracking',
      selectGtDsumRow(1),
      selectGtDsumRow(0),
    ),
    expectAhead(
      'GT-Muon is ahead of Muon with gossip alone',
      { algorithm: 'gt-muon' },
      { algorithm: 'd-psgd' },
    ),
  ],
}
