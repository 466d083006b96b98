import { z } from 'zod'

/** The groups of the dashboard's form. */
export const groupNames = ['Workers', 'Data', 'Communication', 'Training'] as const

/**
 * One setting of a run, as the form, links, flags, sweeps and the manual show it. How it goes with
 * others is in `../constraints`.
 */
export interface Setting<Schema extends z.ZodType = z.ZodType> {
  /** its values and its default */
  schema: Schema
  help: string
  /** where the form and the help list it, if not with the other settings of its file */
  group?: (typeof groupNames)[number]
  /** its name on the screen, where that is more than the words of the field's name */
  label?: string
  /** what a number counts, where the label does not say it */
  unit?: string
  /** for a text: values that the form offers */
  suggestions?: readonly string[]
  /** the form shows it at once; all others are behind “Advanced” */
  isBasic?: boolean
  /**
   * its other values only repeat the runs of earlier releases, so the form hides it at its default
   */
  isForOldRuns?: true
  /**
   * the value that asks for nothing, if it is not a default of 0, false or none. No run is told
   * that it has no use for this one
   */
  off?: string | number | boolean
}

/**
 * The schema of a setting that is the content of a file, which settings keep in a short form. It is
 * empty by default.
 * @param read returns that form, or says what is wrong
 */
export const fileContent = (read: (text: string) => { text: string } | string) =>
  z
    .string()
    .refine((text) => text === '' || typeof read(text) !== 'string', {
      error: ({ input }) => String(read(String(input))),
    })
    .overwrite((text) => {
      const content = read(text)
      return typeof content === 'string' ? text : content.text
    })
    .default('')
