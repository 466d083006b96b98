import { type Zippable, zipSync } from 'fflate'
import {
  generateTensorboardRecords,
  nameTensorboardFolders,
  TENSORBOARD_EVENT_FILE,
} from '../../../library/index.ts'
import { downloadFile } from '../../base/download.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'

interface NamedMetrics {
  name: string
  endedAtMs: number
  read(): MetricsStore | Promise<MetricsStore>
}

/** Downloads a ZIP file that has a folder with a TensorBoard event file for each run. */
export async function saveTensorBoard(
  baseName: string,
  runs: readonly NamedMetrics[],
): Promise<void> {
  const folders = nameTensorboardFolders(runs.map(({ name }) => name))
  const files: Zippable = {}
  for (const [i, { endedAtMs, read }] of runs.entries()) {
    const metrics = await read()
    const records: BlobPart[] = []
    const startSeconds = endedAtMs / 1_000 - metrics.seconds
    for await (const record of generateTensorboardRecords(metrics.sortedEvents(), startSeconds))
      records.push(record)
    files[`${folders[i]}/${TENSORBOARD_EVENT_FILE}`] = new Uint8Array(
      await new Blob(records).arrayBuffer(),
    )
  }
  downloadFile(
    `${baseName} tensorboard.zip`,
    new Blob([new Uint8Array(zipSync(files, { level: 0 }))], { type: 'application/zip' }),
  )
}
