/*
 * Downloads a file whose size and sha256 are known, from any of its addresses. Because the checksum
 * is pinned, no mirror needs to be trusted, and one can continue what another has begun.
 */

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { copyFile, mkdir, rm, stat, truncate } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../setup/files.mjs'
import { TransientError } from '../../cluster/index.ts'
import { LabError, type PublishedFile } from '../../engine/index.ts'
import type { DownloadProgress } from './download-progress.ts'
import { type Mirror, nextMirror, shouldLeave } from './mirrors.ts'
import { type Outcome, transfer } from './transfer.ts'

export const TICK_MS = 1_000
/**
 * A connection needs a moment to reach its speed, so a mirror is not left before this many ticks.
 */
const MIN_TRIAL_TICKS = 5
/**
 * A mirror whose connection breaks is asked again if it has brought new bytes, up to this many
 * times.
 */
const MAX_BREAKS = 5

export interface Download extends Omit<PublishedFile, 'fileName'> {
  /** where it is stored; unfinished downloads are in `<file>.part` */
  file: string
}

export interface DownloadOptions {
  /** called after each tick, and at the end */
  onProgress?: (progress: DownloadProgress) => void
  signal?: AbortSignal
  /** how often the speed is measured */
  tickMs?: number
  /**
   * Whether to leave this file for another source. Asked only while no other mirror promises more.
   * @param position the byte that the mirror sends next
   */
  shouldLeaveSource?(mirror: Mirror, position: number): boolean
}

/** A download that is left keeps its part, and says how fast its best mirror was. */
export type DownloadResult = { kind: 'complete' } | { kind: 'left'; bytesPerSecond?: number }

/**
 * Downloads a file, or continues an interrupted download. Goes on to another mirror when one is
 * slow or fails. This is one attempt: download-files.ts has the lock and the backoff.
 * @throws LabError `dataset` that says what each mirror did, when all have failed; the reason of
 * `signal` when it fires
 */
export async function download(
  what: Download,
  options: DownloadOptions = {},
): Promise<DownloadResult> {
  await mkdir(path.dirname(what.file), { recursive: true })
  const downloader = new Downloader(what, options)
  return downloader.run().finally(() => downloader.tidyUp())
}

class Downloader {
  private readonly mirrors: Mirror[]
  private readonly part: string
  /** a copy of the part, in which bytes are replaced on trial */
  private readonly trial: string
  private isLeavingSource = false

  constructor(
    private readonly what: Download,
    private readonly options: DownloadOptions,
  ) {
    this.mirrors = [what.url, ...(what.mirrors ?? [])].map((url) => ({ url, breaks: 0 }))
    this.part = `${what.file}.part`
    this.trial = `${what.file}.trial`
  }

  async run(): Promise<DownloadResult> {
    const { bytes } = this.what
    if ((await sizeOf(this.part)) >= bytes) {
      if ((await this.accept(this.part)).kind === 'complete') return { kind: 'complete' }
      await rm(this.part)
    }
    const bytesAtFirst = await sizeOf(this.part)
    for (;;) {
      const start = await sizeOf(this.part)
      const mirror = nextMirror(this.mirrors, { bytes, storedBytes: start })
      if (!mirror) throw this.describeFailure({ madeProgress: start > bytesAtFirst })
      let outcome = await this.fetch(mirror, this.part, start, bytes)
      // A mirror may be left in the moment of its last bytes.
      if ((await sizeOf(this.part)) === bytes) outcome = await this.verify(mirror, start)
      if (outcome.kind === 'complete') {
        this.report(mirror, bytes, bytes)
        return outcome
      }
      if (outcome.kind === 'left' && this.isLeavingSource)
        return { kind: 'left', bytesPerSecond: mirror.bytesPerSecond }
      if (outcome.kind === 'left') continue
      if (outcome.kind === 'wrong') await truncate(this.part, start)
      const hasAdvanced = (await sizeOf(this.part)) > start
      if (hasAdvanced && ++mirror.breaks <= MAX_BREAKS) continue
      mirror.failure = outcome.reason
      mirror.retry = outcome.retry
    }
  }

  private describeFailure({ madeProgress }: { madeProgress: boolean }): LabError {
    const message = this.mirrors.map(({ failure }) => failure).join('; ')
    const waitsMs = this.mirrors.flatMap(({ retry }) => (retry ? (retry.retryAfterMs ?? 0) : []))
    if (waitsMs.length === 0) return new LabError('dataset', message)
    return new TransientError('dataset', message, {
      madeProgress,
      retryAfterMs: Math.max(...waitsMs),
    })
  }

  async tidyUp(): Promise<void> {
    await rm(this.trial, { force: true })
    if ((await sizeOf(this.part)) === 0) await rm(this.part, { force: true })
  }

  private fetch(mirror: Mirror, file: string, start: number, end: number): Promise<Outcome> {
    const { bytes } = this.what
    const { signal, tickMs = TICK_MS, shouldLeaveSource } = this.options
    this.isLeavingSource = false
    const onTick = (position: number, ticks: number) => {
      // When only the beginning is fetched, what follows it is there.
      const storedBytes = Math.max(position, start) + bytes - end
      this.report(mirror, storedBytes, position + bytes - end)
      if (end !== bytes || ticks < MIN_TRIAL_TICKS) return false
      if (shouldLeave(mirror, position, this.mirrors, { bytes, storedBytes })) return true
      this.isLeavingSource = shouldLeaveSource?.(mirror, position) ?? false
      return this.isLeavingSource
    }
    return transfer(mirror, { file, bytes, start, end, tickMs, onTick, signal })
  }

  /**
   * Checks the file that a mirror has completed from `start` on. A wrong checksum does not say
   * whose bytes are wrong, so the mirror is asked for the beginning too. That goes into a copy: if
   * the mirror turns out to be wrong, what the others have sent is still there.
   */
  private async verify(mirror: Mirror, start: number): Promise<Outcome> {
    const outcome = await this.accept(this.part, mirror.url)
    if (outcome.kind === 'complete' || start === 0) return outcome
    await copyFile(this.part, this.trial)
    await truncate(this.part, start)
    const again = await this.fetch(mirror, this.trial, 0, start)
    return again.kind === 'complete' ? this.accept(this.trial, mirror.url) : again
  }

  /** Makes a file the result, if its checksum is right. */
  private async accept(file: string, origin = file): Promise<Outcome> {
    const { bytes, sha256: expected } = this.what
    const sha256 = await sha256OfFile(file, this.options.signal)
    if (sha256 !== expected)
      return {
        kind: 'wrong',
        reason: `${origin}: sha256 of bytes 0 to ${bytes} is ${sha256}, expected ${expected}`,
      }
    await renameWithRetries(file, this.what.file)
    await rm(this.part, { force: true })
    return { kind: 'complete' }
  }

  private report({ url, bytesPerSecond = 0 }: Mirror, storedBytes: number, position: number): void {
    this.options.onProgress?.({
      storedBytes,
      awaitedBytes: this.what.bytes - position,
      bytesPerSecond,
      host: new URL(url).host,
    })
  }
}

async function sha256OfFile(file: string, signal?: AbortSignal): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(file, { signal })) hash.update(chunk)
  return hash.digest('hex')
}

const sizeOf = (file: string) =>
  stat(file).then(
    (info) => info.size,
    () => 0,
  )
