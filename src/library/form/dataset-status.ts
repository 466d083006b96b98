/** The state of a data set on the server. */
export interface DatasetStatus {
  title: string
  /** `on-demand`: the server downloads it when a page first asks for it */
  state: 'ready' | 'preparing' | 'on-demand' | 'unavailable'
  /** Whether `POST /api/datasets/NAME` makes the server try to get it. */
  canRequest?: boolean
  /** The progress of the preparation, from 0 to 1. */
  fraction: number
  /** One sentence for the user: where the data set came from, what is happening, or what to do. */
  message: string
}

/** The answer to `GET /api/datasets`, by name of the data set. */
export type DatasetStatuses = Record<string, DatasetStatus>
