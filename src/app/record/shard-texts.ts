import { type DataChoice, type Modality, modalityOf } from '../../engine/index.ts'
import { formatCount } from '../base/format.ts'

export const shardTexts = {
  title: 'Who has which images',
  namedTitle: 'Who can name what',
  help: 'Each column is a worker, with some of the images that it learns from: the more images in a cell, the more it has of that class. Once the workers have been tested, the numbers say how many of 100 new images each one names right. The smaller the Dirichlet α, the more uneven the shards.',
  choice: 'What the table shows',
  choices: { has: 'Has', names: 'Can name' },
  perWorker: (least: number, most: number) =>
    least === most
      ? `${formatCount(least)} images each`
      : `${formatCount(least)} to ${formatCount(most)} images each`,
  wholeOwners: 'whole owners',
  clients: {
    title: 'What the clients have',
    unit: (clients: string, perRound: string) => `${clients} clients, ${perRound} in each round`,
    help: 'The images are divided among many clients. In each round, a few of them learn from theirs, and the workers play them. The bars say how many clients have as many images, and of as many classes.',
    pictures: 'Images of a client',
    classes: 'Classes of a client',
  },
  nextRun: (data: string | undefined) => (data ? `next run: ${data}` : 'next run'),
  namedUnit: (at: string) => `% of new images named right, after ${at}`,
  label: 'Images by class and worker',
  namedLabel: 'Test accuracy by class and worker',
  alpha: (alpha: string) => `α = ${alpha}`,
  skewed: 'non-IID',
  even: 'IID',
  slider: 'Dirichlet α of the next run: left is strong label skew, right is nearly IID',
  cell: (name: string, count: number, worker: string) =>
    `${name}: ${formatCount(count)} images at ${worker}`,
  namedCell: (percent: string, whose: string) => `${percent} named right by ${whose}`,
  averaged: 'the averaged model of all workers',
  averagedShort: 'all',
  own: {
    title: (name: string) => `Your part: ${name}`,
    help: 'The images that your worker learns from, how many of 100 new images of each class it names right, and how many the averaged model of all workers does.',
    has: 'you have',
    names: 'you name',
    together: 'all together',
  },
  empty: 'When a run starts, you can see here who has which images.',
  emptyOver: 'This run ended before the images were handed out.',
} as const

/** The same for runs that learn from text. */
export const passageTexts = {
  title: 'Who has which texts',
  help: 'Each worker learns only from the texts of its own authors, which are cut into passages of 256 characters. You see a few words of the author of whom it has most. The smaller the Dirichlet α, the more uneven the shards.',
  perWorker: (least: number, most: number) =>
    least === most
      ? `${formatCount(least)} passages each`
      : `${formatCount(least)} to ${formatCount(most)} passages each`,
  wholeOwners: 'whole authors',
  label: 'Authors by worker',
  cell: (name: string, count: number) => `${name}: ${formatCount(count)} passages`,
  more: (count: string) => `and ${count} more`,
  empty: 'When a run starts, you can see here who has which texts.',
  emptyOver: 'This run ended before the texts were handed out.',
} as const

const rowTexts = {
  title: 'Who has which rows',
  help: 'Each column is a worker. A cell says how many rows it has of that class, or with a target near that number. Once the workers of a classification have been tested, the numbers are the recall: how many of 100 new rows of a class each one gets right.',
  perWorker: (least: number, most: number) =>
    `${formatCount(least)}${least === most ? '' : ` to ${formatCount(most)}`} rows each`,
  namedUnit: (at: string) => `% of new rows named right, after ${at}`,
  label: 'Rows by class and worker',
  empty: 'When a run starts, you can see here who has which rows.',
  emptyOver: 'This run ended before the rows were handed out.',
}

const ofModality = {
  images: {},
  embeddings: {},
  text: passageTexts,
  tabular: rowTexts,
} satisfies Record<Modality['id'], object>

export const shardTextsOf = (choice: DataChoice) => ({
  ...shardTexts,
  ...ofModality[modalityOf(choice).id],
})
