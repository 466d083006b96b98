/** The text that the user typed for each command-line flag about tables, such as `--label`. */
export type TableFlagValues = Partial<Record<(typeof tableFlagNames)[number], string>>

export const tableFlagNames = [
  'label',
  'predict',
  'owners',
  'ignore',
  'columns',
  'types',
  'missing',
  'notMissing',
  'sheet',
] as const
