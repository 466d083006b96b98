/*
 * A lesson on top-k sparsification and error feedback, comparing GMC with DGC.
 * `controls` lists the settings that the student can change. In each step, `trials` are the runs to
 * try, `watch` says what to look at, and `seen` reports the result that we measured. `alpha` is the
 * Dirichlet parameter of the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'

/** Sends 1 % of the entries. */
const compressor = { id: 'top-k', ratio: 0.01 }

const dgc = { algorithm: { id: 'dgc', masking: false }, compressor }

/**
 * The learning rates and the seed come from the sweep docs/results/sweeps/lesson-compression.yaml.
 */
export const compressionLesson: LessonInput = {
  id: 'compression-and-error-feedback-2',
  title: 'Compression and error feedback',
  summary:
    'Send one number in 100 and keep the rest for later. Where the momentum is kept decides how large the steps can be.',
  audience: 'researchers',
  config: {
    model: 'cnn-tiny',
    algorithm: { id: 'dmsgd' },
    workers: 4,
    trainImages: 4000,
    testImages: 500,
    batchSize: 8,
    steps: 300,
    evaluateEvery: 30,
    learningRate: 0.03,
    seed: 43,
    augment: false,
    alpha: 0.1,
    backend: 'simd',
  },
  controls: ['alpha', 'algorithm', 'compressor', 'learningRate', 'seed'],
  steps: [
    {
      title: 'Send everything',
      text: [
        'The workers have very different shards (α = 0.1). At every step, each one sends its whole gradient of 7,706 numbers, and all take the same step with the mean. This is distributed momentum SGD (DMSGD).',
      ],
      panels: ['averaged', 'bytes'],
      watch: 'the accuracy, and the megabytes per worker.',
      seen: '98 to 100 % in five tries with different seeds, with 28 MB sent by each worker: 31 kB to each of three others at every step.',
      axis: 'steps',
    },
    {
      title: 'Now compress by a factor of 100',
      text: [
        'Top-k sends only the largest entries: here 1 %, or 77 numbers and their positions. The rest is not thrown away. It stays in a residual e, which is added to the next gradient. This is error feedback.',
        'GMC compresses e + g + β q, where q is the last step that all workers took together. So its momentum is global: it belongs to the shared model.',
      ],
      panels: ['averaged', 'price'],
      watch:
        'the accuracy, compared with the lettered line of DMSGD: first against steps, then against MB.',
      seen: '96 to 99 %, for only 0.4 MB per worker. On an axis that goes up to 28 MB, the line sits at the very left edge.',
      trials: [
        {
          label: 'Compress by a factor of 100 with GMC',
          config: { algorithm: { id: 'gmc' }, compressor, learningRate: 0.06 },
        },
      ],
    },
    {
      title: 'Whose momentum?',
      text: [
        'In deep gradient compression (DGC), each worker has its own momentum, uᵢ ← β uᵢ + gᵢ. It adds these up over time and sends the largest entries of the sum. With different shards, each momentum points in its own direction.',
        'With momentum factor masking, a worker resets the momentum of the entries that it has just sent.',
      ],
      panels: ['averaged'],
      watch:
        'both runs with local momentum, compared with GMC. They have the same data and bytes, and each has the learning rate that was best for it on held-out images.',
      seen: 'DGC reaches 88 to 96 %, and with masking 84 to 93 %. With all five seeds, GMC is ahead of DGC, by 1 to 8 points. This lesson has the seed in the middle.',
      trials: [
        { label: 'Local momentum: DGC', config: { ...dgc, learningRate: 0.0075 } },
        {
          label: 'DGC with masking',
          config: { algorithm: { id: 'dgc', masking: true }, compressor, learningRate: 0.015 },
        },
      ],
    },
    {
      title: 'Why does DGC need small steps?',
      text: [
        'The best learning rate of DGC is an eighth of that of GMC. A typical entry waits for many steps before it is sent. Meanwhile, local momentum builds up to ten times the sum of its gradients. Then all of it arrives at once, although the other workers may have moved on.',
        'Give DGC the learning rate of GMC, and then also similar shards, so that all momenta point in roughly the same direction.',
      ],
      panels: ['averaged'],
      watch: 'DGC, compared with its own earlier line and with GMC.',
      seen: 'With this lesson’s seed, DGC falls from 93 to 30 %, and nearly even shards bring it back to 86 %. So it is the combination of large steps and different shards that local momentum cannot bear.',
      trials: [
        { label: 'DGC with the learning rate of GMC', config: { ...dgc, learningRate: 0.06 } },
        {
          label: 'The same with nearly even shards',
          config: { ...dgc, learningRate: 0.06, alpha: 100 },
        },
      ],
    },
    {
      title: 'In two dimensions',
      text: [
        'The GMC paper has an experiment that is small enough to draw: two workers, two parameters, and one entry sent per step. You can follow every step of DMSGD, GMC and DGC.',
        'Send one entry (k = 1) and see where each method ends. Then try k = 2, which is no compression.',
      ],
      links: [{ label: 'Open “Compression in 2D” (new tab)', page: 'quadratic.html?preset=plane' }],
      trials: [
        {
          label: 'Back here: compress by a factor of 400',
          config: {
            algorithm: { id: 'gmc' },
            compressor: { id: 'top-k', ratio: 0.0025 },
            learningRate: 0.06,
          },
        },
      ],
      panels: ['averaged', 'price'],
      watch: 'how far the model gets with less than half of the bytes.',
      seen: 'In two dimensions with k = 1, GMC settles 0.05 from the optimum, DGC 0.47, and DGC with masking 0.22. Back here, GMC with 19 entries per step reaches 70 to 90 %, for 0.15 MB per worker.',
    },
  ],
  conclusion:
    'One number in 100 is enough, if the rest is kept for later: GMC comes close to sending everything. It matters whose momentum is compressed. With very different shards, the workers’ own momenta (DGC) need much smaller steps, and still end behind.',
}
