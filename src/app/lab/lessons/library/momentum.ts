/*
 * A lesson on heavy ball and Nesterov momentum, with an edition for CIFAR-10.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { createCifarEdition } from './on-cifar.ts'

/** `beta` is the momentum. `s` chooses its kind: 0 is heavy ball, and 1 is Nesterov. */
const configureDSum = (beta: number, s: number) => ({
  algorithm: { id: 'd-sum', beta, s, localSteps: 1 },
})

export const momentumLesson: LessonInput = {
  id: 'momentum-heavy-ball-nesterov-and-between',
  title: 'Momentum: heavy ball, Nesterov and between',
  summary: 'A single number, s, takes you from heavy ball through Nesterov to no momentum at all.',
  audience: 'researchers',
  config: {
    model: 'cnn-tiny',
    ...configureDSum(0, 0),
    topology: 'complete',
    workers: 2,
    trainImages: 4000,
    testImages: 500,
    batchSize: 16,
    steps: 100,
    evaluateEvery: 10,
    learningRate: 0.02,
    augment: false,
    alpha: 100,
    backend: 'simd',
  },
  controls: ['algorithm', 'learningRate', 'seed'],
  steps: [
    {
      title: 'Plain SGD with small steps',
      text: [
        'The workers have nearly even shards, and average their models after every step. With β = 0 there is no momentum: x ← x − η g, with a small η of 0.02.',
      ],
      panels: ['loss', 'averaged'],
      watch: 'the loss. How long does it stay near 2.3, the value for guessing?',
      seen: 'The loss is still 2.2 to 2.3 after the first third of the run. At the end, the model gets 39 to 55 % of the test pictures right, with five different seeds.',
      axis: 'steps',
    },
    {
      title: 'Add momentum',
      text: [
        'Heavy ball momentum remembers earlier gradients: m ← β m + g, x ← x − η m. With β = 0.9, a gradient keeps acting for about ten steps, so steps in a steady direction grow up to ten times as large.',
      ],
      panels: ['averaged', 'pull'],
      watch:
        'the accuracy, compared with the lettered line of plain SGD. Under “Where they pull”, a bold arrow no longer lies on its dashed one: it remembers earlier gradients.',
      seen: '76 to 89 % instead of 39 to 55 %, for the same number of steps and bytes.',
      trials: [{ label: 'Add momentum: β = 0.9', config: configureDSum(0.9, 0) }],
      links: [
        { label: 'Momentum on skewed shards (new tab)', page: 'quadratic.html?show=momentum' },
      ],
    },
    {
      title: 'Look ahead: Nesterov',
      text: [
        'D-SUM covers a whole family of methods: x ← x − η [ s g + (1 − s (1 − β)) m ]. With s = 0, this is heavy ball. With s = 1, it is Nesterov momentum, which gives the newest gradient a little more weight.',
      ],
      panels: ['averaged', 'loss'],
      watch: 'both curves. Is one steadier than the other?',
      seen: 'Nesterov ends at 89 to 96 %, heavy ball at 76 to 89 %. It was ahead with all five seeds that we tried.',
      trials: [{ label: 'Nesterov: s = 1', config: configureDSum(0.9, 1) }],
    },
    {
      title: 'Everything in between',
      text: [
        'With s = 5, half of each step comes from the newest gradient. With s = 1 / (1 − β) = 10, m has no effect: this is plain SGD again, but with a step size of 10 η = 0.2.',
      ],
      panels: ['averaged'],
      watch:
        'how much of the gain came from memory, and how much from larger steps. Compare s = 10 with the first run.',
      seen: 's = 10 ends at 40 to 75 %, always behind heavy ball, and sometimes no better than small steps. So larger steps alone do not help. Memory smooths out the noise of mini-batches, and that makes larger steps possible. s = 5 is in between and depends on chance: it ended at 92 % with one seed and at 67 % with another.',
      trials: [
        { label: 'Halfway: s = 5', config: configureDSum(0.9, 5) },
        { label: 'No memory, large steps: s = 10', config: configureDSum(0.9, 10) },
      ],
    },
  ],
  conclusion:
    'Memory is worth more than large steps. With the same number of steps and bytes, heavy ball is far ahead of plain SGD, and Nesterov further still. Steps ten times as large, but without memory, stay behind heavy ball.',
}

export const momentumOnCifar = createCifarEdition(momentumLesson, {
  config: { steps: 300, evaluateEvery: 30, learningRate: 0.01 },
  steps: [
    {
      text: [
        'The workers have nearly even shards of CIFAR-10, and average their models after every step. With β = 0 there is no momentum: x ← x − η g, with a small η that falls from 0.01 to zero.',
      ],
      seen: 'After a third of the run, the loss is still 2.1 to 2.2. At the end, the model gets 30 to 33 % of the test pictures right, with five different seeds.',
    },
    { seen: '41 to 44 % instead of 30 to 33 %, for the same number of steps and bytes.' },
    {
      seen: 'Nesterov ends at 42 to 47 %. It was 1 to 3 points ahead of heavy ball with four seeds, and level with the fifth.',
    },
    {
      text: [
        'With s = 5, half of each step comes from the newest gradient. With s = 1 / (1 − β) = 10, m has no effect: this is plain SGD again, but with a step size of 10 η, at first 0.1.',
      ],
      seen: 'Both end at 40 to 44 %, close to heavy ball. So here, most of the gain came from larger steps.',
    },
  ],
  conclusion:
    'Momentum is far ahead of plain SGD at the same rate, and Nesterov a little further. But plain SGD with ten times the rate did almost as well. So when you compare two methods, tune the learning rate of each.',
})
