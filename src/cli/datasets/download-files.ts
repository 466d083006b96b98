/*
 * The way of every download in Node: wait for other processes that want the same, download from the
 * best source, and begin again with backoff when all have failed.
 */

import { statSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { withLock } from '../../../setup/lock.mjs'
import { TransientError, withBackoff } from '../../cluster/index.ts'
import { LabError, type PublishedFile, sum } from '../../engine/index.ts'
import { type DownloadResult, download, TICK_MS } from './download.ts'
import {
  type DatasetProgress,
  type DownloadProgress,
  describeDownload,
} from './download-progress.ts'
import { isOtherBetter, type Mirror } from './mirrors.ts'
import { SourceChoice } from './source-choice.ts'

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
  /** how often the speed is measured */
  tickMs?: number
}

/** @throws LabError that says what each host did; the reason of `signal` */
export function downloadAndUse<Result>(job: DownloadJob<Result>): Promise<Result> {
  const { sources, signal, tickMs = TICK_MS } = job
  const report = (stage: DatasetProgress['stage'], detail: string) =>
    job.onProgress?.({ stage, fraction: Math.max(...sources.map(measureStoredFraction)), detail })
  const onWait = () => report('wait', 'another process is downloading it')
  const onPause = (seconds: number) =>
    report('download', `no host delivers; trying again in ${seconds} s`)
  const choice = new SourceChoice(sources, countMissingBytes, tickMs)
  const attempt = async () => (await job.findResult()) ?? trySources(job, choice)
  const [firstFile] = listPaths(sources[sources.length - 1])
  return withLock(`${firstFile}.lock`, () => withBackoff(attempt, { signal, onPause }), {
    signal,
    onWait,
  })
}

/** Goes from source to source until one has given the result, or all have failed. */
async function trySources<Result>(
  job: DownloadJob<Result>,
  choice: SourceChoice<DownloadSource<Result>>,
): Promise<Result> {
  const missingAtFirst = sum(job.sources.map(countMissingBytes))
  choice.forgetTransientFailures()
  for (let source = choice.chooseNext(); source; source = choice.chooseNext()) {
    try {
      const outcome = await downloadMissingFiles(source, job, choice)
      if (outcome.kind === 'left') {
        choice.recordTrial(source, { bytesPerSecond: outcome.bytesPerSecond })
        continue
      }
      const result = await source.use()
      await Promise.all(job.sources.map(removeFiles))
      return result
    } catch (error) {
      job.signal?.throwIfAborted()
      if (!(error instanceof LabError)) throw error
      choice.recordTrial(source, { failure: error })
    }
  }
  const errors = choice.listFailures()
  const message = errors.map((error) => error.message.replace(/\.$/, '')).join('; ')
  const hints = errors.flatMap((error) => (error instanceof TransientError ? error.hints : []))
  if (hints.length === 0) throw new LabError('dataset', message)
  throw new TransientError('dataset', message, {
    madeProgress: sum(job.sources.map(countMissingBytes)) < missingAtFirst,
    retryAfterMs: Math.max(...hints.map(({ retryAfterMs = 0 }) => retryAfterMs)),
  })
}

async function downloadMissingFiles<Result>(
  source: DownloadSource<Result>,
  { onProgress, signal, tickMs }: DownloadJob<Result>,
  choice: SourceChoice<DownloadSource<Result>>,
): Promise<DownloadResult> {
  const { folder, files } = source
  const totalBytes = countBytes(source)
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
    const shouldLeaveSource = (mirror: Mirror, position: number) => {
      const otherSeconds = choice.estimateOthers(source, Boolean(mirror.bytesPerSecond))
      return isOtherBetter(mirror, position, published.bytes + laterBytes, otherSeconds)
    }
    if (fileSize(file) !== published.bytes) {
      const options = { onProgress: report, signal, tickMs, shouldLeaveSource }
      const outcome = await download({ ...published, file }, options)
      if (outcome.kind === 'left') return outcome
    }
    earlierBytes += published.bytes
  }
  return { kind: 'complete' }
}

const countBytes = ({ files }: DownloadSource<unknown>) => sum(files.map(({ bytes }) => bytes))

const countMissingBytes = (source: DownloadSource<unknown>) =>
  countBytes(source) -
  sum(listPaths(source).map((file) => fileSize(file) || fileSize(`${file}.part`)))

const measureStoredFraction = (source: DownloadSource<unknown>) =>
  1 - countMissingBytes(source) / countBytes(source)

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
