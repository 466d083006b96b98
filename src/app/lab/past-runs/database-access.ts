/* What the page uses of the database. `loadDatabase` imports this file, and with it Dexie. */

export { deleteCheckpoints } from '../../record/database/checkpoints.ts'
export { moveEarlierDatabases } from '../../record/database/earlier-databases.ts'
export * as items from '../../record/database/items.ts'
export { database } from '../../record/database/schema.ts'
export {
  databaseArchive,
  deleteReplacedCheckpoints,
  removeExpiredTrash,
  replaceContinuedRun,
} from '../../record/past-runs/database-archive.ts'
export { simulationCheckpoints } from '../threads/checkpoint-store.ts'
export { commonCheckpoints } from '../threads/common-checkpoint-store.ts'
