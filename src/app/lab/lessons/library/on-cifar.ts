import type { LessonInput } from '../schema.ts'

/**
 * What differs when a lesson runs on CIFAR-10 instead of the built-in shapes. Steps are in the
 * lesson's order.
 */
interface CifarOverrides extends Required<Pick<LessonInput, 'config' | 'conclusion'>> {
  /** `seen` is the text that reports the expected result, so every step must replace it. */
  steps: ({ seen: string } & Partial<LessonInput['steps'][number]>)[]
}

export const toCifarLessonId = (id: string): string => `${id}-cifar10`

/**
 * Returns the version of a lesson that trains on CIFAR-10. It has an id of its own, so that an id
 * which is shared by link or by a room's host means the same runs on every device.
 */
export const createCifarEdition = (
  lesson: LessonInput,
  { config, steps, conclusion }: CifarOverrides,
): LessonInput => ({
  ...lesson,
  id: toCifarLessonId(lesson.id),
  config: {
    ...lesson.config,
    dataset: 'cifar10',
    trainImages: 12_000,
    testImages: 500,
    schedule: 'linear',
    ...config,
  },
  steps: lesson.steps.map((step, i) => ({ ...step, ...steps[i] })),
  conclusion,
})
