/*
 * Benchmarks with hundreds of clients or more, of which a few take part in each round. Each repeats
 * a published setup, which the comment above it cites. `accuracy` is the published result ("-" if
 * there is none to compare with), and `differences` says how the lab's runs differ from the
 * published ones.
 */

import type { Claim, Sweep } from '../claim.ts'

const sharedSettings: Sweep['base'] = {
  algorithm: 'fedavg',
  localEpochs: 1,
  weightDecay: 0,
  augment: false,
  testImages: 10_000,
  evaluateBetweenRounds: false,
}

/** benchmarks/image_classification/configs/baseline.yaml in apple/pfl-research. */
const pflBase: Sweep['base'] = {
  ...sharedSettings,
  dataset: 'cifar10',
  trainImages: 50_000,
  model: 'cnn-dropout',
  clients: 1_000,
  clientsPerRound: 50,
  batchSize: 10,
  learningRate: 0.1,
  evaluateEvery: 100,
}

export const pflCifar10: Claim = {
  name: 'pfl-cifar10',
  paper: 'pfl-research, CIFAR-10',
  statement: 'A thousand clients with 50 images each, of which 50 learn in each round',
  sweeps: {
    full: [
      { base: { ...pflBase, rounds: 1_500 }, axes: { partition: 'iid' } },
      { base: { ...pflBase, rounds: 3_000, alpha: 0.1 }, axes: { partition: 'dirichlet' } },
      {
        base: { ...pflBase, rounds: 3_000, alpha: 0.1 },
        axes: { partition: 'dirichlet', clientClipNorm: 10 },
      },
    ],
  },
  comparisons: [],
  benchmark: {
    rows: [
      { title: 'IID', row: { partition: 'iid' }, accuracy: '-' },
      {
        title: 'Dirichlet 0.1',
        row: { partition: 'dirichlet', clientClipNorm: undefined },
        accuracy: '-',
      },
      {
        title: 'Dirichlet 0.1, clients clipped at 10',
        row: { partition: 'dirichlet', clientClipNorm: 10 },
        accuracy: '-',
      },
    ],
    differences:
      'pfl-research reads CIFAR’s images with their colors and pixels in the wrong order, so its accuracies are those of scrambled images, and do not stand here. With Dirichlet 0.1, accuracy stays near 70 % from round 1,900 on. In round 2,915, the steps of a single client grow without limit and spoil the common model, also when TensorFlow.js computes them. With gradients clipped at 10 (`clipNorm`), training goes on.',
  },
}

/** experiments/cv_lr_mnist in microsoft/msrflute, and the accuracies in its README.md. */
export const mnistLogistic: Claim = {
  name: 'mnist-logistic',
  paper: 'FLUTE and FedML, MNIST',
  statement: 'Logistic regression with a thousand clients, of which ten learn in each round',
  sweeps: {
    full: [
      {
        base: {
          ...sharedSettings,
          dataset: 'mnist',
          trainImages: 60_000,
          model: 'logistic',
          clients: 1_000,
          clientsPerRound: 10,
          rounds: 100,
          batchSize: 10,
          learningRate: 0.03,
          evaluateEvery: 10,
        },
        axes: { partition: 'classes', classesPerWorker: 2 },
      },
    ],
  },
  comparisons: [],
  benchmark: {
    rows: [
      {
        title: '2 classes each',
        row: { partition: 'classes' },
        accuracy: '80 %',
      },
    ],
    differences:
      'FLUTE and FedML send the outputs through a sigmoid before the softmax, which keeps the model from ever being sure, and their clients have very different numbers of images. With both, the same rounds reach 74 to 80 % in NumPy (three seeds); without the sigmoid, 84 to 88 %.',
  },
}

/** experiments/cv_cnn_femnist in microsoft/msrflute. */
export const femnist: Claim = {
  name: 'femnist',
  paper: 'FLUTE and FedML, FEMNIST',
  statement: 'Characters of 3,400 people, of whom ten learn in each round',
  sweeps: {
    full: [
      {
        base: {
          ...sharedSettings,
          dataset: 'emnist-byclass',
          trainImages: 697_932,
          model: 'cnn-dropout',
          clients: 3_400,
          clientsPerRound: 10,
          rounds: 1_500,
          batchSize: 20,
          learningRate: 0.1,
          evaluateEvery: 100,
        },
        axes: { partition: 'owners' },
      },
    ],
  },
  comparisons: [],
  benchmark: {
    rows: [{ title: 'by writer', row: { partition: 'owners' }, accuracy: '83 %' }],
    differences:
      'The characters are those of EMNIST ByClass, from the file for MATLAB, which says who wrote what. FEMNIST was made from the same pages in another way.',
  },
}

/** McMahan et al. 2017, Table 3. */
export const fedavgCifar10: Claim = {
  name: 'fedavg-cifar10',
  paper: 'FedAvg, CIFAR-10',
  statement: 'A hundred clients, of which ten learn in each round, five times from each image',
  sweeps: {
    full: [
      {
        base: {
          ...sharedSettings,
          dataset: 'cifar10',
          trainImages: 50_000,
          augment: true,
          model: 'cnn-fedavg',
          clients: 100,
          clientsPerRound: 10,
          localEpochs: 5,
          rounds: 280,
          batchSize: 50,
          learningRate: 0.05,
          evaluateEvery: 20,
        },
        axes: { partition: 'iid' },
      },
    ],
  },
  comparisons: [],
  benchmark: {
    rows: [{ title: 'IID, 280 rounds', row: { partition: 'iid' }, accuracy: '80 %' }],
    differences:
      'The paper cuts images to 24 x 24 pixels, changes their contrast, and chose its learning rate among many, which it does not name. It reaches 82 % after 630 rounds and 85 % after 2,000.',
  },
}
