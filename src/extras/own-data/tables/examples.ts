/*
 * The example tables. Each is a CSV file that is read like a user's own, and is loaded on demand.
 */

export interface ExampleTable {
  /** the NAME in `--dataset table:NAME`, and the name of the file */
  name: string
  title: string
  description: string
  /** the attribution, which must be shown with the table */
  credit: string
  license: { name: string; url?: string }
  /** the column to predict */
  label: string
  /** a numeric column that can be predicted instead, for regression */
  numberLabel?: string
  /** the column that names the owner of each row, by which the table is split among workers */
  owners?: string
  /** Returns the file, for `readTable` or to be saved. */
  loadFile(): Promise<Blob>
}

const CC_BY = { name: 'CC BY 4.0', url: 'https://creativecommons.org/licenses/by/4.0/' }

const toCsvBlob = (lines: readonly string[]) =>
  new Blob([`${lines.join('\n')}\n`], { type: 'text/csv' })

// The lines of the files are stored as JSON, because the bundlers of both the pages and the command
// line can import that.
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
    loadFile: async () =>
      toCsvBlob((await import('./examples/hospitals.ts')).generateHospitalCsvLines()),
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
    loadFile: async () => toCsvBlob((await import('./examples/wine.json')).default),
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
    loadFile: async () => toCsvBlob((await import('./examples/breast-cancer.json')).default),
  },
]
