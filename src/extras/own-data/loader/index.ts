/*
 * Own data and embeddings as a source of a worker's data. Threads load its code only for runs that
 * have them.
 */

import type { DataSource } from '../../../cluster/index.ts'
import { findUserData, getModality } from '../../../engine/index.ts'
import { embedderInThread } from '../embeddings/embed-in-threads.ts'

export const ownDataSource: DataSource = {
  isFor: (config) => findUserData(config) !== undefined || getModality(config).needsBackbone,
  open: async (run, place) => (await import('./loader.ts')).openOwnData(run, place),
  inThreads: embedderInThread,
}
