/*
 * A lesson on gradient inversion, secure aggregation and differential privacy.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const privacyLesson: LessonInput = {
  id: 'what-a-gradient-gives-away',
  title: 'What a gradient gives away',
  summary:
    'Pictures stay on their device, but what leaves it can still reveal them, unless it is protected.',
  audience: 'everyone',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'dmsgd' },
    workers: 8,
    trainImages: 10_000,
    testImages: 300,
    steps: 75,
    evaluateEvery: 15,
    learningRate: 0.06,
    schedule: 'cosine',
    augment: false,
    alpha: 1,
    backend: 'simd',
    repeatableOnPublicData: true,
  },
  controls: ['privacy', 'learningRate', 'batchSize', 'seed'],
  steps: [
    {
      title: 'A picture from its gradient',
      text: [
        'The workers train one model. None of them shows its pictures. After every step, each sends only its gradient: the direction in which its pictures pull the model.',
        'That reveals more than you might think. Open the page below and reconstruct a picture that has never left its device. Then choose a protection there and try again.',
      ],
      links: [{ label: 'Reconstruct a picture (new tab)', page: 'reconstruction.html' }],
      trials: [{ label: 'Back here: train unprotected' }],
      panels: ['averaged'],
      watch:
        'on that page, how soon you recognize the picture. Here, the accuracy: we will compare all other runs with it.',
      seen: 'The shape and its colors appear after half of the steps. Here, the model reaches nearly 100 %.',
    },
    {
      title: 'Masks',
      text: [
        'This is called secure aggregation. Each pair of workers agrees on secret random numbers. One adds them to its gradient, the other subtracts them. Each gradient then looks like noise, but in the sum of all of them, the random numbers cancel out.',
        'The sum is all that anyone needs for training.',
      ],
      trials: [{ label: 'Train behind masks', config: { privacy: { id: 'secure-aggregation' } } }],
      panels: ['averaged', 'bytes'],
      watch: 'the accuracy, compared with the previous run, and the bytes sent.',
      seen: 'The same accuracy, within a point or two, because the sums are the same, within rounding. Each worker also sends less than half as much: since nobody needs to see all the parts, each worker adds up an eighth of the numbers for everyone.',
    },
    {
      title: 'Noise',
      text: [
        'The sum is still computed from pictures. With few workers, or by comparing two sums, an attacker could learn something about one of them.',
        'So each picture’s gradient is limited to a certain length, and noise of about that length is added. This is called differential privacy. The ε next to the run’s progress says how much has been revealed about any single picture. Lower is better.',
      ],
      trials: [
        { label: 'Masks and noise', config: { privacy: { id: 'secure-aggregation-and-dp' } } },
        { label: 'Noise alone', config: { privacy: { id: 'dp' } } },
        {
          label: 'Masks, and four times the noise',
          config: { privacy: { id: 'secure-aggregation-and-dp', noiseMultiplier: 4 } },
        },
      ],
      panels: ['averaged', 'numbers'],
      watch: 'the accuracy, and ε.',
      seen: 'With masks and noise, 83 to 87 % at an ε of 6.6, because behind masks the eight workers share the noise. Without masks, each has to add all of it, and the model only reaches 35 to 45 %. Four times the noise lowers ε to 1.4, but then the model learns next to nothing. Larger batches would help: the noise stays the same while the sum grows.',
    },
  ],
  conclusion:
    'A gradient can give away a picture, even if the picture itself is never sent. Masks hide every gradient in a sum, and cost no accuracy. Noise also limits what the sum gives away, and that costs accuracy. With a small ε, the model learns next to nothing.',
}
