import type { Table } from 'dexie'

/** Deleted runs and items can be restored for this long. */
export const TRASH_DAYS = 30
const TRASH_MS = TRASH_DAYS * 24 * 3_600_000
/** An earlier time comes from a wrong clock, such as that of a tablet that has not been online. */
const EARLIEST_PLAUSIBLE_TIME_MS = Date.UTC(2026, 0)

/** Returns the keys of the rows that have been in the trash for longer than `TRASH_DAYS`. */
export const listExpiredKeys = <Row, Key>(table: Table<Row, Key>): Promise<Key[]> =>
  table
    .where('deletedAtMs')
    .between(EARLIEST_PLAUSIBLE_TIME_MS, Date.now() - TRASH_MS)
    .primaryKeys()
