/*
 * Downloads a file whose size and sha256 are known, from any of its mirrors. Because the checksum
 * is pinned, no mirror needs to be trusted, and one can continue what another has begun. The speed
 * is measured once per tick, and a slow mirror is abandoned for a better one.
 */

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { copyFile, mkdir, rm, stat, truncate } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../setup/files.mjs'
import { TransientError } from '../../cluster/index.ts'
import { LabError, type PublishedFile } from '../../engine/index.ts'
import type { DownloadProgress } from './download-progress.ts'
import { chooseNextMirror, type Mirror, shouldAbandonMirror } from './mirrors.ts'
import { type TransferOutcome, transferRange } from './transfer.ts'

export const DOWNLOAD_TICK_MS = 1_000
/**
 * A connection needs a moment to reach its speed, so no mirror is abandoned before this many ticks.
 */
const MIN_TRIAL_TICKS = 5
/**
 * A mirror whose connection breaks is asked again, up to this many times, if it has delivered new
 * bytes.
 */
const MAX_BROKEN_CONNECTIONS = 5

export interface DownloadTarget extends Omit<PublishedFile, 'fileName'> {
  /** The path of the finished file. An unfinished download is in `<file>.part`. */
  file: string
}

export interface DownloadOptions {
  /** Called after each tick, and at the end. */
  onProgress?: (progress: DownloadProgress) => void
  signal?: AbortSignal
  /** How often the speed is measured. */
  tickMs?: number
  /**
   * Whether to abandon this file for another source of the same data (download-files.ts). This is
   * asked only while no other mirror looks faster.
   * @param position the byte that the mirror sends next
   */
  shouldAbandonSource?(mirror: Mirror, position: number): boolean
}

/** An abandoned download keeps its partial file, and reports the speed of its best mirror. */
export type DownloadResult = { kind: 'complete' } | { kind: 'abandoned'; bytesPerSecond?: number }

/**
 * Downloads a file, or continues an interrupted download. Goes on to another mirror when one is
 * slow or fails. This is one attempt: download-files.ts has the lock and the backoff.
 * @throws LabError `dataset` that says what each mirror did, when all have failed; the reason of
 * `signal` when it fires
 */
export async function downloadFile(
  target: DownloadTarget,
  options: DownloadOptions = {},
): Promise<DownloadResult> {
  await mkdir(path.dirname(target.file), { recursive: true })
  const downloader = new Downloader(target, options)
  return downloader.run().finally(() => downloader.removeTemporaryFiles())
}

class Downloader {
  private readonly mirrors: Mirror[]
  private readonly partialPath: string
  /** A copy of the partial file, whose beginning is downloaded again after a wrong checksum. */
  private readonly retryPath: string
  private isAbandoningSource = false

  constructor(
    private readonly target: DownloadTarget,
    private readonly options: DownloadOptions,
  ) {
    this.mirrors = [target.url, ...(target.mirrors ?? [])].map((url) => ({ url, breakCount: 0 }))
    this.partialPath = `${target.file}.part`
    this.retryPath = `${target.file}.trial`
  }

  async run(): Promise<DownloadResult> {
    const { bytes } = this.target
    if ((await getFileSize(this.partialPath)) >= bytes) {
      if ((await this.acceptIfIntact(this.partialPath)).kind === 'complete')
        return { kind: 'complete' }
      await rm(this.partialPath)
    }
    const initialBytes = await getFileSize(this.partialPath)
    for (;;) {
      const startByte = await getFileSize(this.partialPath)
      const mirror = chooseNextMirror(this.mirrors, { bytes, storedBytes: startByte })
      if (!mirror) throw this.createFailureError({ madeProgress: startByte > initialBytes })
      let outcome = await this.fetchRange(mirror, this.partialPath, startByte, bytes)
      // The file may be complete even if the mirror was abandoned just then.
      if ((await getFileSize(this.partialPath)) === bytes)
        outcome = await this.verify(mirror, startByte)
      if (outcome.kind === 'complete') {
        this.reportProgress(mirror, bytes, bytes)
        return outcome
      }
      if (outcome.kind === 'abandoned' && this.isAbandoningSource)
        return { kind: 'abandoned', bytesPerSecond: mirror.bytesPerSecond }
      if (outcome.kind === 'abandoned') continue
      if (outcome.kind === 'wrong') await truncate(this.partialPath, startByte)
      const hasAdvanced = (await getFileSize(this.partialPath)) > startByte
      if (hasAdvanced && ++mirror.breakCount <= MAX_BROKEN_CONNECTIONS) continue
      mirror.failure = outcome.reason
      mirror.retry = outcome.retry
    }
  }

