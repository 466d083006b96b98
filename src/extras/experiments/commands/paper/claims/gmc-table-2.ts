/*
 * The setting of Table 2 in the GMC paper, eight workers at alpha 0.1, trained in the lab's own way:
 * by gossip, and in a tenth of the paper's epochs. The held-out trials behind these settings are in
 * docs/results/sweeps/eight-workers.yaml and docs/results/standardized-weights.csv.
 */

import type { Claim } from '../claim.ts'

/**
 * The paper's best entries. `gigabytes` is a worker's upload plus download: the published RCC times
 * 2 × 4 bytes × the parameters of our model × 78,125 steps.
 */
export const publishedEntries = [
  { title: 'CIFAR-10, ResNet20', row: { dataset: 'cifar10' }, percent: 86.51, gigabytes: 1.09 },
  { title: 'CIFAR-100, ResNet20', row: { dataset: 'cifar100' }, percent: 58.59, gigabytes: 1.1 },
  { title: 'CIFAR-10, ViT', row: { recipe: 'cifar10-vit' }, percent: 73.34, gigabytes: 6.1 },
  { title: 'CIFAR-100, ViT', row: { recipe: 'cifar100-vit' }, percent: 57.77, gigabytes: 6.1 },
]

/** Further runs, each beside the published entry with that title. */
export const comparisonRuns = [
  { entry: 'CIFAR-10, ResNet20', name: 'gossip with GroupNorm', row: { model: 'resnet20-gn' } },
  { entry: 'CIFAR-10, ResNet20', name: 'gossip on IID shards', row: { partition: 'iid' } },
  { entry: 'CIFAR-10, ResNet20', name: 'server', row: { recipe: 'cifar10-resnet20' } },
  { entry: 'CIFAR-100, ResNet20', name: 'server', row: { recipe: 'cifar100-resnet20' } },
]

const everyRun = {
  backend: 'int16',
  workers: 8,
  compressor: 'low-rank',
  'algorithm.beta': 0.8,
  testImages: 10_000,
  evaluateEvery: 0,
  ownModelTests: 50,
}

const resnetRun = {
  ...everyRun,
  epochs: 20,
  // This gives the 1,440 steps of the best trial, which had fewer training images.
  batchSize: 86,
  learningRate: 0.016,
  freezeBatchNorm: 0.5,
  weightStandardization: 'none',
}

/** CIFAR-100 gains nothing from these settings. */
const centeredRun = {
  ...resnetRun,
  recipe: 'cifar10-resnet20',
  backend: 'auto',
  'algorithm.beta': 0.9,
  learningRate: 0.025,
  freezeBatchNorm: 0.8,
  weightStandardization: 'center',
}

export const gmcTable2: Claim = {
  name: 'gmc-table-2',
  paper: 'GMC, Table 2, by gossip',
  statement:
    'Eight workers at Dirichlet 0.1 train for at most 20 epochs, with GT-Muon and three neighbors',
  sweeps: {
    night: [
      { base: centeredRun, axes: { dataset: 'cifar10' } },
      { base: centeredRun, axes: { partition: 'iid' }, maxSeeds: 1 },
      { base: { ...resnetRun, recipe: 'cifar10-resnet20' }, axes: { dataset: 'cifar100' } },
      {
        base: { ...everyRun, epochs: 7, batchSize: 64, learningRate: 0.009 },
        axes: { recipe: 'cifar10-vit' },
        maxSeeds: 1,
      },
      {
        // The ViT overfits with the recipe's weight decay and crop padding.
        base: {
          ...everyRun,
          epochs: 16,
          batchSize: 64,
          learningRate: 0.009,
          weightDecay: 0.1,
          cropPadding: 4,
        },
        axes: { recipe: 'cifar100-vit' },
        maxSeeds: 1,
      },
      {
        // docs/results/sweeps/eight-workers-server.yaml has the trials of its codec.
        base: {
          ...resnetRun,
          algorithm: 'd-muon',
          aggregation: 'server',
          compressor: 'identity',
          valueBits: 2,
          compressDownlink: true,
        },
        axes: { recipe: ['cifar10-resnet20', 'cifar100-resnet20'] },
        maxSeeds: 1,
      },
      {
        // The published normalization needs standardized weights to keep up.
        base: {
          ...centeredRun,
          weightStandardization: 'full',
          schedule: 'linear',
          learningRate: 0.016,
          weightDecay: 0.03,
          freezeBatchNorm: 0,
          calibrationImages: 0,
          calibrateEvaluations: false,
        },
        axes: { model: 'resnet20-gn' },
      },
    ],
  },
  // Seed 1 has an unusually mild skew on CIFAR-10, so it does not come first.
  seeds: { night: [2, 1, 3] },
  comparisons: [],
  benchmark: {
    rows: [
      ...publishedEntries.map(({ title, row, percent, gigabytes }) => ({
        title,
        row,
        accuracy: `${percent} % with ${gigabytes.toFixed(2)} GB`,
      })),
      ...comparisonRuns.map(({ entry, name, row }) => ({
        title: `${entry}, ${name}`,
        row,
        accuracy: '-',
      })),
    ],
    differences:
      'The paper trains for 200 epochs through a parameter server, and its ResNet20 has GroupNorm. Ours has BatchNorm unless a row says otherwise, a whitening layer and label smoothing, so this compares whole recipes, and not algorithms. The published traffic is a worker’s upload plus download, which by gossip is twice the upload. The server is one of the workers, so there it is 8/7 of the upload per worker.',
  },
}
