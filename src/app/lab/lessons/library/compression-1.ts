/*
 * The version of the lesson on compression that links from earlier releases open. It uses the
 * default seed, and GMC's learning rate for all algorithms. No menu lists it.
 * In each step, `trials` are the runs to try, `watch` says what to look at, and `seen` reports the
 * result that we measured. `alpha` is the Dirichlet parameter of the label skew. See ../schema.ts
 * for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { compressionLesson, compressor } from './compression.ts'

const stepOverrides: Partial<LessonInput['steps'][number]>[] = [
  {
    seen: 'About 95 % after 300 steps, with 28 MB sent by each worker: 31 kB to each of three others at every step.',
  },
  {
    seen: 'Also more than 90 %, for only 0.4 MB per worker. Learning starts a little later. On an axis that goes up to 28 MB, the line sits at the very left edge.',
  },
  {
    watch:
      'both runs with local momentum, compared with GMC: same data, same learning rate, same number of bytes.',
    seen: 'At this learning rate GMC ends above 95 %. DGC ends anywhere from 10 to 60 %, depending on chance. Without masking, most runs never get beyond guessing.',
    trials: [
      {
        label: 'Local momentum: DGC',
        config: { algorithm: { id: 'dgc', masking: false }, compressor },
      },
      {
        label: 'DGC with masking',
        config: { algorithm: { id: 'dgc', masking: true }, compressor },
      },
    ],
  },
  {
    title: 'Is it the data, or the size of the steps?',
    text: [
      'A typical entry waits for many steps before it is sent. Meanwhile, local momentum builds up to ten times the sum of its gradients. Then all of it arrives at once, although the other workers may have moved on.',
      'So there are two ways to help DGC without masking: similar shards, so that all momenta point in roughly the same direction; or smaller steps, so that late updates do less harm.',
    ],
    watch: 'DGC, compared with its own earlier line and with GMC.',
    seen: 'Both help: 80 to 90 % with nearly even shards, and more than 90 % with small steps. So DGC can learn from very different shards if its steps are small enough. GMC also copes with large steps, and gets there sooner.',
    trials: [
      {
        label: 'DGC, nearly even shards',
        config: { algorithm: { id: 'dgc', masking: false }, compressor, alpha: 100 },
      },
      {
        label: 'DGC, steps a sixth as large',
        config: { algorithm: { id: 'dgc', masking: false }, compressor, learningRate: 0.01 },
      },
    ],
  },
  {},
]

export const legacyCompressionLesson: LessonInput = {
  ...compressionLesson,
  id: 'compression-and-error-feedback',
  config: { ...compressionLesson.config, learningRate: 0.06, seed: 42 },
  steps: compressionLesson.steps.map((step, i) => ({ ...step, ...stepOverrides[i] })),
  conclusion:
    'One number in 100 is enough, if the rest is kept for later: GMC was as good as sending everything, for 0.4 MB instead of 28. What matters is whose momentum is compressed. With very different shards and large steps, the workers’ own momenta (DGC) learned little or nothing. With similar shards or smaller steps, they learned too.',
}