  private createFailureError({ madeProgress }: { madeProgress: boolean }): LabError {
    const message = this.mirrors.map(({ failure }) => failure).join('; ')
    const retryDelaysMs = this.mirrors.flatMap(({ retry }) =>
      retry ? (retry.retryAfterMs ?? 0) : [],
    )
    if (retryDelaysMs.length === 0) return new LabError('dataset', message)
    return new TransientError('dataset', message, {
      madeProgress,
      retryAfterMs: Math.max(...retryDelaysMs),
    })
  }

  async removeTemporaryFiles(): Promise<void> {
    await rm(this.retryPath, { force: true })
    if ((await getFileSize(this.partialPath)) === 0) await rm(this.partialPath, { force: true })
  }

  /** Downloads the bytes from `start` up to `end` into a file. */
  private fetchRange(
    mirror: Mirror,
    file: string,
    startByte: number,
    endByte: number,
  ): Promise<TransferOutcome> {
    const { bytes } = this.target
    const { signal, tickMs = DOWNLOAD_TICK_MS, shouldAbandonSource } = this.options
    this.isAbandoningSource = false
    const onTick = (position: number, tickCount: number) => {
      // If only the beginning is downloaded again, the bytes after `end` are already stored.
      const storedBytes = Math.max(position, startByte) + bytes - endByte
      this.reportProgress(mirror, storedBytes, position + bytes - endByte)
      if (endByte !== bytes || tickCount < MIN_TRIAL_TICKS) return false
      if (shouldAbandonMirror(mirror, position, this.mirrors, { bytes, storedBytes })) return true
      this.isAbandoningSource = shouldAbandonSource?.(mirror, position) ?? false
      return this.isAbandoningSource
    }
    return transferRange(mirror, {
      file,
      bytes,
      start: startByte,
      end: endByte,
      tickMs,
      onTick,
      signal,
    })
  }

  /**
   * Checks the file that a mirror has completed from `start` on. A wrong checksum does not say
   * whose bytes are wrong, so the mirror is asked for the beginning too. That goes into a copy: if
   * the mirror turns out to be wrong, what the others have sent is still there.
   */
  private async verify(mirror: Mirror, startByte: number): Promise<TransferOutcome> {
    const outcome = await this.acceptIfIntact(this.partialPath, mirror.url)
    if (outcome.kind === 'complete' || startByte === 0) return outcome
    await copyFile(this.partialPath, this.retryPath)
    await truncate(this.partialPath, startByte)
    const retryOutcome = await this.fetchRange(mirror, this.retryPath, 0, startByte)
    return retryOutcome.kind === 'complete'
      ? this.acceptIfIntact(this.retryPath, mirror.url)
      : retryOutcome
  }

  /** Renames a file to the target if its checksum is right. */
  private async acceptIfIntact(file: string, origin = file): Promise<TransferOutcome> {
    const { bytes, sha256: expectedSha256 } = this.target
    const sha256 = await computeFileSha256(file, this.options.signal)
    if (sha256 !== expectedSha256)
      return {
        kind: 'wrong',
        reason: `${origin}: sha256 of bytes 0 to ${bytes} is ${sha256}, expected ${expectedSha256}`,
      }
    await renameWithRetries(file, this.target.file)
    await rm(this.partialPath, { force: true })
    return { kind: 'complete' }
  }

  private reportProgress(
    { url, bytesPerSecond = 0 }: Mirror,
    storedBytes: number,
    position: number,
  ): void {
    this.options.onProgress?.({
      storedBytes,
      awaitedBytes: this.target.bytes - position,
      bytesPerSecond,
      host: new URL(url).host,
    })
  }
}

async function computeFileSha256(file: string, signal?: AbortSignal): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(file, { signal })) hash.update(chunk)
  return hash.digest('hex')
}

const getFileSize = (file: string) =>
  stat(file).then(
    (info) => info.size,
    () => 0,
  )
