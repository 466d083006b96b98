import { createBrowserDatasetOpener } from '../../../../cluster/index.ts'
import { dataSha256Of } from '../../leaderboard/record.ts'

export const jobs = {
  /** Hashes a whole data set, for a record. */
  dataSha256: (name: string, datasetsUrl: string) =>
    dataSha256Of(name, createBrowserDatasetOpener(datasetsUrl)),
}
