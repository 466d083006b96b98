/*
 * The entry point for every download in Node. It waits for other processes that want the same
 * files, downloads from the best mirror, and starts over with backoff when all have failed. A
 * source is a set of files from which the result can be made, and has one or more mirrors.
 */

import { rm } from 'node:fs/promises'
import path from 'node:path'
import { withLock } from '../../../setup/lock.mjs'
import { TransientError, withBackoff } from '../../cluster/index.ts'
import { LabError, type PublishedFile, sum } from '../../engine/index.ts'
import { downloadFile, getFileSize, toPartialPath } from './download.ts'
import { type DatasetProgress, describeDownload } from './download-progress.ts'
import { chooseNextMirror, type Mirror, recordTrial, shouldAbandonMirror } from './mirrors.ts'
import type { TransferOutcome } from './transfer.ts'

const TICK_MS = 1_000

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

interface SourceMirror<Result> extends Mirror {
  source: DownloadSource<Result>
  /** The URL of each of the source's files. */
  urls: string[]
}

/** @throws LabError that says what each host did; the reason of `signal` */
export function downloadFromBestSource<Result>(job: DownloadJob<Result>): Promise<Result> {
  const { sources, signal } = job
  const report = (stage: DatasetProgress['stage'], detail: string) =>
    job.onProgress?.({ stage, fraction: Math.max(...sources.map(measureStoredFraction)), detail })
  const onWait = () => report('wait', 'another process is downloading it')
  const onPause = (seconds: number) =>
    report('download', `no host delivers; trying again in ${seconds} s`)
  const mirrors = sources.flatMap(listMirrors)
  const attempt = async () => (await job.findResult()) ?? tryMirrors(job, mirrors)
  const lockFile = `${listPaths(sources[sources.length - 1])[0]}.lock`
  return withLock(lockFile, () => withBackoff(attempt, { signal, onPause }), { signal, onWait })
}

function listMirrors<Result>(source: DownloadSource<Result>): SourceMirror<Result>[] {
  const urlsByFile = source.files.map(({ url, mirrors = [] }) => [url, ...mirrors])
  return Array.from({ length: Math.min(...urlsByFile.map(({ length }) => length)) }, (_, i) => ({
    source,
    urls: urlsByFile.map((urls) => urls[i]),
    countBytes: () => ({ missing: countMissingBytes(source), partial: countPartialBytes(source) }),
  }))
}

/** Tries one mirror after another until a source has given the result, or all have failed. */
async function tryMirrors<Result>(
  job: DownloadJob<Result>,
  mirrors: SourceMirror<Result>[],
): Promise<Result> {
  const { sources, signal, tickMs = TICK_MS } = job
  const initialMissingBytes = sum(sources.map(countMissingBytes))
  for (const mirror of mirrors.filter(({ failure }) => failure?.retry)) {
    mirror.failure = undefined
    mirror.trials = undefined
  }
  for (let mirror = chooseNextMirror(mirrors); mirror; mirror = chooseNextMirror(mirrors)) {
    const { source } = mirror
    const outcome = await downloadMissingFiles(mirror, mirrors, job)
    if (outcome.kind !== 'complete') {
      recordTrial(mirror, tickMs, outcome.kind === 'abandoned' ? undefined : outcome)
      continue
    }
    try {
      const result = await source.use()
      await Promise.all(sources.map(removeFiles))
      return result
    } catch (error) {
      signal?.throwIfAborted()
      if (!(error instanceof LabError)) throw error
      for (const sibling of mirrors.filter((other) => other.source === source))
        recordTrial(sibling, tickMs, { kind: 'wrong', reason: error.message.replace(/\.$/, '') })
    }
  }
  const message = [...new Set(mirrors.map(({ failure }) => failure?.reason))].join('; ')
  const hints = mirrors.flatMap(({ failure }) => failure?.retry ?? [])
  if (hints.length === 0) throw new LabError('dataset', message)
  throw new TransientError('dataset', message, {
    madeProgress: sum(sources.map(countMissingBytes)) < initialMissingBytes,
    retryAfterMs: Math.max(...hints.map(({ retryAfterMs = 0 }) => retryAfterMs)),
  })
}

async function downloadMissingFiles<Result>(
  mirror: SourceMirror<Result>,
  mirrors: readonly Mirror[],
  { onProgress, signal, tickMs = TICK_MS }: DownloadJob<Result>,
): Promise<TransferOutcome> {
  const { folder, files } = mirror.source
  for (const [i, { fileName, bytes, sha256 }] of files.entries()) {
    const file = path.join(folder, fileName)
    if (getFileSize(file) === bytes) continue
    const url = mirror.urls[i]
    const earlierBytes = countBytes(files.slice(0, i))
    const laterBytes = countBytes(files.slice(i + 1))
    const report = (storedBytes: number, awaitedBytes: number) => {
      const progress = {
        storedBytes: earlierBytes + storedBytes,
        awaitedBytes: awaitedBytes + laterBytes,
        bytesPerSecond: mirror.bytesPerSecond ?? 0,
        host: new URL(url).host,
      }
      onProgress?.(describeDownload(progress, countBytes(files)))
    }
    const shouldAbandon = (position: number) =>
      shouldAbandonMirror(mirror, mirrors, {
        position,
        awaitedBytes: bytes - position + laterBytes,
      })
    const target = { url, bytes, sha256, file, host: mirror }
    const outcome = await downloadFile({
      ...target,
      tickMs,
      signal,
      onProgress: report,
      shouldAbandon,
    })
    if (outcome.kind !== 'complete') return outcome
  }
  return { kind: 'complete' }
}

const countBytes = (files: PublishedFile[]) => sum(files.map(({ bytes }) => bytes))

const countPartialBytes = (source: DownloadSource<unknown>) =>
  sum(listPaths(source).map(toPartialPath).map(getFileSize))

const countMissingBytes = (source: DownloadSource<unknown>) =>
  countBytes(source.files) -
  sum(listPaths(source).map((file) => getFileSize(file) || getFileSize(toPartialPath(file))))

const measureStoredFraction = (source: DownloadSource<unknown>) =>
  1 - countMissingBytes(source) / countBytes(source.files)

async function removeFiles(source: DownloadSource<unknown>): Promise<void> {
  if (source.keepsFiles) return
  for (const file of listPaths(source))
    await Promise.all([rm(file, { force: true }), rm(toPartialPath(file), { force: true })])
}

const listPaths = ({ folder, files }: DownloadSource<unknown>) =>
  files.map(({ fileName }) => path.join(folder, fileName))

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
