/*
 * An assignment on FedAvg: a lesson with questions, whose results students hand in.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, and `watch` says what to look at. `alpha` is the Dirichlet parameter of the label skew. See
 * ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

const configureFedAvg = (localSteps: number) => ({ algorithm: { id: 'fedavg', localSteps } })

export const federatedAssignment: LessonInput = {
  id: 'assignment-what-federated-learning-costs',
  title: 'Assignment: what does federated learning cost?',
  summary:
    'Seven runs, six questions and one file to hand in. The runs take a few minutes together.',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    ...configureFedAvg(5),
    aggregation: 'server',
    workers: 8,
    trainImages: 3000,
    testImages: 500,
    batchSize: 16,
    steps: 150,
    evaluateEvery: 25,
    evaluateAveraged: 'always',
    learningRate: 0.05,
    augment: false,
    alpha: 0.1,
    backend: 'simd',
    // Of the seeds 1, 7 and 42, this one gives typical results.
    seed: 1,
  },
  controls: ['algorithm', 'alpha', 'participation', 'workers', 'batchSize', 'seed'],
  steps: [
    {
      title: 'With and without a center',
      text: [
        'Eight hospitals want to train one model, but none may give its pictures away. With FedAvg, each trains the common model for a few steps on its own pictures and sends it to a server, which takes the mean.',
        'In the “Assignment” view beside this text, run all seven rows. You can read on meanwhile.',
        'The first row is what they give up: one computer that has all 3,000 pictures. In the second, each hospital has about as many pictures of each kind as the others.',
      ],
      watch: 'the accuracy of both runs, and what each of them sends.',
      view: 'assignment',
      trials: [
        {
          label: 'Central training',
          config: { algorithm: { id: 'centralized' }, workers: 1, batchSize: 128 },
        },
        { label: 'FedAvg, even shards', config: { alpha: 100 } },
      ],
      questions: [
        'How much accuracy do the hospitals lose against central training if their shards are nearly even? What do they gain?',
      ],
    },
    {
      title: 'Who has what',
      text: [
        'Now each hospital mostly sees few of the ten shapes. A Dirichlet distribution with α = 0.1 deals the pictures like this.',
      ],
      watch: 'the curves of both FedAvg runs.',
      view: 'assignment',
      trials: [{ label: 'FedAvg, uneven shards' }],
      questions: [
        'Compare α = 100 with α = 0.1. How do the curves differ, and why does it matter who has what?',
      ],
    },
    {
      title: 'Local steps',
      text: [
        'Hospitals can send their models after each step, or work alone for longer. 25 steps are about one epoch: one pass over the pictures of a hospital.',
      ],
      watch: 'the curves over steps, then over megabytes.',
      view: 'assignment',
      trials: [
        { label: '1 local step', config: configureFedAvg(1) },
        { label: '25 local steps', config: configureFedAvg(25) },
      ],
      questions: [
        'Which number of local steps is best after 150 steps: 1, 5 or 25? Which is best for each megabyte sent?',
      ],
    },
    {
      title: 'Some stay away',
      text: [
        'In each round, only two of the eight hospitals take part, chosen at random. The others wait for the next common model.',
      ],
      watch: 'how restless the curve is.',
      view: 'assignment',
      trials: [{ label: '2 of 8 take part', config: { participation: 0.25 } }],
      questions: [
        'What changes when only two of eight hospitals take part in each round? Explain it with the table of who has what.',
      ],
    },
    {
      title: 'Another method',
      text: [
        'FedAvgM gives the server a momentum: the common model continues in the direction of the last rounds, instead of following only the latest one. The hospitals notice nothing of it.',
      ],
      watch: 'what the momentum changes, and what it costs in megabytes.',
      view: 'assignment',
      trials: [
        {
          label: 'Momentum on the server',
          config: { algorithm: { id: 'fedavgm', localSteps: 5 } },
        },
      ],
      questions: [
        'What does the momentum change with uneven shards, and what does it cost?',
        'Which settings would you recommend to the hospitals, and what would you test next? Two or three sentences.',
      ],
    },
  ],
}
