/* What the page uses of the database. `loadDatabase` imports this file, and with it Dexie. */

export { listRunsWithCheckpoint } from '../../record/database/checkpoints.ts'
export { moveEarlierDatabases } from '../../record/database/earlier-databases.ts'
export * as items from '../../record/database/items.ts'
export { database } from '../../record/database/schema.ts'
export {
  databaseArchive,
  deleteReplacedCheckpoints,
  removeExpiredTrash,
} from '../../record/past-runs/database-archive.ts'
export * as checkpoints from './stored-checkpoint.ts'
