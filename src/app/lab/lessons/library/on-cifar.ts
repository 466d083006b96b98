import type { LessonInput } from '../schema.ts'

/**
 * What differs when a lesson runs on CIFAR-10 instead of the built-in shapes. Steps are in the
 * lesson's order.
 */
interface Edition extends Required<Pick<LessonInput, 'config' | 'conclusion'>> {
  steps: ({ seen: string } & Partial<LessonInput['steps'][number]>)[]
}

export const cifarIdOf = (id: string): string => `${id}-cifar10`

/**
 * Returns a lesson's edition for CIFAR-10. It has an id of its own, so that a link or a class means
 * the same runs on every device.
 */
export const onCifar = (
  lesson: LessonInput,
  { config, steps, conclusion }: Edition,
): LessonInput => ({
  ...lesson,
  id: cifarIdOf(lesson.id),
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
