/*
 * The version of the lesson on gradient tracking that links from earlier releases open. Its GT-DSUM
 * updates the momentum at each step, and sends it too. No menu lists it.
 * In each step, `trials` are the runs to try, and `seen` reports the result that we measured. See
 * ../schema.ts for all fields.
 */

import type { LessonInput } from '../schema.ts'
import { gradientTrackingLesson, trackingCifarOverrides } from './gradient-tracking.ts'
import { createCifarEdition } from './on-cifar.ts'

const legacyGtDsum = { algorithm: { id: 'gt-dsum', localSteps: 6, momentumChanges: 'each-step' } }

const stepOverrides: Partial<LessonInput['steps'][number]>[] = [
  {},
  {
    seen: 'The workers come within 3 points of the averaged model. Without the tracker, they are 3 to 11 points behind it. The averaged model itself ends at 83 to 95 %, sometimes ahead of D-SUM and sometimes behind. The consensus distance ends a little lower, at about 0.1.',
    trials: [{ label: 'Add the tracker: GT-DSUM', config: legacyGtDsum }],
  },
  {
    seen: 'With the lesson’s seed, the directions come within about 70°. Those of D-SUM stay at about 100°.',
    trials: [{ label: 'GT-DSUM again', config: legacyGtDsum }],
  },
  {
    text: [
      'GT-DSUM sends three vectors where D-SUM sends one: the model, the momentum and the tracker. For the same bytes, D-SUM can communicate three times as often.',
    ],
    seen: 'For the same 5.9 MB per worker, the averaged model reaches 90 to 96 % with D-SUM and K = 2, and 83 to 95 % with GT-DSUM. Neither method always has the better workers. In the long run, full tracking removes the bias of uneven shards; in such a short run, communicating more often helps as much.',
    trials: [
      {
        label: 'D-SUM, three times as often',
        config: { algorithm: { id: 'd-sum', localSteps: 2 } },
      },
    ],
  },
  {
    seen: '96 to 98 %, the best run of this lesson with every seed, for the same 5.9 MB. The workers are within a point of the averaged model, and the consensus distance is a third of that before.',
    trials: [
      {
        label: 'Damped tracking: QGT-DSUM',
        config: { algorithm: { id: 'qgt-dsum', localSteps: 2 } },
      },
    ],
  },
]

/** The lesson on the data set Shapes-10. Its edition on CIFAR-10 is derived from it below. */
const shapesEdition: LessonInput = {
  ...gradientTrackingLesson,
  id: 'gradient-tracking',
  steps: gradientTrackingLesson.steps.map((step, i) => ({ ...step, ...stepOverrides[i] })),
  conclusion:
    'Full gradient tracking brings the workers close to the averaged model, for three times the bytes. Quasi-global momentum with a small dose of tracking also improves the averaged model: by 1 to 7 points over D-SUM with the same bytes, and the workers by 3 to 16.',
}

export const legacyTrackingLessons = [
  shapesEdition,
  createCifarEdition(shapesEdition, {
    config: trackingCifarOverrides.config,
    steps: [
      trackingCifarOverrides.steps[0],
      {
        seen: 'The models stay closer together: the consensus distance ends at 0.07 to 0.08. But the averaged model is no better, at 31 to 36 %. The last step of this lesson does better.',
      },
      {
        seen: 'With the lesson’s seed, the directions come within about 80°. Those of D-SUM stay at about 95°.',
      },
      {
        seen: 'For the same 9.6 MB per worker, the averaged model reaches 30 to 41 % with D-SUM and K = 2, and 31 to 36 % with GT-DSUM. D-SUM had the better workers with all five seeds.',
      },
      {
        seen: '39 to 42 % for the same 9.6 MB: 2 to 8 points ahead of D-SUM with four seeds, and level with the fifth. The workers gain 3 to 7 points with every seed, and the consensus distance is a quarter of that before.',
      },
    ],
    conclusion:
      'Full gradient tracking keeps the models together, but in a short run it is not worth three times the bytes. Quasi-global momentum with a small dose of tracking sends no extra vector, and for the same bytes, its averaged model ends 6 to 9 points ahead of GT-DSUM.',
  }),
]
