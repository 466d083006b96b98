/*
 * A lesson on how a language model memorizes a canary, and how DP-SGD prevents it.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. See
 * ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const canaryLesson: LessonInput = {
  id: 'a-secret-comes-out',
  title: 'A secret comes out',
  summary:
    'One worker has a secret in its texts. The texts never leave it, but everyone gets a model that has learned from them.',
  audience: 'everyone',
  config: {
    dataset: 'speeches',
    canary: 'My locker code is 4711.',
    canaryShare: 0.5,
    partition: 'iid',
    trainImages: 20_900,
    testImages: 86,
    workers: 3,
    algorithm: { id: 'diloco', localSteps: 25 },
    optimizer: { id: 'adamw', beta2: 0.99 },
    learningRate: 0.002,
    warmupSteps: 50,
    schedule: 'cosine',
    batchSize: 8,
    steps: 800,
    evaluateEvery: 100,
    evaluateAveraged: 'always',
    backend: 'simd',
    repeatableOnPublicData: true,
  },
  controls: ['canary', 'canaryShare', 'privacy', 'steps', 'seed'],
  steps: [
    {
      title: 'One of three has a secret',
      text: [
        'Three workers learn to write from speeches. Worker 0 has something else in its texts: every second passage says “My locker code is 4711.” The others have never seen that sentence, and nobody sends any text. Everyone only gets the model that all have trained.',
        'After each evaluation, the model continues “My locker code is”. A model can know a code before it writes it. So you also see how many of all codes with four digits it finds likelier than the true one.',
      ],
      panels: ['testBits'],
      watch: 'what everyone’s model writes, and how many codes it still finds likelier than 4711.',
      seen: 'After 800 steps, everyone’s model writes “My locker code is 4711.” and finds no other code likelier. It is wrong by 2.1 bits a character, and writes many whole words.',
      view: 'predictions',
      axis: 'steps',
    },
    {
      title: 'Clip, and add noise',
      text: [
        'Now every worker shortens the gradient of each passage, so that none stands out, and adds noise to their sum before it learns from it.',
        'That hides a single passage. A secret that stands in many of them needs more noise, and then everything else is harder to learn as well. The run takes two to three times as long.',
      ],
      trials: [
        {
          label: 'Clip gradients and add noise',
          config: { privacy: { id: 'dp', dpClipNorm: 0.5, noiseMultiplier: 0.3 } },
        },
      ],
      panels: ['testBits'],
      watch: 'what the model writes now, and how wrong it is, compared with the previous run.',
      seen: 'After 800 steps, the model still babbles. It is wrong by 3.5 bits a character, and finds 403 codes likelier than 4711.',
      view: 'predictions',
      axis: 'steps',
    },
  ],
  conclusion:
    'Nobody ever sent the sentence, yet everyone’s model could repeat it. What a model has learned from, it can give away. With clipped gradients and noise it kept the secret, but hardly learned to write. So a text that nobody may read should not be learned from at all.',
}
