/*
 * Tables to start with. Each is a CSV file like anybody's own, and is loaded only when somebody
 * asks for it.
 */

export interface ExampleTable {
  /** for `--dataset table:NAME`, and for its file */
  name: string
  title: string
  description: string
  /** who made it; this must be shown with it */
  credit: string
  license: { name: string; url?: string }
  /** the column to predict */
  label: string
  /** another one, with a number to predict */
  numberLabel?: string
  /** the column that says whose each row is */
  owners?: string
  /** Returns the file, for `readTable` or to be saved. */
  file(): Promise<Blob>
}

const CC_BY = { name: 'CC BY 4.0', url: 'https://creativecommons.org/licenses/by/4.0/' }

const fileOf = (lines: readonly string[]) =>
  new Blob([`${lines.join('\n')}\n`], { type: 'text/csv' })

// The lines of the files are kept as JSON, which the bundlers of the pages and of the command line
// both take along.
export const exampleTables: readonly ExampleTable[] = [
  {
    name: 'hospitals',
    title: 'Three hospitals (made up)',
    description:
      'Which patients come back within a month? Three hospitals with different patients, none of whom exists.',
    credit: 'Made up by the lab with random numbers; it says nothing about medicine',
    license: { name: 'MIT' },
    label: 'readmitted',
    numberLabel: 'days in hospital',
    owners: 'hospital',
    file: async () => fileOf((await import('./examples/hospitals.ts')).hospitalLines()),
  },
  {
    name: 'wine',
    title: 'Wine',
    description:
      'Which of three kinds of vine is a wine from? 178 Italian wines, with 13 chemical measurements each.',
    credit:
      'S. Aeberhard and M. Forina, UCI Machine Learning Repository, doi:10.24432/C5PC7J; from scikit-learn, with named columns and classes',
    license: CC_BY,
    label: 'cultivar',
    file: async () => fileOf((await import('./examples/wine.json')).default),
  },
  {
    name: 'breast-cancer',
    title: 'Breast cancer (Wisconsin)',
    description:
      'Is a tumor benign or malignant? 569 samples, with 30 measurements of their cell nuclei each.',
    credit:
      'W. Wolberg, O. Mangasarian and W. N. Street, UCI Machine Learning Repository, doi:10.24432/C5DW2B; from scikit-learn, with named columns and classes',
    license: CC_BY,
    label: 'diagnosis',
    file: async () => fileOf((await import('./examples/breast-cancer.json')).default),
  },
]
