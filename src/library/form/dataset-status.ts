/** The state of a data set on the server. */
export interface DatasetStatus {
  title: string
  state: 'ready' | 'preparing' | 'unavailable'
  /** progress of the preparation; 1 when ready */
  fraction: number
  /** one sentence for the user: where the data set came from, what is happening, or what to do */
  message: string
}

/** The answer to `GET /api/datasets`, by name of the data set. */
export type DatasetStatuses = Record<string, DatasetStatus>
