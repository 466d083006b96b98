/*
 * A lesson on partial participation in FedAvg, and on server momentum.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const participationLesson: LessonInput = {
  id: 'only-some-phones-are-awake',
  title: 'Only some phones are awake',
  summary:
    'Phones learn while they are charged and idle, so each round has other ones. What does that cost, and what helps?',
  audience: 'everyone',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'fedavg', localSteps: 5 },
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
    alpha: 0.3,
    backend: 'simd',
  },
  controls: ['participation', 'algorithm', 'alpha', 'seed'],
  steps: [
    {
      title: 'Everybody takes part',
      text: [
        'Eight phones hold different pictures. In federated learning (FedAvg), each round works like this: every phone gets the common model, trains it for five steps on its own pictures, and sends it back. The mean of what comes back is the next common model.',
      ],
      panels: ['averaged'],
      watch: 'the test accuracy, which is the same for all phones after each round.',
      seen: 'After 30 rounds, the common model reaches 73 to 80 %. Each phone has sent it 30 times.',
      axis: 'steps',
    },
    {
      title: 'Some are asleep',
      text: [
        'Most phones are in somebody’s hand, or have no power. Now only a share of them takes part in each round, chosen at random. The others rest, and later get the newest model.',
        'Each round is cheaper. But the common model now follows those who happened to be there, and forgets what the others know.',
      ],
      panels: ['averaged', 'shards'],
      watch:
        'how restless the curve becomes, and which shapes the model can name after each round.',
      seen: 'With half of the phones, the model reaches about 65 % instead of 73 to 80 %. With a single phone in each round, it jumps between what one phone after the other knows, and ends between 30 and 40 %.',
      trials: [
        { label: 'Half of the phones in each round', config: { participation: 0.5 } },
        { label: 'A single phone in each round', config: { participation: 0.125 } },
      ],
    },
    {
      title: 'Remember the way',
      text: [
        'FedAvgM gives the server a momentum: it goes on in the direction of the last rounds, instead of following only those who are here now. Phones notice nothing of it, and send as much as before.',
      ],
      panels: ['averaged'],
      watch: 'the new curve beside the one with half of the phones.',
      seen: 'With half of the phones, the model reaches 70 to 86 %: as much as FedAvg with all of them.',
      trials: [
        {
          label: 'Half of the phones, with momentum',
          config: { participation: 0.5, algorithm: { id: 'fedavgm', localSteps: 5 } },
        },
      ],
    },
  ],
  conclusion:
    'Few phones in a round make it cheap, but the model then swings between what they know: half of them cost some accuracy, and one alone much of what was learned. A momentum on the server makes up for the half that is asleep, without sending more.',
}
