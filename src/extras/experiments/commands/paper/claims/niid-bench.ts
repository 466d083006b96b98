/*
 * NIID-Bench (Li et al. 2022) on CIFAR-10: ten clients under five partitions, with four federated
 * algorithms.
 */

import type { Claim, Sweep } from '../claim.ts'

const baseSettings: Sweep['base'] = {
  dataset: 'cifar10',
  model: 'cnn-niid',
  trainImages: 50_000,
  testImages: 10_000,
  alpha: 0.5,
  clients: 10,
  clientsPerRound: 10,
  localEpochs: 10,
  rounds: 50,
  batchSize: 64,
  weightDecay: 0.00001,
  evaluateEvery: 10,
  evaluateBetweenRounds: false,
}

const withMomentum: Sweep['base'] = { ...baseSettings, learningRate: 0.01 }
const momentumOptimizer = { optimizer: { id: 'momentum', beta1: 0.9 } }
/**
 * SCAFFOLD and FedNova have no momentum here, so they need ten times the learning rate for steps of
 * the same length.
 */
const withoutMomentum: Sweep['base'] = { ...baseSettings, learningRate: 0.1 }

const partitionAxes: Sweep['axes'][] = [
  { partition: ['dirichlet-uneven', 'iid'] },
  { partition: 'classes', classesPerWorker: [3, 2, 1] },
]

/**
 * Accuracies in per cent: FedAvg's in Table 3 of the paper (Li et al. 2022), and Flower's
 * repetition (baselines/niid_bench in adap/flower).
 */
const publishedAccuracies: [
  title: string,
  row: Record<string, string | number>,
  paper: number,
  flower: Record<string, number>,
][] = [
  [
    'IID',
    { partition: 'iid' },
    70.4,
    { fedavg: 71.7, scaffold: 70.7, fedprox: 70.6, fednova: 71.1 },
  ],
  [
    'Dirichlet 0.5',
    { partition: 'dirichlet-uneven' },
    68.2,
    { fedavg: 63.4, scaffold: 68, fedprox: 65.6, fednova: 65 },
  ],
  [
    '3 classes each',
    { classesPerWorker: 3 },
    58.3,
    { fedavg: 58.1, scaffold: 60, fedprox: 60, fednova: 57.7 },
  ],
  [
    '2 classes each',
    { classesPerWorker: 2 },
    49.8,
    { fedavg: 49.9, scaffold: 48.9, fedprox: 50, fednova: 46.4 },
  ],
  [
    '1 class each',
    { classesPerWorker: 1 },
    10,
    { fedavg: 10, scaffold: 10, fedprox: 11.6, fednova: 10 },
  ],
]
const algorithmTitles = {
  fedavg: 'FedAvg',
  fedprox: 'FedProx',
  scaffold: 'SCAFFOLD',
  fednova: 'FedNova',
}

export const niidBench: Claim = {
  name: 'niid-bench',
  paper: 'NIID-Bench, CIFAR-10',
  statement: 'Ten clients with different classes, a small network, and four algorithms',
  sweeps: {
    full: [
      ...partitionAxes.map((axes) => ({
        base: withMomentum,
        axes: { ...axes, algorithm: 'fedavg', ...momentumOptimizer },
      })),
      ...partitionAxes.map((axes) => ({
        base: withMomentum,
        axes: { ...axes, algorithm: { id: 'fedprox', proximalMu: 0.01 }, ...momentumOptimizer },
      })),
      ...partitionAxes.map((axes) => ({
        base: withoutMomentum,
        axes: { ...axes, algorithm: ['scaffold', 'fednova'] },
      })),
    ],
  },
  comparisons: [],
  benchmark: {
    rows: Object.entries(algorithmTitles).flatMap(([algorithm, title]) =>
      publishedAccuracies.map(([partitionTitle, row, paper, flower]) => ({
        title: `${title}, ${partitionTitle}`,
        row: { ...row, algorithm },
        accuracy: `${algorithm === 'fedavg' ? `${paper} %, ` : ''}Flower ${flower[algorithm]} %`,
      })),
    ),
    differences:
      'Flower has repeated the paper’s table. Both leave the colors of images as they are, and the lab normalizes them. Where images are shifted, NIID-Bench continues them with their reflection, and the lab with black. SCAFFOLD and FedNova have no momentum here, but ten times the learning rate, for steps of the same length.',
  },
}
