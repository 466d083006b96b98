import { findUserData } from './index.ts'
import type { DataChoice } from './modality.ts'

/** What a run may assume about its data, wherever that comes from. */
export interface DataTraits {
  /** Nothing that reveals the examples may be stored or shown to other tabs. */
  isPrivate: boolean
  /** The settings identify the examples, so any tab can load them, now or for a later run. */
  isLoadable: boolean
  /** The shards are drawn from one common training set, as the settings say. */
  hasPartition: boolean
  /** All models are tested on the same examples, and not each on its own worker's. */
  hasCommonTestSet: boolean
}

const commonDataset: DataTraits = {
  isPrivate: false,
  isLoadable: true,
  hasPartition: true,
  hasCommonTestSet: true,
}

const suppliedByUsers: DataTraits = {
  isPrivate: true,
  isLoadable: false,
  hasPartition: false,
  hasCommonTestSet: false,
}

export const getDataTraits = (choice: DataChoice): DataTraits =>
  findUserData(choice) ? suppliedByUsers : commonDataset
