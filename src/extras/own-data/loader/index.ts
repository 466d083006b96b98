/*
 * The data source for runs on the user's own data, or on embeddings from the pretrained backbone.
 * Its code is loaded only for such runs.
 */

import type { DataSource } from '../../../cluster/index.ts'
import { findUserData, getModality } from '../../../engine/index.ts'
import { embedderInThread } from '../embeddings/embed-in-threads.ts'

export const ownDataSource: DataSource = {
  isFor: (config) => findUserData(config) !== undefined || getModality(config).needsBackbone,
  open: async (run, dataAccess) => (await import('./loader.ts')).openOwnData(run, dataAccess),
  threadFunctions: embedderInThread,
}
