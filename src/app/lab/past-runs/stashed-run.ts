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
 * On a busy machine, writing a finished run to the archive in IndexedDB takes a while, and
 * IndexedDB often drops what a closing page has just written. So a page that closes meanwhile
 * stashes the run in `localStorage`, and the next page archives it.
 */

const STASH_KEY = 'tabswarm-left-run'
/** More metric events would not fit into `localStorage`. */
const MAX_EVENTS = 50_000
/** Makes fflate's string conversions map each byte to one character, instead of using UTF-8. */
const AS_LATIN1 = true

interface StashedRun {
  run: StoredRun
  /** the gzipped metrics */
  file: string
}

/** Stashes a run that has ended, without its sample predictions and its model. */
export function stashRun(run: StoredRun, metrics: MetricsStore): void {
  if (metrics.eventCount > MAX_EVENTS) return
  const gzippedMetrics = gzipSync(
    strToU8(formatMetricLines(toMetricHeader(run), metrics.events())),
    {
      level: 1,
    },
  )
  const stashedRun = {
    run: { ...run, config: toStoredConfig(run.config) },
    file: strFromU8(gzippedMetrics, AS_LATIN1),
  }
  // Other tabs may have stashed their runs. Of the tabs that share a run, the last one counts.
  writeStash([...readStash().filter((other) => other.run.id !== run.id), stashedRun])
}

/**
 * Moves the stashed runs into the archive, unless the closing page's own write has succeeded after
 * all.
 */
export async function archiveStashedRuns(archive: RunArchive): Promise<void> {
  for (const { run, file } of readStash()) {
    const [stashedRun] = readArchivedRun(run)
    // The run cannot be read, so a newer release must have stashed it. Leave it for that release.
    if (!stashedRun) continue
    const archivedRun = await archive.get(stashedRun.id)
    if (!archivedRun || archivedRun.endedAtMs < stashedRun.endedAtMs) {
      const { metrics } = await readMetrics(new Blob([new Uint8Array(strToU8(file, AS_LATIN1))]))
      await putRun(archive, stashedRun, metrics, null)
    }
    writeStash(readStash().filter((other) => other.file !== file))
  }
}

/** Releases up to 0.5.0 stashed a single run instead of a list. */
const readStash = (): StashedRun[] => [JSON.parse(browserStorage.getItem(STASH_KEY) ?? '[]')].flat()

function writeStash(runs: StashedRun[]): void {
  if (runs.length > 0) browserStorage.setItem(STASH_KEY, JSON.stringify(runs))
  else browserStorage.removeItem(STASH_KEY)
}
