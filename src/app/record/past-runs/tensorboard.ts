import { type Zippable, zipSync } from 'fflate'
import { EVENT_FILE, eventFolders, eventRecords } from '../../../library/index.ts'
import { download } from '../../base/download.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'

interface NamedMetrics {
  name: string
  endedAtMs: number
  read(): MetricsStore | Promise<MetricsStore>
}

/** Downloads a ZIP file with a folder of events for each run. */
export async function saveTensorBoard(file: string, runs: readonly NamedMetrics[]): Promise<void> {
  const folders = eventFolders(runs.map(({ name }) => name))
  const files: Zippable = {}
  for (const [i, { endedAtMs, read }] of runs.entries()) {
    const metrics = await read()
    const records: BlobPart[] = []
    for await (const record of eventRecords(
      metrics.sortedEvents(),
      endedAtMs / 1_000 - metrics.seconds,
    ))
      records.push(record)
    files[`${folders[i]}/${EVENT_FILE}`] = new Uint8Array(await new Blob(records).arrayBuffer())
  }
  download(
    `${file} tensorboard.zip`,
    new Blob([new Uint8Array(zipSync(files, { level: 0 }))], { type: 'application/zip' }),
  )
}
