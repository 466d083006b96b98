import type { z } from 'zod'
import { type AlgorithmDefinition, findAlgorithm } from '../../algorithms/index.ts'
import { type Modality, modalityOf } from '../../modalities/index.ts'

/** A mistake in a setting that only shows beside the others: `field` is its path, such as `privacy.id`. */
export interface Issue {
  field: string
  message: string
}

/** The groups of the dashboard's form. */
export const groupNames = ['Workers', 'Data', 'Communication', 'Training'] as const

/** What has been chosen so far, as text: of the setting with this name, or for a choice with parts of its own, of `name.id`. */
export type Chosen = (path: string) => string

/**
 * Everything about one setting of a run. The dashboard's form, the address, flags, sweeps, results and the message that starts a run on every peer
 * read it from here. For example:
 *
 *     shift: {
 *       schema: z.enum(shiftNames).default('none').describe('How the images of each worker look different …'),
 *       label: 'Feature skew',
 *       whyIdle: (chosen) => chosenModality(chosen).whyNot.featureSkew,
 *       wrong: ({ dataset, shift }: { dataset: string; shift: string }) => …
 *     }
 */
export interface Setting<Schema extends z.ZodType = z.ZodType> {
  /** its values, its default, and its help as the description */
  schema: Schema
  group: (typeof groupNames)[number]
  /** its name on the screen, where that is more than the words of the field's name */
  label?: string
  /** what a number counts, where the label does not say it */
  unit?: string
  /** for a text: values that the form offers */
  suggestions?: readonly string[]
  /** the form shows it at once; all others are behind “Advanced” */
  isBasic?: boolean
  /** Why runs with these choices have no use for it; null if they have. The form then leaves it out, and its flag is refused with this reason. */
  whyIdle?(chosen: Chosen): string | null
  /** What its flag may say even where it is idle: the value that such runs have anyway, or anything, so that one command can be tried with many algorithms. */
  idleValues?: 'any' | readonly string[]
  /** Whether the dashboard asks for it, if it is not idle. In a room, workers are real; with "Simulated here" they are not. */
  isAsked?(chosen: Chosen, simulated: boolean): boolean
  /**
   * What is wrong with its value in such a run, or with other settings because of it; null if nothing is. A method takes the part of a run that it
   * looks at, so that this folder's files need not know each other.
   */
  wrong?(run: never): string | readonly Issue[] | null
}

/** The chosen algorithm; undefined while there is none of this name. */
const algorithmOf = (chosen: Chosen): AlgorithmDefinition | undefined =>
  findAlgorithm({ id: chosen('algorithm.id'), rule: chosen('algorithm.rule') })

export const chosenModality = (chosen: Chosen): Modality => modalityOf({ dataset: chosen('dataset'), startFrom: chosen('startFrom') })

/** What the model learns from instead of images, in the words of a refusal; null if it learns from images. */
export const insteadOfImages = (chosen: Chosen): string | null => chosenModality(chosen).whyNot.pixelSettings

/** The reason why runs of text or rows have no use for a setting; null for those of images. */
export const unlessImages = (chosen: Chosen): string | null =>
  insteadOfImages(chosen)?.concat(', and this is for networks of images') ?? null

/** The reason why an algorithm has no use for a setting, which names it; null if it has, or if there is no such algorithm. */
export const unlessAlgorithm =
  (uses: (algorithm: AlgorithmDefinition) => boolean, reason: string) =>
  (chosen: Chosen): string | null => {
    const algorithm = algorithmOf(chosen)
    return algorithm === undefined || uses(algorithm) ? null : `--algorithm ${algorithm.id} ${reason}`
  }
