/*
 * Downloads a file whose size and sha256 are known, from one host. Because the checksum is pinned,
 * no host needs to be trusted, and one can continue what another has begun.
 */

import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { copyFile, mkdir, rm, truncate } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../setup/files.mjs'
import { type HostFacts, type TransferOutcome, transferRange } from './transfer.ts'

/**
 * A connection needs a moment to reach its speed, so no host is abandoned before this many ticks.
 */
const MIN_TRIAL_TICKS = 5
/** After a broken connection that has brought new bytes, a host is asked again this many times. */
const MAX_BROKEN_CONNECTIONS = 5

export interface FileDownload {
  url: string
  bytes: number
  sha256: string
  /** The path of the finished file. */
  file: string
  /** Receives what is measured. */
  host: HostFacts
  /** How often the speed is measured. */
  tickMs: number
  /** @param awaitedBytes more than is missing, while the host resends what is stored */
  onProgress(storedBytes: number, awaitedBytes: number): void
  /** @param position the byte that the host sends next */
  shouldAbandon(position: number): boolean
  signal?: AbortSignal
}

/** Where an unfinished download is kept. */
export const toPartialPath = (file: string) => `${file}.part`

export const getFileSize = (file: string) => statSync(file, { throwIfNoEntry: false })?.size ?? 0

/**
 * Downloads a file, or continues an interrupted download.
 * @throws the reason of `signal`; errors of the disk
 */
export async function downloadFile(download: FileDownload): Promise<TransferOutcome> {
  const { file, bytes } = download
  const partialPath = toPartialPath(file)
  await mkdir(path.dirname(file), { recursive: true })
  if (getFileSize(partialPath) >= bytes) {
    const outcome = await acceptIfIntact(download, partialPath)
    if (outcome.kind === 'complete') return outcome
    await rm(partialPath)
  }
  try {
    for (let breakCount = 0; ; breakCount++) {
      const start = getFileSize(partialPath)
      let outcome = await fetchRange(download, partialPath, start, bytes)
      // The file may be complete even if the host was abandoned just then.
      if (getFileSize(partialPath) === bytes) outcome = await verify(download, start)
      if (outcome.kind === 'wrong') await truncate(partialPath, start)
      const hasAdvanced = outcome.kind === 'broken' && getFileSize(partialPath) > start
      if (!hasAdvanced || breakCount === MAX_BROKEN_CONNECTIONS) return outcome
    }
  } finally {
    if (getFileSize(partialPath) === 0) await rm(partialPath, { force: true })
  }
}

/** Downloads the bytes from `start` up to `end` into a file. */
function fetchRange(download: FileDownload, file: string, start: number, end: number) {
  // If only the beginning is downloaded again, the bytes after `end` are already stored.
  const bytesAfterEnd = download.bytes - end
  const onTick = (position: number, tickCount: number) => {
    download.onProgress(Math.max(position, start) + bytesAfterEnd, end - position)
    return bytesAfterEnd === 0 && tickCount >= MIN_TRIAL_TICKS && download.shouldAbandon(position)
  }
  return transferRange({ ...download, file, start, end, onTick })
}

/**
 * Checks the file that a host has completed from `start` on. A wrong checksum does not say whose
 * bytes are wrong, so the host is asked for the beginning too. That goes into a copy: if the host
 * turns out to be wrong, what the others have sent is still there.
 */
async function verify(download: FileDownload, start: number): Promise<TransferOutcome> {
  const partialPath = toPartialPath(download.file)
  const outcome = await acceptIfIntact(download, partialPath)
  if (outcome.kind === 'complete' || start === 0) return outcome
  const copyPath = `${download.file}.trial`
  try {
    await copyFile(partialPath, copyPath)
    await truncate(partialPath, start)
    const beginning = await fetchRange(download, copyPath, 0, start)
    return beginning.kind === 'complete' ? await acceptIfIntact(download, copyPath) : beginning
  } finally {
    await rm(copyPath, { force: true })
  }
}

/** Makes a candidate the finished file if its checksum is right. */
async function acceptIfIntact(
  { url, bytes, sha256, file, signal, onProgress }: FileDownload,
  candidate: string,
): Promise<TransferOutcome> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(candidate, { signal })) hash.update(chunk)
  const actual = hash.digest('hex')
  if (actual !== sha256)
    return {
      kind: 'wrong',
      reason: `${url}: sha256 of bytes 0 to ${bytes} is ${actual}, expected ${sha256}`,
    }
  await renameWithRetries(candidate, file)
  await rm(toPartialPath(file), { force: true })
  onProgress(bytes, 0)
  return { kind: 'complete' }
}
