/*
 * A lesson on training a linear probe on a pretrained backbone instead of a model from scratch.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

/** `startFrom: 'backbone'` selects the pretrained DINOv2 backbone. */
const linearProbeSettings = { startFrom: 'backbone', model: 'logistic' }

export const pretrainingLesson: LessonInput = {
  id: 'a-good-start',
  title: 'A good start',
  summary:
    'Eight workers with a few real photos each. How much does it help if a network has seen other photos before?',
  audience: 'everyone',
  config: {
    dataset: 'cifar10',
    model: 'cnn-tiny',
    algorithm: { id: 'd-sum', localSteps: 1 },
    topology: 'ring',
    workers: 8,
    trainImages: 400,
    testImages: 200,
    batchSize: 16,
    steps: 150,
    evaluateEvery: 10,
    evaluateAveraged: 'always',
    learningRate: 0.02,
    alpha: 0.1,
    backend: 'simd',
  },
  controls: ['trainImages', 'startFrom', 'model', 'algorithm', 'alpha', 'seed'],
  steps: [
    {
      title: 'From scratch',
      text: [
        'Eight workers on a ring have 50 photos of CIFAR-10 each, most of them of two or three classes. They train a tiny network from random weights, and average with their neighbors after every step.',
        'Perhaps they just have too few photos? The second run has all 50,000.',
      ],
      panels: ['averaged'],
      watch: 'the averaged model. Guessing gets 10 % right.',
      seen: 'With 400 photos and with 50,000, the averaged model reaches 25 to 35 %, and the workers about 20 %. Each worker has sent 9.2 MB. So many photos would need far more steps.',
      axis: 'megabytes',
      trials: [
        { label: '400 photos' },
        { label: '50,000 photos', config: { trainImages: 50_000 } },
      ],
    },
    {
      title: 'With a good start',
      text: [
        'DINOv2 is a network that Meta AI has trained on millions of photos, without any labels, and published under the Apache License 2.0. Each worker lets it turn its photos into 384 numbers each. The workers train only one layer on these numbers.',
        'Looking at the photos takes about a minute, once. The network itself is never trained here, and never sent between workers.',
      ],
      panels: ['averaged', 'price'],
      watch: 'the first evaluation, after ten steps. How many megabytes has it taken?',
      seen: 'After ten steps and 0.3 MB per worker, the averaged model is above 70 %. With the same 400 photos, it and every worker end at about 85 %, for 4.6 MB.',
      axis: 'megabytes',
      config: linearProbeSettings,
    },
    {
      title: 'How little talk is enough?',
      text: [
        'With 15 local steps, the workers talk only ten times. In the second run they never do. The averaged model then shows what a single average at the end would give.',
      ],
      panels: ['accuracy', 'price'],
      watch: 'the workers’ local models (thin lines), and their average (thick blue line).',
      seen: 'Ten rounds give an averaged model of about 80 % for 0.3 MB. Workers that never talk stay at about 30 %, because each knows only its own classes. Yet the average of their models reaches 65 %.',
      axis: 'steps',
      config: linearProbeSettings,
      trials: [
        { label: 'Ten rounds', config: { algorithm: { id: 'd-sum', localSteps: 15 } } },
        { label: 'Never talk', config: { algorithm: { id: 'local' } } },
      ],
    },
  ],
  conclusion:
    'Where the workers start mattered more than how many photos they had. A good start is not free, though. Each device downloads the network once, which is 22 MB, and somebody else has paid for training it.',
}
