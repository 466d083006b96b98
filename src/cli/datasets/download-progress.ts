import { formatDuration } from '../system/progress.ts'

export interface DatasetProgress {
  /** `wait`: another process is downloading the same files */
  stage: 'wait' | 'download' | 'check' | 'unpack' | 'convert' | 'store'
  /** How much of the stage is done. */
  fraction: number
  /** A text for the user, such as `35 min left, 12 of 170 MB`. */
  detail: string
}

interface DownloadProgress {
  storedBytes: number
  /** The bytes still to be received. A host without range requests also resends what is stored. */
  awaitedBytes: number
  bytesPerSecond: number
  host: string
}

/**
 * Describes a download, as in `35 min left, 12 of 170 MB, 75 kB/s from example.org`. The time comes
 * first, because a narrow terminal cuts off the end.
 * @param totalBytes of all files that are downloaded together
 */
export function describeDownload(
  { storedBytes, awaitedBytes, bytesPerSecond, host }: DownloadProgress,
  totalBytes: number,
) {
  const amount = `${Math.round(storedBytes / 1e6)} of ${Math.round(totalBytes / 1e6)} MB`
  let detail: string
  if (awaitedBytes === 0) detail = `${amount} from ${host}`
  else if (bytesPerSecond === 0) detail = `${amount}, waiting for ${host}`
  else
    detail = `${formatDuration(awaitedBytes / bytesPerSecond)} left, ${amount}, ${formatSpeed(bytesPerSecond)} from ${host}`
  return { stage: 'download' as const, fraction: storedBytes / totalBytes, detail }
}

const formatSpeed = (bytesPerSecond: number) =>
  bytesPerSecond < 1e6
    ? `${Math.ceil(bytesPerSecond / 1e3)} kB/s`
    : `${(bytesPerSecond / 1e6).toFixed(1)} MB/s`
