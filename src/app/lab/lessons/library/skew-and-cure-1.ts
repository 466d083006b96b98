/*
 * The version of the lesson on label skew that links from earlier releases open. It uses the
 * default seed, and one learning rate for all runs. No menu lists it.
 * In each step, `seen` reports the result that we measured. `alpha` is the Dirichlet parameter of
 * the label skew. See ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { createCifarEdition } from './on-cifar.ts'
import { labelSkewLesson } from './skew-and-cure.ts'

const stepOverrides: Partial<LessonInput['steps'][number]>[] = [
  { seen: '94 to 97 % in five tries with different seeds. All workers know about the same.' },
  {
    seen: '85 to 92 %, which is 4 to 9 points less than before. The workers’ local models are further behind, at 77 to 91 %.',
  },
  {
    seen: '94 to 99 %: as good as with even pictures, for the same 9 MB per worker. Even the worst worker is within a point of that.',
    config: { alpha: 0.1, algorithm: { id: 'qg-gutm' } },
  },
]

/**
 * This version does not set `ownModelTests`, the number of test images for each worker's local
 * model.
 */
const { ownModelTests: _omitted, ...inheritedConfig } = labelSkewLesson.config ?? {}

const shapesEdition: LessonInput = {
  ...labelSkewLesson,
  id: 'label-skew-and-its-cure',
  config: { ...inheritedConfig, workers: 8, batchSize: 16, learningRate: 0.02, seed: 42 },
  steps: labelSkewLesson.steps.map((step, i) => ({ ...step, ...stepOverrides[i] })),
  conclusion:
    'Uneven pictures cost gossip 4 to 9 points. Workers that remember how their neighbors moved them win that back, without sharing a picture or sending more.',
}

const cifarEdition = createCifarEdition(shapesEdition, {
  config: {
    trainImages: 20_000,
    testImages: 1000,
    ownModelTests: 500,
    steps: 500,
    evaluateEvery: 100,
  },
  steps: [
    {
      seen: '53 to 55 % in five tries with different seeds. These are real photos (CIFAR-10) and a tiny network; guessing gets 10 %.',
    },
    {
      seen: '40 to 47 %, which is 8 to 14 points less than before. The workers’ local models are further behind, at 34 to 44 %.',
    },
    {
      seen: '49 to 55 %: 6 to 11 points better than the run before, and at most 4 behind the first, for the same 31 MB per worker. The workers’ local models gain 8 to 15 points.',
    },
  ],
  conclusion:
    'Uneven photos cost gossip 8 to 14 points. Workers that remember how their neighbors moved them win most of that back, without sharing a photo or sending more.',
})

export const legacySkewLessons = [shapesEdition, cifarEdition]
