/*
 * A lesson on cross-device federated learning with client sampling.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

const labelSkew = { alpha: 0.05 }
const fedAvg = { id: 'fedavg' }

export const crossDeviceLesson: LessonInput = {
  id: 'a-thousand-phones-ten-awake',
  title: 'A thousand phones, ten awake',
  summary:
    'Real federated learning has thousands of phones, and each of them learns only now and then. Who is heard, and who is served?',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    algorithm: fedAvg,
    clients: 1000,
    clientsPerRound: 10,
    localEpochs: 2,
    rounds: 60,
    workers: 4,
    trainImages: 10000,
    testImages: 500,
    batchSize: 10,
    evaluateEvery: 10,
    evaluateAveraged: 'always',
    learningRate: 0.05,
    augment: false,
    alpha: 1,
    backend: 'simd',
  },
  controls: [
    'clients',
    'clientsPerRound',
    'candidates',
    'localEpochs',
    'algorithm',
    'alpha',
    'seed',
  ],
  steps: [
    {
      title: 'Ten of a thousand',
      text: [
        'A thousand phones have ten pictures each. In every round, ten phones get the common model, go through their pictures twice, and send it back. The mean of what comes back is the next common model.',
        'After 60 rounds, about 450 phones have taken part, most of them once. More than half have never been asked.',
      ],
      panels: ['averaged', 'clients'],
      watch:
        'the test accuracy, and “Accuracy of the clients”: how well the model serves phones, whether they were asked or not.',
      seen: 'With three seeds we got 76, 79 and 82 %. Half of the phones have at most 80 % of their own pictures named right.',
      axis: 'steps',
    },
    {
      title: 'People differ',
      text: [
        'Nobody photographs everything. Now most phones have pictures of only two or three shapes, so what one learns, the next may forget. “What the clients have” shows it.',
      ],
      panels: ['clients', 'shards'],
      watch: 'the gap between the lines of the clients.',
      seen: '49 to 56 % instead of about 80 %. A tenth of the phones have at most one or two of their ten pictures named right.',
      axis: 'steps',
      config: labelSkew,
    },
    {
      title: 'What helps?',
      text: [
        'There are three ways to get more out of 60 rounds. Phones can work longer before they answer. More of them can take part, which costs as many times the bytes. Or the server remembers where it was going: with momentum (FedAvgM), ten phones no longer pull the model all to themselves.',
      ],
      panels: ['averaged', 'numbers'],
      watch: 'which of the three is best for what it costs.',
      seen: 'Ten epochs instead of two: 81 to 85 %. Fifty phones in each round, for five times the bytes: 70 to 80 %. Momentum on the server: 84 to 89 %, without asking anything more of anybody.',
      axis: 'steps',
      config: labelSkew,
      trials: [
        { label: 'Ten epochs on each phone', config: { localEpochs: 10 } },
        { label: 'Fifty phones in each round', config: { clientsPerRound: 50 } },
        { label: 'Momentum on the server', config: { algorithm: { id: 'fedavgm' } } },
      ],
    },
    {
      title: 'Ask those who are served worst?',
      text: [
        'It sounds fair: in each round, 50 phones say how wrong the model is on their pictures, and the ten with the highest loss learn. What do you expect?',
      ],
      panels: ['averaged'],
      watch: 'the test accuracy, compared with ten phones drawn by chance.',
      seen: '27 to 36 % instead of 49 to 56 %. Those who are served worst often have the same shape, the one that the last round forgot. So the model runs after one shape and forgets the next.',
      axis: 'steps',
      config: labelSkew,
      trials: [{ label: 'The ten with the highest loss, of 50', config: { candidates: 50 } }],
    },
  ],
  conclusion:
    'A model can learn from phones that it hardly ever hears: ten of a thousand in each round are enough. It gets hard when people differ, because ten phones never stand for all. More work on each phone, more phones, or a memory on the server make up for that. Listening only to those who are served worst did not.',
}
