import { z } from 'zod'

/** The groups of the dashboard's form. */
export const settingGroupNames = ['Workers', 'Data', 'Communication', 'Training'] as const

/**
 * The definition of a setting, from which the form, links, flags, sweeps and the manual are
 * derived. Its interactions with other settings are in `../constraints`.
 */
export interface Setting<Schema extends z.ZodType = z.ZodType> {
  /** The allowed values and the default. */
  schema: Schema
  help: string
  /**
   * The group in the form and the help, if it differs from that of the other settings in its file.
   */
  group?: (typeof settingGroupNames)[number]
  /** The name in the form. The default is made from the words of the setting's key. */
  label?: string
  /** What people search it by, where neither its label nor its flag has these words. */
  synonyms?: string
  /** The unit of a number, if the label does not say it. */
  unit?: string
  /** For a text setting, the values that the form offers. */
  suggestions?: readonly string[]
  /** Whether the form always shows it. All other settings are behind “Advanced”. */
  isBasic?: boolean
  /** Whether the form hides it at its default, because the lab or a stored run sets it. */
  isHiddenAtDefault?: true
  /**
   * Whether an entry of the leaderboard may choose it. Without this, entries must have the task's
   * value or the default, so a new setting opens no loophole.
   */
  isFreeInLeaderboard?: true
  /** Whether it makes the workers' shards differ, so that an IID control must not have it. */
  skewsShards?: true
  /**
   * The value that turns the setting off, unless that is a default of 0, false or none. This value
   * never gets a note that it has no effect.
   */
  offValue?: string | number | boolean
}

/**
 * Creates the schema of a setting that holds the content of a file, normalized to a short form. Its
 * default is the empty string.
 * @param parseContent returns an object with the short form, or an error message
 */
export const createFileContentSchema = (
  parseContent: (text: string) => { text: string } | string,
) =>
  z
    .string()
    .refine((text) => text === '' || typeof parseContent(text) !== 'string', {
      error: ({ input }) => String(parseContent(String(input))),
    })
    .overwrite((text) => {
      const content = parseContent(text)
      return typeof content === 'string' ? text : content.text
    })
    .default('')
