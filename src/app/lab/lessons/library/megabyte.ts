/*
 * A lesson that compares algorithms by accuracy per byte sent.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import { slowNetworkSettings } from '../../../../engine/index.ts'
import type { LessonInput } from '../schema.ts'

export const communicationCostLesson: LessonInput = {
  id: 'what-a-megabyte-buys',
  title: 'What a megabyte buys',
  summary:
    'Several ways to train on the same shards, compared by how much they send rather than how long they take.',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 1 },
    topology: 'ring',
    workers: 4,
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 200,
    evaluateEvery: 20,
    evaluateAveraged: 'always',
    learningRate: 0.02,
    augment: false,
    alpha: 1,
    backend: 'simd',
  },
  controls: [
    'algorithm',
    'learningRate',
    'schedule',
    'compressUpdates',
    'compressor',
    'valueBits',
    'aggregation',
    'compressDownlink',
    'float16',
    'seed',
  ],
  steps: [
    {
      title: 'The full price',
      text: [
        'The workers form a ring and have moderately different shards (α = 1). With D-SUM, each sends its whole model, 31 kB, to two neighbors after every step.',
      ],
      panels: ['price'],
      watch: 'the chart of accuracy against MB. How many megabytes did it take to reach 50 %?',
      seen: 'The averaged model reaches more than 95 % for 12 MB per worker. The first 50 % took 2 to 3 MB.',
      axis: 'megabytes',
    },
    {
      title: 'Send less often, or shorter numbers',
      text: [
        'Ten local steps between rounds take a tenth of the bytes. 16-bit numbers instead of 32-bit ones take half the bytes, but are rounded.',
      ],
      panels: ['price', 'averaged'],
      watch:
        'all curves against megabytes. The further left a line is, the less it costs. The chart against steps shows the other side.',
      seen: 'With ten local steps, the averaged model reaches about 95 % for 1.2 MB. At that point, the first run was at 20 to 40 %. 16-bit values are as good as 32-bit ones at half the price, 6 MB.',
      axis: 'megabytes',
      trials: [
        { label: 'Ten local steps', config: { algorithm: { id: 'd-sum', localSteps: 10 } } },
        { label: '16-bit values', config: { float16: true } },
      ],
    },
    {
      title: 'Send only what matters most',
      text: [
        'GMC sends the largest 1 % of the entries to everyone and keeps the rest for later. CHOCO-SGD stays on the ring, and sends neighbors a compressed version of what has changed in the model.',
      ],
      panels: ['price'],
      watch: 'where each curve is at 0.2 MB.',
      seen: 'GMC reaches about 95 % for 0.27 MB per worker, about a fiftieth of the full price. CHOCO-SGD has no momentum and mixes cautiously (γ = 0.1). For 0.18 MB, its averaged model reaches 70 to 80 %, and its workers 50 to 60 %.',
      axis: 'megabytes',
      trials: [
        { label: 'GMC, top 1 %', config: { algorithm: { id: 'gmc' } } },
        { label: 'CHOCO-SGD, top 1 %', config: { algorithm: { id: 'choco-sgd' } } },
      ],
    },
    {
      title: 'The recipe for slow networks',
      text: [
        'The leaderboard’s best entry combines two savings. Sparsification keeps the largest 10 % of a gradient, and quantization keeps only their signs. A server averages these messages, and compresses its answer in the same way.',
        'Its algorithm, D-Muon, takes larger and better steps than momentum SGD, so each round buys more. On CIFAR-10, choose “Few bytes” as the recipe to see it beside the leaderboard’s entries.',
      ],
      panels: ['price'],
      watch: 'where this curve ends, compared with GMC and with the first run.',
      seen: 'D-Muon reaches about 99 % for 0.33 MB per worker, less than a thirtieth of the full price.',
      axis: 'megabytes',
      config: { ...slowNetworkSettings, schedule: 'triangle' },
    },
  ],
  conclusion:
    'Most of the bytes buy little. Local steps keep most of the accuracy for a small part of the full price, and GMC for less still. Sparse signs with D-Muon are more accurate for little more. 16-bit values halve the bytes and cost no accuracy. Which saving is best depends on the data: compare again with a smaller α.',
}
