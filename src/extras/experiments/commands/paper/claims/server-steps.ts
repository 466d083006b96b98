/*
 * The claim of "Adaptive Federated Optimization" (Reddi et al. 2021) that optimizers on the server
 * beat FedAvg. A comparison expects the accuracy of the `plus` row minus that of the `minus` row to
 * be at least `minPoints`.
 */

import type { Claim, Sweep } from '../claim.ts'

/**
 * The paper's clients and batches, but 200 rounds instead of 4,000, and a small network instead of
 * ResNet18.
 */
const base: Sweep['base'] = {
  dataset: 'cifar10',
  model: 'cnn-niid',
  trainImages: 50_000,
  testImages: 2_000,
  partition: 'dirichlet',
  alpha: 0.1,
  clients: 500,
  clientsPerRound: 10,
  localEpochs: 1,
  rounds: 200,
  batchSize: 20,
  evaluateEvery: 0,
  evaluateBetweenRounds: false,
}

const PUBLISHED_FEDAVG_ACCURACY = 72.8

const comparePublishedWithFedAvg = (accuracy: number) => ({
  plus: [accuracy],
  minus: [PUBLISHED_FEDAVG_ACCURACY],
  place: 'Reddi et al. 2021, CIFAR-10',
})
const expectAheadOfFedAvg = (algorithm: string, title: string, publishedAccuracy: number) => ({
  statement: `${title} is ahead of FedAvg`,
  plus: [{ algorithm }],
  minus: [{ algorithm: 'fedavg' }],
  minPoints: 0,
  published: comparePublishedWithFedAvg(publishedAccuracy),
})

export const serverSteps: Claim = {
  name: 'server-steps',
  paper: 'Adaptive federated optimization, 500 clients',
  statement: 'FedAvgM, FedAdam and FedYogi beat FedAvg on non-IID data',
  /**
   * `night` is the scale of these sweeps. Each value of `axes` is a row, and `tune` lists the
   * values among which each row's best is chosen.
   */
  sweeps: {
    night: [
      {
        base,
        axes: {
          algorithm: [
            'fedavg',
            { id: 'fedadam', serverLr: 0.01 },
            { id: 'fedyogi', serverLr: 0.01 },
          ],
        },
        tune: { learningRate: [0.02, 0.05, 0.1] },
        hasFixedGrid: true,
      },
      // With FedAvgM's momentum of 0.9, the server's steps add up to ten times `serverLr`.
      {
        base,
        axes: { algorithm: 'fedavgm' },
        tune: { learningRate: [0.05, 0.1], 'algorithm.serverLr': [0.1, 0.3] },
        hasFixedGrid: true,
      },
    ],
  },
  comparisons: [
    expectAheadOfFedAvg('fedavgm', 'FedAvgM', 77.4),
    expectAheadOfFedAvg('fedadam', 'FedAdam', 77.4),
    expectAheadOfFedAvg('fedyogi', 'FedYogi', 78),
  ],
}
