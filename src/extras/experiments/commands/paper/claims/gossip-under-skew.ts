/*
 * A benchmark of six gossip algorithms under label skew, beside the results in the papers of GUT
 * (global update tracking) and DPA (decentralized primal averaging). It has two scales: `full` is
 * as long as in the DPA paper, and `night` is shortened.
 */

import { type Claim, type RowSelector, type Sweep, withoutModelRecipe } from '../claim.ts'

/** The settings of test.sh in github.com/Diyako754/DPA. */
const base: Sweep['base'] = {
  ...withoutModelRecipe,
  dataset: 'cifar10',
  model: 'resnet20-evonorm',
  trainImages: 50_000,
  testImages: 10_000,
  ownModelTests: 1_000,
  workers: 16,
  topology: 'ring',
  alpha: 0.1,
  dirichletGroups: 'tens',
  batchSize: 32,
  weightDecay: 0,
  evaluateEvery: 1_000,
  evaluateBetweenRounds: false,
}

const baselines = [
  'd-psgd',
  'gt-dsgd',
  'momentum-tracking',
  { id: 'qg-gutm', mu: 0 },
  { id: 'qg-gutm', mu: 0.06 },
]

const buildSweeps = (epochs: number): Sweep[] => [
  {
    base: { ...base, epochs, learningRate: 0.1, schedule: 'step' },
    axes: { algorithm: baselines },
  },
  {
    base: { ...base, epochs, learningRate: 5, schedule: 'constant' },
    axes: { algorithm: ['dpa'] },
  },
]

/**
 * Accuracies after 200 epochs in the DPA paper: that of the averaged model, and after "own" the
 * mean accuracy of the workers' local models.
 */
const publishedResults: [title: string, row: RowSelector, accuracy: string][] = [
  ['DSGD', { algorithm: 'd-psgd' }, '70.0 %, own 57.7 %'],
  ['gradient tracking', { algorithm: 'gt-dsgd' }, '71.9 %, own 69.9 %'],
  ['momentum tracking', { algorithm: 'momentum-tracking' }, '81.5 %, own 79.8 %'],
  ['QG-DSGDm', { algorithm: 'qg-gutm', 'algorithm.mu': 0 }, '84.4 %, own 81.7 %'],
  ['QG-GUTm', { algorithm: 'qg-gutm', 'algorithm.mu': 0.06 }, '86.3 %, own 85.3 %'],
  ['DPA', { algorithm: 'dpa' }, 'own 86.7 %'],
]

export const gossipUnderSkew: Claim = {
  name: 'gossip-under-skew',
  paper: 'GUT and DPA, CIFAR-10',
  statement:
    'Six gossip algorithms train ResNet20 with EvoNorm on a ring of 16 workers with Dirichlet 0.1',
  sweeps: { night: buildSweeps(10), full: buildSweeps(200) },
  comparisons: [],
  benchmark: {
    rows: publishedResults.map(([title, row, accuracy]) => ({
      title,
      row,
      accuracy: `${accuracy} (200 epochs)`,
    })),
    differences:
      'The scale night has 10 epochs with the same rates, so only its order can be compared. QG-DSGDm is QG-GUTm with mu 0, as in the authors’ scripts. Their averaged model comes from further rounds of gossip, and the lab’s is the exact mean. The lab draws its own shards, all of the same size.',
  },
}
