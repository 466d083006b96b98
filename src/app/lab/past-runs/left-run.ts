import { gzipSync, strFromU8, strToU8 } from 'fflate'
import { formatMetricLines } from '../../../cluster/index.ts'
import { toStoredConfig } from '../../../engine/index.ts'
import { browserStorage } from '../../base/storage.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { type RunArchive, readArchivedRun } from '../../record/past-runs/archive.ts'
import { readMetrics } from '../../record/past-runs/metrics-file.ts'
import { putRun } from '../../record/past-runs/put-run.ts'
import { type StoredRun, toMetricHeader } from '../../record/past-runs/stored-run.ts'

/*
 * On a busy machine, a run that has ended takes a while to reach the archive. A page that closes
 * meanwhile leaves it to the next one, in `localStorage`: IndexedDB often drops what a closing page
 * has just written.
 */

const STASH_KEY = 'tabswarm-left-run'
/** More would not fit. */
const MAX_EVENTS = 50_000

/** Leaves a run that has ended to the next page, without its last predictions. */
export function stashRun(run: StoredRun, metrics: MetricsStore): void {
  if (metrics.eventCount > MAX_EVENTS) return
  const file = gzipSync(strToU8(formatMetricLines(toMetricHeader(run), metrics.events())), {
    level: 1,
  })
  browserStorage.setItem(
    STASH_KEY,
    JSON.stringify({
      run: { ...run, config: toStoredConfig(run.config) },
      file: strFromU8(file, true),
    }),
  )
}

/** Puts the run that the last page has left into the archive, unless it got there after all. */
export async function archiveStashedRun(archive: RunArchive): Promise<void> {
  const left = browserStorage.getItem(STASH_KEY)
  if (left === null) return
  const { run, file } = JSON.parse(left)
  const [readable] = readArchivedRun(run)
  // A newer release has left it, and can read it.
  if (!readable) return
  const before = (await archive.list()).find(({ id }) => id === readable.id)
  if (!before || before.endedAtMs < readable.endedAtMs) {
    const { metrics } = await readMetrics(new Blob([new Uint8Array(strToU8(file, true))]))
    await putRun(archive, readable, metrics, null)
  }
  browserStorage.removeItem(STASH_KEY)
}
