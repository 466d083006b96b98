/*
 * The image classes of a room in which people collect their own images ("Teach it together"). The
 * host keeps the list in the room's shared plan, and other tabs change it through requests.
 */

import { z } from 'zod'
import {
  type HostRequest,
  isActive,
  type RunCoordinator,
  RunRefused,
} from '../../../cluster/index.ts'
import { MAX_CLASS_NAME_LENGTH, toComparableName } from '../../../engine/index.ts'
import { sanitizeName } from '../../../p2p/index.ts'

/** Each class gets a card on the screen, which limits their number. */
export const MAX_TAUGHT_CLASSES = 64

/**
 * The key of a class is its original name. Images are stored under it, so they stay with the class
 * when it is renamed.
 */
const classKeySchema = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

const taughtClassSchema = z.object({
  key: classKeySchema,
  name: z.string().min(1).max(MAX_CLASS_NAME_LENGTH),
})

/** The classes of the room. Empty if there are none. */
export const taughtClassesSchema = z.array(taughtClassSchema).max(MAX_TAUGHT_CLASSES)

/** The key under which a tab gives only the total of its images. No class has it. */
export const ALL_CLASSES_KEY = ''

/** The number of images that a tab has of each class. The images themselves never leave the tab. */
export const imageCountsSchema = z
  .array(z.object({ key: classKeySchema.or(z.literal(ALL_CLASSES_KEY)), count: z.int().min(0) }))
  .max(MAX_TAUGHT_CLASSES)

/** Whether a tab keeps to itself how many of its images each class has. */
export const hidesClasses = (counts: ImageCounts): boolean =>
  counts.some(({ key }) => key === ALL_CLASSES_KEY)

export type TaughtClass = z.output<typeof taughtClassSchema>
export type ImageCounts = z.output<typeof imageCountsSchema>

/** Returns the reason why a class cannot have this name; null if it can. */
export function checkClassName(typedName: string): string | null {
  const { length } = sanitizeName(typedName)
  if (length === 0) return 'A class needs a name.'
  return length > MAX_CLASS_NAME_LENGTH
    ? `The name of a class has at most ${MAX_CLASS_NAME_LENGTH} characters; this one has ${length}. Choose a shorter one.`
    : null
}

/**
 * Renames the class with this key, or adds it at the end. Returns the new list, or an error
 * message.
 */
function addOrRenameClass(
  classes: readonly TaughtClass[],
  key: string,
  typedName: string,
): TaughtClass[] | string {
  const problem = checkClassName(typedName)
  if (problem) return problem
  const name = sanitizeName(typedName)
  const namesake = classes.find(
    (other) => other.key !== key && toComparableName(other.name) === toComparableName(name),
  )
  if (namesake) return `There already is a class “${namesake.name}”.`
  if (classes.some((other) => other.key === key))
    return classes.map((other) => (other.key === key ? { key, name } : other))
  if (classes.length === MAX_TAUGHT_CLASSES)
    return `A model can be taught ${MAX_TAUGHT_CLASSES} classes at most.`
  return [...classes, { key, name }]
}

/** Returns a key for a new class: its name, unless a renamed class still has that key. */
export function createClassKey(classes: readonly TaughtClass[], name: string): string {
  const baseKey = name.trim().slice(0, MAX_CLASS_NAME_LENGTH)
  const isTaken = (key: string) => classes.some((other) => other.key === key)
  let key = baseKey
  const shortenedKey = baseKey.slice(0, MAX_CLASS_NAME_LENGTH - ' 99'.length)
  for (let n = 2; isTaken(key); n++) key = `${shortenedKey} ${n}`
  return key
}

const RUN_ACTIVE_MESSAGE =
  'Wait until the run is over: classes cannot be changed while a model learns them.'

export const nameClassRequest: HostRequest<TaughtClass> = {
  schema: z.object({ key: classKeySchema, name: z.string().max(200) }),
  actionName: 'change the classes',
  answer({ key, name }, plan) {
    const classes =
      plan.run && isActive(plan.run)
        ? RUN_ACTIVE_MESSAGE
        : addOrRenameClass(plan.classes, key, name)
    return typeof classes === 'string' ? classes : { classes }
  },
}

export const removeClassRequest: HostRequest<{ key: string }> = {
  schema: z.object({ key: classKeySchema }),
  actionName: 'change the classes',
  answer: ({ key }, { run, classes }) =>
    run && isActive(run)
      ? RUN_ACTIVE_MESSAGE
      : { classes: classes.filter((taughtClass) => taughtClass.key !== key) },
}

/**
 * Asks the host to add a class, or to rename the one with this key.
 * @throws RunRefused
 */
export async function nameClass(
  coordinator: RunCoordinator,
  key: string,
  name: string,
): Promise<void> {
  // The host would reject the message if the name were too long.
  const problem = checkClassName(name)
  if (problem) throw new RunRefused(problem)
  await coordinator.askHost({ type: 'nameClass', key, name })
}

export const removeClass = (coordinator: RunCoordinator, key: string): Promise<void> =>
  coordinator.askHost({ type: 'removeClass', key })
