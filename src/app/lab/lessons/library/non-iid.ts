/*
 * A lesson on non-IID data, with an edition for CIFAR-10.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { createCifarEdition } from './on-cifar.ts'

export const nonIidLesson: LessonInput = {
  id: 'what-non-iid-data-does',
  title: 'What non-IID data does',
  summary:
    'The same pictures, divided more and more unevenly. What does each worker know, and what does their mean know?',
  audience: 'everyone',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 4 },
    topology: 'ring',
    workers: 6,
    trainImages: 3000,
    testImages: 500,
    batchSize: 16,
    steps: 96,
    evaluateEvery: 16,
    evaluateAveraged: 'always',
    learningRate: 0.02,
    augment: false,
    alpha: 100,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'topology', 'seed'],
  steps: [
    {
      title: 'Nearly even shards',
      text: [
        'The workers share 3,000 pictures of ten shapes. The Dirichlet parameter α says how evenly: with α = 100, every worker has nearly the same number of pictures of each class.',
        'Each worker trains for four steps on its own, then averages with its two neighbors.',
      ],
      panels: ['accuracy', 'swarm'],
      watch:
        'the bars in the swarm: every worker has some of each class. The thin lines, one for each worker, rise together.',
      seen: 'After 96 steps, the averaged model reaches 89 to 95 % with five different seeds, and the workers about 2 points less.',
      axis: 'steps',
    },
    {
      title: 'Make the data non-IID',
      text: [
        'IID stands for “independent and identically distributed”. With a smaller α, each worker gets many pictures of some classes and hardly any of others. The pictures are the same as before, but divided differently.',
      ],
      panels: ['accuracy', 'swarm', 'pull'],
      watch:
        'the swarm: which classes each worker has, and how well it names one that it lacks. Below it, the arrows point apart. In the chart, see how far the thin lines are from the thick blue line of the averaged model.',
      seen: 'With α = 1, the averaged model still reaches 80 to 92 %, and the workers 74 to 86 % on average. With α = 0.1, the averaged model reaches 55 to 78 %, the workers 46 to 63 % on average, and the worst one less than 50 %. At the end of each run, the averaged model is better than the workers’ local models.',
      trials: [
        { label: 'Make the data non-IID: α = 1', config: { alpha: 1 } },
        { label: 'A few classes each: α = 0.1', config: { alpha: 0.1 } },
      ],
    },
    {
      title: 'Communicate more often',
      text: [
        'A worker that has never seen a triangle cannot recognize one. It can only learn about triangles from others. With one local step instead of four, the workers average four times as often, for four times the bytes.',
      ],
      panels: ['averaged'],
      watch:
        'the averaged model (thick blue line), compared with the lettered line of the previous run.',
      seen: 'On the ring, the averaged model reaches 81 to 84 % instead of 55 to 78 %, for 5.9 MB instead of 1.5 MB per worker. The workers themselves lag behind at 57 to 71 %. When everyone is linked, all of them reach about 95 %, for 15 MB.',
      trials: [
        {
          label: 'Average after every step, α = 0.1',
          config: { alpha: 0.1, algorithm: { id: 'd-sum', localSteps: 1 } },
        },
        {
          label: 'The same, with everyone linked',
          config: { alpha: 0.1, topology: 'complete', algorithm: { id: 'd-sum', localSteps: 1 } },
        },
      ],
    },
  ],
  conclusion:
    'The same pictures teach less when they are divided unevenly. Workers that average after every step instead of every fourth make up for much of that, and with everyone linked, even α = 0.1 costs little. So uneven data costs accuracy, or bytes.',
}

export const nonIidOnCifar = createCifarEdition(nonIidLesson, {
  config: { steps: 208, evaluateEvery: 52 },
  steps: [
    {
      text: [
        'The workers share 12,000 photos of ten kinds of animals and vehicles, from CIFAR-10. The Dirichlet parameter α says how evenly: with α = 100, every worker has nearly the same number of pictures of each class.',
        'Each worker trains for four steps on its own, then averages with its two neighbors.',
      ],
      seen: 'After 208 steps, the averaged model and every worker reach 40 to 46 % with five different seeds. Photos are hard for so small a network; guessing gets 10 %.',
    },
    {
      seen: 'With α = 1, the averaged model still reaches 40 to 43 %. With α = 0.1, it falls to between 32 and 39 %, and the workers to between 32 and 36 % on average.',
    },
    {
      text: [
        'A worker that has never seen a horse cannot recognize one. It can only learn about horses from others. With one local step instead of four, the workers average four times as often, for four times the bytes.',
      ],
      seen: 'On the ring, four times the bytes hardly help: 31 to 39 %, for 13 MB instead of 3.2 MB per worker. When everyone is linked, all reach 45 to 47 %, for 32 MB.',
    },
  ],
  conclusion:
    'The same photos teach less when they are divided unevenly. Averaging more often with two neighbors did not mend that. Linking everyone did, for ten times the bytes. The next lesson shows a cure that needs no more links.',
})
