/*
 * The entry point for every download in Node. It waits for other processes that want the same
 * files, downloads from the best source, and starts over with backoff when all sources have failed.
 * A source is a set of files from which the result can be made; mirrors are URLs of one file.
 */

import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { withLock } from '../../../setup/lock.mjs'
import { TransientError, withBackoff } from '../../cluster/index.ts'
import { LabError, type PublishedFile, sum } from '../../engine/index.ts'
import { DOWNLOAD_TICK_MS, type DownloadResult, downloadFile } from './download.ts'
import {
  type DatasetProgress,
  type DownloadProgress,
  describeDownload,
} from './download-progress.ts'
import { hasFasterAlternative, type Mirror } from './mirrors.ts'
import { SourceSelector } from './source-selector.ts'

export interface DownloadSource<Result> {
  folder: string
  files: PublishedFile[]
  /** Whether the files stay after their use, because they serve other data sets too. */
  keepsFiles?: boolean
  /** Makes the result from the complete files. After a LabError, the next source is tried. */
  use(): Promise<Result>
}

export interface DownloadJob<Result> {
  /** The sources, in the order of preference. */
  sources: DownloadSource<Result>[]
  /** Returns the result if another process has made it in the meantime. */
  findResult(): Promise<Result | null>
  onProgress?(progress: DatasetProgress): void
  signal?: AbortSignal
  /** How often the speed is measured. */
  tickMs?: number
}

/** @throws LabError that says what each host did; the reason of `signal` */
export function downloadFromBestSource<Result>(job: DownloadJob<Result>): Promise<Result> {
  const { sources, signal, tickMs = DOWNLOAD_TICK_MS } = job
  const report = (stage: DatasetProgress['stage'], detail: string) =>
    job.onProgress?.({ stage, fraction: Math.max(...sources.map(measureStoredFraction)), detail })
  const onWait = () => report('wait', 'another process is downloading it')
  const onPause = (seconds: number) =>
    report('download', `no host delivers; trying again in ${seconds} s`)
  const selector = new SourceSelector(sources, countMissingBytes, tickMs)
  const attemptDownload = async () => (await job.findResult()) ?? trySources(job, selector)
  const [lockedFilePath] = listPaths(sources[sources.length - 1])
  return withLock(
    `${lockedFilePath}.lock`,
    () => withBackoff(attemptDownload, { signal, onPause }),
    {
      signal,
      onWait,
    },
  )
}

/** Tries one source after another until one has given the result, or all have failed. */
async function trySources<Result>(
  job: DownloadJob<Result>,
  selector: SourceSelector<DownloadSource<Result>>,
): Promise<Result> {
  const initialMissingBytes = sum(job.sources.map(countMissingBytes))
  selector.forgetTransientFailures()
  for (let source = selector.chooseNext(); source; source = selector.chooseNext()) {
    try {
      const outcome = await downloadMissingFiles(source, job, selector)
      if (outcome.kind === 'abandoned') {
        selector.recordTrial(source, { bytesPerSecond: outcome.bytesPerSecond })
        continue
      }
      const result = await source.use()
      await Promise.all(job.sources.map(removeFiles))
      return result
    } catch (error) {
      job.signal?.throwIfAborted()
      if (!(error instanceof LabError)) throw error
      selector.recordTrial(source, { failure: error })
    }
  }
  const errors = selector.listFailures()
  const message = errors.map((error) => error.message.replace(/\.$/, '')).join('; ')
  const hints = errors.flatMap((error) => (error instanceof TransientError ? error.hints : []))
  if (hints.length === 0) throw new LabError('dataset', message)
  throw new TransientError('dataset', message, {
    madeProgress: sum(job.sources.map(countMissingBytes)) < initialMissingBytes,
    retryAfterMs: Math.max(...hints.map(({ retryAfterMs = 0 }) => retryAfterMs)),
  })
}

async function downloadMissingFiles<Result>(
  source: DownloadSource<Result>,
  { onProgress, signal, tickMs }: DownloadJob<Result>,
  selector: SourceSelector<DownloadSource<Result>>,
): Promise<DownloadResult> {
  const { folder, files } = source
  const totalBytes = countBytes(source)
  let earlierFilesBytes = 0
  for (const { fileName, ...fileInfo } of files) {
    const file = path.join(folder, fileName)
    const laterFilesBytes = totalBytes - earlierFilesBytes - fileInfo.bytes
    const report = ({ storedBytes, awaitedBytes, ...speedAndHost }: DownloadProgress) => {
      const overallProgress = {
        ...speedAndHost,
        storedBytes: earlierFilesBytes + storedBytes,
        awaitedBytes: awaitedBytes + laterFilesBytes,
      }
      onProgress?.(describeDownload(overallProgress, totalBytes))
    }
    const shouldAbandonSource = (mirror: Mirror, position: number) => {
      const otherSourcesSeconds = selector.estimateOthers(source, Boolean(mirror.bytesPerSecond))
      return hasFasterAlternative(
        mirror,
        position,
        fileInfo.bytes + laterFilesBytes,
        otherSourcesSeconds,
      )
    }
    if (getFileSize(file) !== fileInfo.bytes) {
      const options = { onProgress: report, signal, tickMs, shouldAbandonSource }
      const outcome = await downloadFile({ ...fileInfo, file }, options)
      if (outcome.kind === 'abandoned') return outcome
    }
    earlierFilesBytes += fileInfo.bytes
  }
  return { kind: 'complete' }
}

const countBytes = ({ files }: DownloadSource<unknown>) => sum(files.map(({ bytes }) => bytes))

const countMissingBytes = (source: DownloadSource<unknown>) =>
  countBytes(source) -
  sum(listPaths(source).map((file) => getFileSize(file) || getFileSize(`${file}.part`)))

const measureStoredFraction = (source: DownloadSource<unknown>) =>
  1 - countMissingBytes(source) / countBytes(source)

async function removeFiles(source: DownloadSource<unknown>): Promise<void> {
  if (source.keepsFiles) return
  for (const file of listPaths(source))
    await Promise.all([rm(file, { force: true }), rm(`${file}.part`, { force: true })])
}

const listPaths = ({ folder, files }: DownloadSource<unknown>) =>
  files.map(({ fileName }) => path.join(folder, fileName))

const getFileSize = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0

/**
 * Makes the mirror that HF_ENDPOINT names the first URL, as Hugging Face's own tools do. The
 * checksum is pinned, so the mirror need not be trusted.
 */
export function applyHuggingFaceMirror(file: PublishedFile): PublishedFile {
  const endpoint = process.env.HF_ENDPOINT?.trim().replace(/\/+$/, '')
  if (!endpoint) return file
  if (!/^https?:\/\//i.test(endpoint) || !URL.canParse(endpoint))
    throw new LabError(
      'dataset',
      `HF_ENDPOINT: got "${endpoint}"; allowed: an address such as https://mirror.example`,
    )
  return { ...file, url: endpoint + new URL(file.url).pathname, mirrors: [file.url] }
}
