/*
 * The texts of the card that shows each worker's shard of the training data. `shardTexts` speaks of
 * images; runs on text or tables override some of its entries.
 */

import { type DataChoice, getModality, type Modality } from '../../engine/index.ts'
import { formatCount } from '../base/format.ts'

export const shardTexts = {
  title: 'Who has which images',
  accuracyTitle: 'Per-class accuracy',
  help: 'Each column is a worker, with some of the images that it learns from: the more images in a cell, the more it has of that class. Once the workers have been tested, the numbers are the test accuracy of each local model on that class. The smaller the Dirichlet α, the more uneven the shards.',
  countsWithheld: 'In a protected run, the number of examples of each class stays in its tab.',
  choice: 'What the table shows',
  choices: { counts: 'Counts', accuracies: 'Accuracy' },
  perWorker: (minCount: number, maxCount: number) =>
    minCount === maxCount
      ? `${formatCount(minCount)} images each`
      : `${formatCount(minCount)} to ${formatCount(maxCount)} images each`,
  /** for a partition that keeps all examples of each data owner on one worker */
  wholeOwners: 'whole owners',
  /** for cross-device runs, in which the workers simulate many clients */
  clients: {
    title: 'What the clients have',
    unit: (clients: string, perRound: string) => `${clients} clients, ${perRound} in each round`,
    help: 'The images are divided among many clients. In each round, a few of them learn from theirs, and the workers play them. The bars say how many clients have as many images, and of as many classes.',
    pictures: 'Images of a client',
    classes: 'Classes of a client',
  },
  nextRun: (dataDescription: string | undefined) =>
    dataDescription ? `next run: ${dataDescription}` : 'next run',
  accuracyUnit: (stepText: string) => `% of test images, after ${stepText}`,
  label: 'Images by class and worker',
  accuracyLabel: 'Test accuracy by class and worker',
  alpha: (alpha: string) => `α = ${alpha}`,
  skewed: 'non-IID',
  even: 'IID',
  slider: 'Dirichlet α of the next run: left is nearly IID, right is strong label skew',
  cell: (name: string, count: number, worker: string) =>
    `${name}: ${formatCount(count)} images at ${worker}`,
  accuracyCell: (percent: string, modelName: string) => `Test accuracy of ${modelName}: ${percent}`,
  averaged: 'the averaged model of all workers',
  averagedShort: 'all',
  own: {
    title: (name: string) => `Your part: ${name}`,
    help: 'The images that your worker learns from, and the test accuracy on each class: that of your local model, and that of the averaged model of all workers.',
    shard: 'Your shard',
    size: (name: string, examples: string) => `${name} · ${examples} examples`,
    accuracy: 'test accuracy of your model',
    untested: 'Your model has not been tested yet.',
    counts: 'your images',
    local: 'your model',
    averaged: 'averaged model',
  },
  empty: 'When a run starts, you can see here who has which images.',
  emptyAfterEnd: 'This run ended before the images were handed out.',
} as const

/** The overrides for runs on text. */
export const passageTexts = {
  title: 'Who has which texts',
  help: 'Each worker learns only from the texts of its own authors, which are cut into passages of 256 characters. You see a few words of the author of whom it has most. The smaller the Dirichlet α, the more uneven the shards.',
  perWorker: (minCount: number, maxCount: number) =>
    minCount === maxCount
      ? `${formatCount(minCount)} passages each`
      : `${formatCount(minCount)} to ${formatCount(maxCount)} passages each`,
  wholeOwners: 'whole authors',
  label: 'Authors by worker',
  cell: (name: string, count: number) => `${name}: ${formatCount(count)} passages`,
  more: (count: string) => `and ${count} more`,
  empty: 'When a run starts, you can see here who has which texts.',
  emptyAfterEnd: 'This run ended before the texts were handed out.',
} as const

const tabularTexts = {
  title: 'Who has which rows',
  help: 'Each column is a worker. A cell says how many rows it has of that class, or with a target near that number. Once the workers of a classification have been tested, the numbers are the recall: the share of a class’s test rows that each local model predicts correctly.',
  perWorker: (minCount: number, maxCount: number) =>
    `${formatCount(minCount)}${minCount === maxCount ? '' : ` to ${formatCount(maxCount)}`} rows each`,
  accuracyUnit: (stepText: string) => `% of test rows, after ${stepText}`,
  label: 'Rows by class and worker',
  empty: 'When a run starts, you can see here who has which rows.',
  emptyAfterEnd: 'This run ended before the rows were handed out.',
}

const overridesByModality = {
  images: {},
  embeddings: {},
  text: passageTexts,
  tabular: tabularTexts,
} satisfies Record<Modality['id'], object>

export const getShardTexts = (dataChoice: DataChoice) => ({
  ...shardTexts,
  ...overridesByModality[getModality(dataChoice).id],
})
