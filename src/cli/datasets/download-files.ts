/*
 * The way of every download in Node: wait for other processes that want the same, try each source
 * in turn, and repeat that with backoff.
 */

import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { withLock } from '../../../setup/lock.mjs'
import { TransientError, withBackoff } from '../../cluster/index.ts'
import { LabError, type PublishedFile, sum } from '../../engine/index.ts'
import { download } from './download.ts'
import {
  type DatasetProgress,
  type DownloadProgress,
  describeDownload,
} from './download-progress.ts'

/** One way to get something. Unlike mirrors, two sources have different files. */
export interface DownloadSource<Result> {
  folder: string
  files: PublishedFile[]
  /** whether the files stay after their use, because they serve other data sets too */
  isKept?: boolean
  /** Makes the result of the complete files. After a LabError, the next source is tried. */
  use(): Promise<Result>
}

export interface DownloadJob<Result> {
  /** in the order of preference */
  sources: DownloadSource<Result>[]
  /** The result, if another process has made it in the meantime. */
  findResult(): Promise<Result | null>
  onProgress?(progress: DatasetProgress): void
  signal?: AbortSignal
}

/** @throws LabError that says what each host did; the reason of `signal` */
export function downloadAndUse<Result>(job: DownloadJob<Result>): Promise<Result> {
  const { sources, signal } = job
  const report = (stage: DatasetProgress['stage'], detail: string) =>
    job.onProgress?.({ stage, fraction: Math.max(...sources.map(measureStoredFraction)), detail })
  const onWait = () => report('wait', 'another process is downloading it')
  const onPause = (seconds: number) =>
    report('download', `no host delivers; trying again in ${seconds} s`)
  const failures = new Map<DownloadSource<Result>, LabError>()
  const attempt = async () => (await job.findResult()) ?? tryEachSource(job, failures)
  const [firstFile] = listPaths(sources[sources.length - 1])
  return withLock(`${firstFile}.lock`, () => withBackoff(attempt, { signal, onPause }), {
    signal,
    onWait,
  })
}

/**
 * @param failures the last error of each source. One that has failed for good is not asked again.
 */
async function tryEachSource<Result>(
  job: DownloadJob<Result>,
  failures: Map<DownloadSource<Result>, LabError>,
): Promise<Result> {
  for (const source of job.sources) {
    if (failures.has(source) && !(failures.get(source) instanceof TransientError)) continue
    try {
      await downloadMissingFiles(source, job)
      const result = await source.use()
      await Promise.all(job.sources.map(removeFiles))
      return result
    } catch (error) {
      job.signal?.throwIfAborted()
      if (!(error instanceof LabError)) throw error
      failures.set(source, error)
    }
  }
  const errors = [...failures.values()]
  const message = errors.map((error) => error.message.replace(/\.$/, '')).join('; ')
  const hints = errors.flatMap((error) => (error instanceof TransientError ? error.hints : []))
  if (hints.length === 0) throw new LabError('dataset', message)
  throw new TransientError('dataset', message, {
    madeProgress: hints.some(({ madeProgress }) => madeProgress),
    retryAfterMs: Math.max(...hints.map(({ retryAfterMs = 0 }) => retryAfterMs)),
  })
}

async function downloadMissingFiles(
  { folder, files }: DownloadSource<unknown>,
  { onProgress, signal }: DownloadJob<unknown>,
) {
  const totalBytes = sum(files.map(({ bytes }) => bytes))
  let earlierBytes = 0
  for (const { fileName, ...published } of files) {
    const file = path.join(folder, fileName)
    const laterBytes = totalBytes - earlierBytes - published.bytes
    const report = ({ storedBytes, awaitedBytes, ...pace }: DownloadProgress) => {
      const ofAllFiles = {
        ...pace,
        storedBytes: earlierBytes + storedBytes,
        awaitedBytes: awaitedBytes + laterBytes,
      }
      onProgress?.(describeDownload(ofAllFiles, totalBytes))
    }
    if (fileSize(file) !== published.bytes)
      await download({ ...published, file }, { onProgress: report, signal })
    earlierBytes += published.bytes
  }
}

function measureStoredFraction(source: DownloadSource<unknown>): number {
  const storedBytes = sum(
    listPaths(source).map((file) => fileSize(file) || fileSize(`${file}.part`)),
  )
  return storedBytes / sum(source.files.map(({ bytes }) => bytes))
}

async function removeFiles(source: DownloadSource<unknown>): Promise<void> {
  if (source.isKept) return
  for (const file of listPaths(source))
    await Promise.all([rm(file, { force: true }), rm(`${file}.part`, { force: true })])
}

const listPaths = ({ folder, files }: DownloadSource<unknown>) =>
  files.map(({ fileName }) => path.join(folder, fileName))

const fileSize = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0

/**
 * Puts the mirror first that HF_ENDPOINT names, as Hugging Face's own tools do. The checksum is
 * pinned, so it need not be trusted.
 */
export function throughHubEndpoint(file: PublishedFile): PublishedFile {
  const endpoint = process.env.HF_ENDPOINT?.trim().replace(/\/+$/, '')
  if (!endpoint) return file
  if (!/^https?:\/\//i.test(endpoint) || !URL.canParse(endpoint))
    throw new LabError(
      'dataset',
      `HF_ENDPOINT: got "${endpoint}"; allowed: an address such as https://mirror.example`,
    )
  return { ...file, url: endpoint + new URL(file.url).pathname, mirrors: [file.url] }
}
