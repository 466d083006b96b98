import { z } from 'zod'
import {
  type HostRequest,
  isActive,
  type RunCoordinator,
  RunRefused,
} from '../../../cluster/index.ts'
import { foldName, MAX_CLASS_NAME_LENGTH } from '../../../engine/index.ts'
import { sanitizeName } from '../../../p2p/index.ts'

/** The largest number of classes that a room can be taught, each with a card on the screen. */
export const MAX_TAUGHT = 64

/**
 * The first name of a class. Pictures are stored under it, so they stay with the class when it is
 * renamed.
 */
export const classKey = z.string().min(1).max(MAX_CLASS_NAME_LENGTH)

const taughtClass = z.object({ key: classKey, name: z.string().min(1).max(MAX_CLASS_NAME_LENGTH) })

/** Classes that the room teaches a model with its tabs' own pictures. Empty if there are none. */
export const taughtClassesSchema = z.array(taughtClass).max(MAX_TAUGHT)

/** Number of pictures that a tab has of each class. The pictures themselves never leave the tab. */
export const pictureCountsSchema = z
  .array(z.object({ key: classKey, count: z.int().min(0) }))
  .max(MAX_TAUGHT)

export type TaughtClass = z.output<typeof taughtClass>
export type PictureCounts = z.output<typeof pictureCountsSchema>

/** Returns the reason why a class cannot have this name; null if it can. */
export function nameProblem(typed: string): string | null {
  const { length } = sanitizeName(typed)
  if (length === 0) return 'A class needs a name.'
  return length > MAX_CLASS_NAME_LENGTH
    ? `The name of a class has at most ${MAX_CLASS_NAME_LENGTH} characters; this one has ${length}. Choose a shorter one.`
    : null
}

/**
 * Renames the class with this key, or adds it at the end. Returns a sentence if that is not
 * possible.
 */
export function withClass(
  classes: readonly TaughtClass[],
  key: string,
  typed: string,
): TaughtClass[] | string {
  const problem = nameProblem(typed)
  if (problem) return problem
  const name = sanitizeName(typed)
  const alike = classes.find(
    (other) => other.key !== key && foldName(other.name) === foldName(name),
  )
  if (alike) return `There already is a class “${alike.name}”.`
  if (classes.some((other) => other.key === key))
    return classes.map((other) => (other.key === key ? { key, name } : other))
  if (classes.length === MAX_TAUGHT) return `A model can be taught ${MAX_TAUGHT} classes at most.`
  return [...classes, { key, name }]
}

/** Returns a key for a new class: its name, unless a renamed class still has that key. */
export function keyFor(classes: readonly TaughtClass[], name: string): string {
  const wanted = name.trim().slice(0, MAX_CLASS_NAME_LENGTH)
  const isTaken = (key: string) => classes.some((other) => other.key === key)
  let key = wanted
  for (let n = 2; isTaken(key); n++) key = `${wanted.slice(0, MAX_CLASS_NAME_LENGTH - 3)} ${n}`
  return key
}

const LEARNING = 'Wait until the run is over: classes cannot be changed while a model learns them.'

export const namingClass: HostRequest<TaughtClass> = {
  schema: z.object({ key: classKey, name: z.string().max(200) }),
  doing: 'change the classes',
  answer({ key, name }, plan) {
    const classes = plan.run && isActive(plan.run) ? LEARNING : withClass(plan.classes, key, name)
    return typeof classes === 'string' ? classes : { classes }
  },
}

export const removingClass: HostRequest<{ key: string }> = {
  schema: z.object({ key: classKey }),
  doing: 'change the classes',
  answer: ({ key }, { run, classes }) =>
    run && isActive(run) ? LEARNING : { classes: classes.filter((one) => one.key !== key) },
}

/**
 * Adds a class to those that the room teaches, or renames the one with this key. @throws RunRefused
 */
export async function nameClass(
  coordinator: RunCoordinator,
  key: string,
  name: string,
): Promise<void> {
  // The host would reject the message if the name were too long.
  const problem = nameProblem(name)
  if (problem) throw new RunRefused(problem)
  await coordinator.askHost({ type: 'nameClass', key, name })
}

export const removeClass = (coordinator: RunCoordinator, key: string): Promise<void> =>
  coordinator.askHost({ type: 'removeClass', key })
