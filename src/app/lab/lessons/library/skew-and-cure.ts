import type { LessonInput } from '../schema.ts'
import { onCifar } from './on-cifar.ts'

export const skewAndCure: LessonInput = {
  id: 'label-skew-and-its-cure',
  title: 'Label skew and its cure',
  summary:
    'The whole story in three runs: pictures divided evenly, then unevenly, then unevenly with a better way to learn.',
  audience: 'everyone',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 1 },
    topology: 'ring',
    workers: 8,
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 150,
    evaluateEvery: 25,
    evaluateAveraged: 'always',
    learningRate: 0.02,
    schedule: 'linear',
    augment: false,
    alpha: 100,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'seed'],
  steps: [
    {
      title: 'Everyone has everything',
      text: [
        'The workers sit in a ring. Each learns from its own pictures, and after every step averages its model with those of its two neighbors. This is called gossip.',
        'First, every worker has about as many pictures of each of the ten classes. Such data is called IID.',
      ],
      watch: 'the thick blue line: how many new pictures the average of all models names right.',
      seen: '94 to 97 % in five tries with different seeds. All workers know about the same.',
      charts: ['averaged', 'price'],
      axis: 'steps',
    },
    {
      title: 'Everyone has different pictures',
      text: [
        'The same pictures are dealt again, so that each worker has mostly two or three classes. This is called label skew, a kind of non-IID data. Each worker now pulls the model toward its own classes. Guess first: what will that cost?',
      ],
      watch:
        'the thick blue line against line A of the first run. In the swarm, each worker has only a few tall bars. Its dashed arrow shows where these classes pull it.',
      seen: '85 to 92 %, which is 4 to 9 points less than before. The workers’ local models are further behind, at 77 to 91 %.',
      charts: ['averaged', 'price'],
      axis: 'steps',
      config: { alpha: 0.1 },
    },
    {
      title: 'The cure',
      text: [
        'The pictures stay uneven, and nobody sends more. But each worker now remembers which way its neighbors moved it, and keeps going that way. This is called quasi-global momentum. With a little gradient tracking, which corrects the pull of its own pictures, it is the algorithm QG-GUTm.',
      ],
      watch:
        'all three runs in one chart: even (A), uneven (B) and cured (thick, blue). In the swarm, choose a class that a worker names without having a picture of it.',
      seen: '94 to 99 %: as good as with even pictures, for the same 9 MB per worker. Even the worst worker is within a point of that.',
      charts: ['averaged', 'price'],
      axis: 'steps',
      config: { alpha: 0.1, algorithm: { id: 'qg-gutm' } },
    },
  ],
  conclusion:
    'Uneven pictures cost gossip 4 to 9 points. Workers that remember how their neighbors moved them win that back, without sharing a picture or sending more.',
}

export const skewAndCureOnCifar = onCifar(skewAndCure, {
  config: {
    trainImages: 20_000,
    testImages: 1000,
    ownModelTests: 500,
    steps: 500,
    evaluateEvery: 100,
  },
  steps: [
    {
      seen: '53 to 55 % in five tries with different seeds. These are real photos (CIFAR-10) and a tiny network; guessing gets 10 %.',
    },
    {
      seen: '40 to 47 %, which is 8 to 14 points less than before. The workers’ local models are further behind, at 34 to 44 %.',
    },
    {
      seen: '49 to 55 %: 6 to 11 points better than the run before, and at most 4 behind the first, for the same 31 MB per worker. The workers’ local models gain 8 to 15 points.',
    },
  ],
  conclusion:
    'Uneven photos cost gossip 8 to 14 points. Workers that remember how their neighbors moved them win most of that back, without sharing a photo or sending more.',
})
