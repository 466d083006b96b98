import { formatDuration } from '../system/progress.ts'

export interface DatasetProgress {
  /** `wait`: another process is downloading the same files */
  stage: 'wait' | 'download' | 'check' | 'unpack' | 'convert' | 'store'
  /** how much of the stage is done */
  fraction: number
  /** for the user, such as `35 min left, 12 of 170 MB` */
  detail: string
}

/** How a download is going. */
export interface DownloadProgress {
  storedBytes: number
  /** what still has to come; more than is missing while a host without range requests catches up */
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
  const detail =
    awaitedBytes === 0
      ? `${amount} from ${host}`
      : bytesPerSecond === 0
        ? `${amount}, waiting for ${host}`
        : `${formatDuration(awaitedBytes / bytesPerSecond)} left, ${amount}, ${speedText(bytesPerSecond)} from ${host}`
  return { stage: 'download' as const, fraction: storedBytes / totalBytes, detail }
}

const speedText = (bytesPerSecond: number) =>
  bytesPerSecond < 1e6
    ? `${Math.ceil(bytesPerSecond / 1e3)} kB/s`
    : `${(bytesPerSecond / 1e6).toFixed(1)} MB/s`
