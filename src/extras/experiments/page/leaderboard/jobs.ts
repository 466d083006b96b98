import { createBrowserDatasetOpener } from '../../../../cluster/index.ts'
import { hashDataset } from '../../leaderboard/record.ts'

export const jobs = {
  /** Hashes a whole data set, for a record. */
  dataSha256: (name: string, datasetsUrl: string) =>
    hashDataset(name, createBrowserDatasetOpener(datasetsUrl)),
}
