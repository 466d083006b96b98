/** What was typed for each flag. */
export type TableWords = Partial<Record<(typeof tableWords)[number], string>>

export const tableWords = [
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
