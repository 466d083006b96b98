/*
 * The introductory lesson: gossip on IID data, under label skew, and with quasi-global momentum. It
 * has an edition for CIFAR-10.
 * `controls` lists the settings that the student can change. In each step, `watch` says what to
 * look at, and `seen` reports the result that we measured. `alpha` is the Dirichlet parameter of
 * the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { createCifarEdition } from './on-cifar.ts'

/**
 * The learning rates and seeds come from the sweeps lesson-label-skew-16.yaml and
 * lesson-label-skew-cifar10.yaml in docs/results/sweeps.
 */
export const labelSkewLesson: LessonInput = {
  id: 'label-skew-and-its-cure-2',
  title: 'Label skew and its cure',
  summary:
    'The whole story in three runs: pictures divided evenly, then unevenly, then unevenly with a better way to learn.',
  audience: 'everyone',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 1 },
    topology: 'ring',
    workers: 16,
    trainImages: 4000,
    testImages: 500,
    ownModelTests: 100,
    batchSize: 8,
    steps: 150,
    evaluateEvery: 25,
    evaluateAveraged: 'always',
    learningRate: 0.02,
    seed: 43,
    schedule: 'linear',
    augment: false,
    alpha: 100,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'learningRate', 'seed'],
  steps: [
    {
      title: 'Everyone has everything',
      text: [
        'The workers sit in a ring. Each learns from its own pictures, and after every step averages its model with those of its two neighbors. This is called gossip.',
        'First, every worker has about as many pictures of each of the ten classes. Such data is called IID.',
      ],
      panels: ['averaged', 'swarm'],
      watch: 'the thick blue line: how many new pictures the average of all models names right.',
      seen: '94 to 97 % in five tries with different seeds. This lesson has the seed whose result lies in the middle, and each run has the learning rate that suits it best.',
      axis: 'steps',
    },
    {
      title: 'Everyone has different pictures',
      text: [
        'The same pictures are dealt again, so that each worker has mostly two or three classes. This is called label skew, a kind of non-IID data. Each worker now pulls the model toward its own classes. Guess first: what will that cost?',
      ],
      panels: ['averaged', 'swarm', 'pull'],
      watch:
        'the thick blue line against line A of the first run. In the swarm, each worker has only a few tall bars. Under “Where they pull”, its dashed arrow shows where these classes pull it.',
      seen: '89 to 96 %, which is 1 to 7 points less than before, and 4 with this seed. The worst worker’s local model is further behind, at 79 to 87 %.',
      axis: 'steps',
      config: { alpha: 0.1, learningRate: 0.04 },
    },
    {
      title: 'The cure',
      text: [
        'The pictures stay uneven, and nobody sends more. But each worker now remembers which way its neighbors moved it, and keeps going that way. This is called quasi-global momentum. With a little gradient tracking, which corrects the pull of its own pictures, it is the algorithm QG-GUTm.',
      ],
      panels: ['averaged', 'swarm'],
      watch:
        'all three runs in one chart: even (A), uneven (B) and cured (thick, blue). In the swarm, choose a class that a worker names without having a picture of it.',
      seen: '96 to 98 %: at least as good as with even pictures, for the same 9 MB per worker. The worst worker has 92 to 98 %.',
      axis: 'steps',
      config: { alpha: 0.1, algorithm: { id: 'qg-gutm' }, learningRate: 0.02 },
    },
  ],
  conclusion:
    'Uneven pictures cost gossip a few points. Workers that remember how their neighbors moved them win that back, without sharing a picture or sending more.',
}

export const labelSkewOnCifar = createCifarEdition(labelSkewLesson, {
  config: {
    workers: 8,
    batchSize: 16,
    learningRate: 0.04,
    seed: 44,
    trainImages: 20_000,
    testImages: 1000,
    ownModelTests: 500,
    steps: 500,
    evaluateEvery: 100,
  },
  steps: [
    {
      seen: '54 to 55 % in five tries with different seeds. These are real photos (CIFAR-10) and a tiny network; guessing gets 10 %. This lesson has the seed whose result lies in the middle, and each run has the learning rate that suits it best.',
    },
    {
      seen: '42 to 48 %, which is 7 to 13 points less than before. The workers’ local models are further behind, at 39 to 45 %.',
      config: { alpha: 0.1, learningRate: 0.01 },
    },
    {
      seen: '53 to 55 %: 7 to 13 points better than the run before, and at most 3 behind the first, for the same 31 MB per worker. The workers’ local models gain 7 to 12 points.',
    },
  ],
  conclusion:
    'Uneven photos cost gossip much accuracy. Workers that remember how their neighbors moved them win most of that back, without sharing a photo or sending more.',
})
