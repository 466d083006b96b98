/*
 * A lesson on gradient tracking, comparing GT-DSUM with D-SUM, with an edition for CIFAR-10.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { createCifarEdition } from './on-cifar.ts'

const configureDSum = (localSteps = 6) => ({ algorithm: { id: 'd-sum', localSteps } })
const gtDsumSettings = { algorithm: { id: 'gt-dsum', localSteps: 6 } }

export const gradientTrackingLesson: LessonInput = {
  id: 'gradient-tracking-2',
  title: 'Gradient tracking',
  summary:
    'GT-DSUM and D-SUM compared: what happens when each worker corrects its gradient with the help of the others?',
  audience: 'researchers',
  config: {
    model: 'cnn-tiny',
    ...configureDSum(),
    topology: 'ring',
    workers: 4,
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 192,
    evaluateEvery: 24,
    evaluateAveraged: 'always',
    learningRate: 0.01,
    augment: false,
    alpha: 0.1,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'learningRate', 'seed'],
  steps: [
    {
      title: 'Drift without a tracker',
      text: [
        'The workers form a ring, have very different shards (α = 0.1), and take local steps between rounds. With D-SUM, each worker’s gradient points toward the optimum of its own shard.',
      ],
      panels: ['pull', 'consensus', 'accuracy'],
      watch:
        '“Where they pull”: the arrows fan out. Also the consensus distance, and how far the thin lines are below the thick blue one.',
      seen: 'With five different seeds, the averaged model ends at 87 to 93 %, and the workers at 79 to 86 % on average. The consensus distance ends at about 0.13.',
      axis: 'steps',
    },
    {
      title: 'Add a gradient tracker',
      diagram: 'tracking',
      text: [
        'GT-DSUM gives each worker a correction cᵢ, and steps along gᵢ + cᵢ. In each round, neighbors average their corrected gradients, and each adds to cᵢ what that has changed. So cᵢ learns how the neighbors’ gradients differ from the worker’s own.',
        'The corrections always add up to zero, so they favor no one: the mean of the models moves as it would without them.',
      ],
      panels: ['consensus', 'accuracy'],
      watch:
        'the consensus distance, compared with the lettered line of D-SUM, and how close the mean of the workers (bold, black or white) gets to the averaged model (thick, blue).',
      seen: 'The workers come within 3 points of the averaged model. Without the tracker, they are 3 to 11 points behind it. The averaged model itself ends at 81 to 93 %, sometimes ahead of D-SUM and sometimes behind. The consensus distance ends lower, at 0.04 to 0.09.',
      trials: [{ label: 'Add the tracker: GT-DSUM', config: gtDsumSettings }],
    },
    {
      title: 'The tracker on screen',
      text: [
        'Each worker has two arrows: the dashed one is its own gradient, and the bold one the direction that it takes. Tracking cannot make the gradients agree, but it turns the directions toward their mean.',
        'Start the same run again, or look at the previous one if it is still on screen.',
      ],
      panels: ['angles', 'pull'],
      watch:
        'the bold arrows, and the angle between them: the blue line in the chart, against the lettered line of D-SUM.',
      seen: 'With the lesson’s seed, the gradients stay about 105° apart, while the directions come within about 45°. Those of D-SUM stay at about 100°.',
      links: [
        { label: 'Try it in the playground (new tab)', page: 'quadratic.html?show=tracking' },
      ],
      trials: [{ label: 'GT-DSUM again', config: gtDsumSettings }],
    },
    {
      title: 'What it costs',
      text: [
        'GT-DSUM sends two vectors where D-SUM sends one: the model and the tracker. For the same bytes, D-SUM can communicate twice as often.',
      ],
      panels: ['price', 'bytes'],
      watch: 'the chart of accuracy against MB. Which method is the better deal here?',
      seen: 'For the same 4 MB per worker, the averaged model reaches 88 to 95 % with D-SUM and K = 3, and 81 to 93 % with GT-DSUM. Neither algorithm always has the better workers. In the long run, full tracking removes the bias of uneven shards; in such a short run, communicating more often helps as much.',
      axis: 'megabytes',
      trials: [{ label: 'D-SUM, twice as often', config: configureDSum(3) }],
    },
    {
      title: 'Tracking in a small dose',
      text: [
        'QGT-DSUM needs no tracker from its neighbors. It measures how gossip has moved its model, adds that movement to its momentum (quasi-global momentum), and a twentieth of it to a correction that slowly decays. With the same K, it sends exactly as much as the previous run.',
      ],
      panels: ['averaged', 'accuracy'],
      watch: 'the averaged model and the mean of the workers, compared with the previous run.',
      seen: '89 to 96 %, the best run of this lesson with every seed, for the same 4 MB. The workers are within a point of the averaged model, and the consensus distance is about a third of that before.',
      axis: 'steps',
      trials: [
        {
          label: 'Damped tracking: QGT-DSUM',
          config: { algorithm: { id: 'qgt-dsum', localSteps: 3 } },
        },
      ],
    },
  ],
  conclusion:
    'Full gradient tracking brings the workers close to the averaged model, for twice the bytes. Quasi-global momentum with a small dose of tracking also improves the averaged model, with the same bytes as D-SUM.',
}

export const gradientTrackingOnCifar = createCifarEdition(gradientTrackingLesson, {
  config: { workers: 8, batchSize: 8, steps: 312, evaluateEvery: 78 },
  steps: [
    {
      seen: 'With five different seeds, the averaged model ends at 32 to 38 % on CIFAR-10, and the workers 2 to 5 points lower. The consensus distance ends at 0.10 to 0.14.',
    },
    {
      seen: 'The models stay closer together: the consensus distance ends at 0.03 to 0.04. But the averaged model is no better, at 27 to 36 %. The last step of this lesson does better.',
    },
    {
      seen: 'With the lesson’s seed, the gradients stay about 97° apart, while the directions come within about 60° for most of the run. Those of D-SUM stay at about 95°.',
    },
    {
      seen: 'For the same 6.4 MB per worker, the averaged model reaches 33 to 40 % with D-SUM and K = 3, and 27 to 36 % with GT-DSUM. D-SUM had the better workers with all five seeds.',
    },
    {
      seen: '35 to 41 % for the same 6.4 MB: 1 to 2 points ahead of D-SUM with each of five seeds. The workers gain 3 to 4 points, and the consensus distance is a quarter of that before.',
    },
  ],
  conclusion:
    'Full gradient tracking keeps the models together, but in a short run it is not worth twice the bytes. Quasi-global momentum with a small dose of tracking sends no extra vector, and for the same bytes, its averaged model ends ahead of GT-DSUM.',
})
