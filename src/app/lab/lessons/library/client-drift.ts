/*
 * A lesson on local steps and client drift, with an edition for CIFAR-10.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { createCifarEdition } from './on-cifar.ts'

/** Without momentum (beta 0), D-SUM is local SGD that averages after every `localSteps` steps. */
const configureDSum = (localSteps: number) => ({ algorithm: { id: 'd-sum', beta: 0, localSteps } })

export const clientDriftLesson: LessonInput = {
  id: 'local-steps-and-client-drift',
  title: 'Local steps and client drift',
  summary:
    'Communicating less often saves bytes. What it costs depends on how the pictures are divided.',
  audience: 'students',
  config: {
    model: 'cnn-tiny',
    ...configureDSum(1),
    topology: 'complete',
    workers: 4,
    trainImages: 4000,
    testImages: 300,
    batchSize: 16,
    steps: 144,
    evaluateEvery: 24,
    evaluateAveraged: 'always',
    learningRate: 0.1,
    augment: false,
    alpha: 0.1,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'evaluateEvery', 'seed'],
  steps: [
    {
      title: 'Average after every step',
      text: [
        'The workers have very different shards (α = 0.1), and each is linked to all the others. All models are averaged after every gradient step, which is the same as one worker with a batch as large as all of theirs together.',
      ],
      panels: ['averaged', 'bytes'],
      watch: 'how many megabytes each worker sends.',
      seen: 'About 90 % after 144 steps, for 13 MB sent by each worker. The learning rate is high, so chance matters a lot: with five seeds we got 88 to 96 %.',
      axis: 'steps',
    },
    {
      title: 'Work alone for longer',
      text: [
        'Now each worker takes K steps on its own before the models are averaged, which takes 1/K of the bytes. During these steps, its own pictures pull it in their direction. This is client drift: the mean of the four results is not where the workers would have gone together.',
      ],
      panels: ['averaged', 'price'],
      watch:
        'accuracy against steps. Then accuracy against MB: per byte, the result looks different.',
      seen: 'After 144 steps, 53 to 65 % with K = 8 and 44 to 61 % with K = 24, instead of 90 %. But these runs only sent 1.7 and 0.6 MB instead of 13. After 2.2 MB, the run that averages at every step was still below 30 %.',
      trials: [
        { label: 'K = 8 local steps', config: configureDSum(8) },
        { label: 'K = 24 local steps', config: configureDSum(24) },
      ],
    },
    {
      title: 'Look inside a round',
      text: [
        'This is the same run with K = 24, but evaluated every 8 steps instead of only after averaging. Between two averages, each worker forgets what it cannot see in its own shard.',
      ],
      panels: ['accuracy', 'consensus'],
      watch:
        'the zigzag: while workers are alone, the thin lines fall and the consensus distance grows. Every 24 steps they come together again.',
      seen: 'During the last round the workers fall from between 42 and 53 % to about 30 %, and then averaging lifts them to between 44 and 61 %. The mean of their models, which no worker has in between, stays much better than they are. The consensus distance grows within each round. The gaps in its line are where it is zero, which a logarithmic axis cannot show.',
      axis: 'steps',
      trials: [
        { label: 'Evaluate within the rounds', config: { ...configureDSum(24), evaluateEvery: 8 } },
      ],
    },
    {
      title: 'Is it the steps, or the data?',
      text: [
        'The same K = 24, but with nearly even shards. All workers now pull in nearly the same direction, so working alone does less harm.',
      ],
      panels: ['averaged'],
      watch: 'the averaged model, compared with the lettered line of the previous run.',
      seen: '75 to 86 % instead of 44 to 61 %, for the same 0.6 MB. Averaging after every step is still better, at 90 %, because even with similar data, random mini-batches make workers drift a little.',
      trials: [
        {
          label: 'Divide the pictures evenly, K = 24',
          config: { ...configureDSum(24), alpha: 100 },
        },
      ],
    },
    {
      title: 'Which way does each worker go?',
      text: [
        'Drift can be measured as the angle between the directions that two workers take: 0° is the same way, 90° is unrelated, and more is opposed.',
        'Both runs are evaluated every 12 steps: in the middle of each round, and right after averaging.',
      ],
      panels: ['angles', 'pull'],
      watch:
        'the bold arrows, and the angle between them: the blue line in the chart. Compare very different shards with nearly even ones.',
      seen: 'With very different shards, the angle is 86 to 89° on average: what a worker does alone is almost unrelated to what the others do. With nearly even shards, it is 74 to 80°. It stays that large because every mini-batch is random.',
      axis: 'steps',
      trials: [
        { label: 'Very different shards', config: { ...configureDSum(24), evaluateEvery: 12 } },
        {
          label: 'Nearly even shards',
          config: { ...configureDSum(24), evaluateEvery: 12, alpha: 100 },
        },
      ],
    },
  ],
  conclusion:
    'Working alone for longer saves bytes and costs accuracy. With nearly even shards, the same 24 steps between two averages cost much less. So the more the workers’ data differs, the more often they have to exchange.',
}

export const clientDriftOnCifar = createCifarEdition(clientDriftLesson, {
  config: { steps: 288, evaluateEvery: 48 },
  steps: [
    {
      seen: '43 to 45 % of CIFAR-10’s photos after 288 steps, with five different seeds, for 27 MB sent by each worker.',
    },
    {
      seen: '35 to 37 % with K = 8 and 29 to 36 % with K = 24, instead of 44 %. But these runs only sent 3.3 and 1.1 MB instead of 27. After 4.4 MB, the run that averages at every step had only reached 26 to 36 %.',
    },
    {
      seen: 'During the last round the workers fall from about 30 % to about 22 %, and then averaging lifts them to between 29 and 36 %. The mean of their models, which no worker has in between, stays about 10 points better than they are. The consensus distance grows within each round. The gaps in its line are where it is zero, which a logarithmic axis cannot show.',
    },
    {
      seen: '38 to 41 % instead of 29 to 36 %, for the same 1.1 MB. Averaging after every step is still better, at 44 %, because even with similar data, random mini-batches make workers drift a little.',
    },
    {
      seen: 'With very different shards, the angle is 89 to 92° on average: what a worker does alone is unrelated to what the others do. With nearly even shards, it is only a little smaller, at 84 to 87°, because every mini-batch is random.',
    },
  ],
  conclusion:
    'Working alone for longer saves bytes and costs accuracy. With nearly even shards, the same 24 steps between two averages cost less. So the more the workers’ data differs, the more often they have to exchange.',
})
