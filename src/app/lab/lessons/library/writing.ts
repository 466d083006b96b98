/*
 * A lesson on training a language model with little communication, with DiLoCo and SparseLoCo.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. See
 * ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

export const languageModelLesson: LessonInput = {
  id: 'six-shelves-one-writer',
  title: 'Six shelves, one writer',
  summary:
    'Six workers learn to write, each from the speeches of other presidents. What do they gain from each other, and how often must they talk?',
  audience: 'everyone',
  config: {
    dataset: 'speeches',
    partition: 'owners',
    trainImages: 20_900,
    testImages: 86,
    workers: 6,
    algorithm: { id: 'local' },
    optimizer: { id: 'adamw', beta2: 0.99 },
    learningRate: 0.002,
    warmupSteps: 50,
    batchSize: 4,
    steps: 600,
    evaluateEvery: 200,
    evaluateAveraged: 'always',
    backend: 'simd',
  },
  controls: ['algorithm', 'compressor', 'steps', 'seed'],
  steps: [
    {
      title: 'Each alone',
      text: [
        'Every worker has a shelf with the speeches of seven or eight presidents. It learns to predict the next piece of a word. With that it can write: it draws a piece, adds it to the text, and predicts again.',
        'Here nobody exchanges anything. How wrong a model is can be counted in bits for each character: 4.1 for guessing, and 3.6 for knowing only how frequent each piece is.',
      ],
      panels: ['testBits'],
      watch: 'what the models write after each evaluation, and how the bits fall.',
      seen: 'After 600 steps, every worker is wrong by about 2.7 bits a character, whichever presidents it has. It writes syllables and short words.',
      view: 'predictions',
      axis: 'steps',
    },
    {
      title: 'Talk after every step',
      text: [
        'Now all workers average their models after every single step, so they share one model that learns from all shelves at once.',
        'The model has 388,416 numbers, which are 1.6 MB. Everyone sends it to five others, 200 times.',
      ],
      panels: ['testBits', 'priceInBits'],
      watch:
        'the bits for the test texts, compared with the lettered line of the previous run: first against steps, then against MB.',
      seen: 'After 200 steps, everyone’s model is wrong by 2.7 bits, as each worker alone after 600. But each of them has sent 1,550 MB.',
      trials: [
        {
          label: 'Average after every step',
          config: { algorithm: { id: 'fedavg', localSteps: 1 }, steps: 200 },
        },
      ],
    },
    {
      title: 'Talk rarely',
      text: [
        'Large models can be trained over the internet if each place works alone for many steps. DiLoCo then moves on in the direction of the mean, with a momentum. SparseLoCo moves in the direction of what others send, and sends of each change only whether it goes up or down: one bit instead of 32. What that leaves out is added to the next message.',
      ],
      panels: ['priceInBits'],
      watch:
        'the test texts against MB. Then open Writing, and let the model go on with a sentence of yours.',
      seen: 'After 600 steps, DiLoCo reaches 2.5 bits a character, and SparseLoCo 2.4. Each worker has sent 233 MB with DiLoCo, and 15 MB with SparseLoCo.',
      trials: [
        {
          label: 'Average every 20 steps: DiLoCo',
          config: { algorithm: { id: 'diloco', localSteps: 20 } },
        },
        {
          label: 'Single bits every 10 steps: SparseLoCo',
          config: { algorithm: { id: 'sparse-loco', localSteps: 10 }, compressor: { id: 'sign' } },
        },
      ],
    },
  ],
  conclusion:
    'Together, six workers learned in 200 steps what took each of them 600 alone. For that they need not talk after every step, nor send whole numbers: with SparseLoCo they talked 60 times in 600 steps, sent a small part of the bytes, and still wrote better. More steps make better sentences: leave the lesson and press “Write together”.',
}
