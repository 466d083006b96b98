/*
 * Wraps localStorage and sessionStorage so that the page works where they are blocked or full, and
 * explains storage errors to the user.
 */

import { isEmbedded } from './embedded.ts'
import { formatBytes } from './format.ts'

/** The part of `Storage` that the page uses, for small values. */
export type SmallStorage = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>

/**
 * Called when a value does not fit into the storage and stays in memory, so that it is lost with
 * the page.
 */
let onFull = (_: unknown) => {}
export function watchFullStorage(listener: (error: unknown) => void): void {
  onFull = listener
}

/**
 * Keeps values in memory if the browser does not store them. Where site data is blocked, even
 * reading `localStorage` throws.
 */
function withMemoryFallback(getStorage: () => Storage): SmallStorage {
  const unstoredValues = new Map<string, string>()
  const tryStorage = <T>(operation: (storage: Storage) => T): T | null => {
    try {
      // A page that is embedded in another site keeps everything in memory.
      return isEmbedded ? null : operation(getStorage())
    } catch (error) {
      if (isQuotaError(error)) onFull(error)
      return null
    }
  }
  return {
    getItem: (key) => unstoredValues.get(key) ?? tryStorage((storage) => storage.getItem(key)),
    setItem(key, value) {
      unstoredValues.set(key, value)
      tryStorage((storage) => {
        storage.setItem(key, value)
        unstoredValues.delete(key)
      })
    },
    removeItem(key) {
      unstoredValues.delete(key)
      tryStorage((storage) => storage.removeItem(key))
    },
  }
}

/** Shared by all tabs of this browser. */
export const browserStorage = withMemoryFallback(() => localStorage)
/** For this tab only. Survives a reload. */
export const tabStorage = withMemoryFallback(() => sessionStorage)

const LAST_PERSIST_REQUEST_KEY = 'tabswarm-asked-to-keep'
const PERSIST_REQUEST_INTERVAL_MS = 30 * 24 * 3_600_000

/**
 * Asks the browser not to delete this page's data when the disk gets full. Firefox prompts the
 * user, so this asks at most once a month. Chrome decides by how often the page is visited, so a
 * later request may succeed.
 */
export async function requestPersistentStorage(): Promise<void> {
  const { storage } = navigator
  if (isEmbedded || !storage?.persist) return
  const lastRequestAtMs = Number(browserStorage.getItem(LAST_PERSIST_REQUEST_KEY))
  if (Date.now() - lastRequestAtMs < PERSIST_REQUEST_INTERVAL_MS) return
  if (await storage.persisted()) return
  browserStorage.setItem(LAST_PERSIST_REQUEST_KEY, String(Date.now()))
  await storage.persist()
}

/**
 * Whether this browser deletes a site's data after seven days of browser use without a visit.
 * WebKit does, except for pages that are installed on the home screen.
 */
export const isStorageEvictedAfterAWeek = (): boolean =>
  navigator.vendor === 'Apple Computer, Inc.' && !matchMedia('(display-mode: standalone)').matches

/** False if the browser blocks site data: then nothing survives a reload. */
export function canStoreData(): boolean {
  try {
    localStorage.getItem('')
    return true
  } catch {
    return false
  }
}

/** Whether the browser has refused to store something because there is no room for it. */
export function isQuotaError(error: unknown): boolean {
  const cause = findBrowserError(error)
  return cause instanceof DOMException && cause.name === 'QuotaExceededError'
}

/** Dexie wraps the browser's error. */
const findBrowserError = (error: unknown): unknown =>
  error instanceof Error && 'inner' in error && error.inner ? findBrowserError(error.inner) : error

/**
 * Says why the browser has not stored something, in a clause that can follow a colon. Browsers
 * often give no reason, or one for programmers.
 * @param bytes size of what should have been stored, if known
 */
export async function describeStorageError(error: unknown, bytes?: number): Promise<string> {
  if (isQuotaError(error)) return describeFullStorage(bytes)
  const cause = findBrowserError(error)
  const { name, message } =
    cause instanceof Error || cause instanceof DOMException
      ? cause
      : { name: '', message: String(cause) }
  const reason = message.replace(/[\s.]+$/, '')
  switch (name) {
    // WebKit in private windows, for Blobs.
    case 'DataCloneError':
      return 'this browser cannot store files, perhaps because the window is private'
    // Private windows, blocked site data, and disks that fail.
    case 'SecurityError':
    case 'InvalidStateError':
    case 'UnknownError':
      return `the browser refuses to store data for this page, perhaps because the window is private${reason && ` (${reason})`}`
    default:
      return reason || name || 'the browser gives no reason'
  }
}

async function describeFullStorage(bytes: number | undefined): Promise<string> {
  // Browsers offer no estimate on plain http, and Chromium always claims that 10 GB are free.
  const { usage, quota } = (await navigator.storage?.estimate?.().catch(() => null)) ?? {}

  const freeBytes = Math.max(0, (quota ?? Number.NaN) - (usage ?? 0))
  const sizes: string[] = []
  if (bytes !== undefined) sizes.push(`${formatBytes(bytes)} needed`)
  // Without an estimate, the free space is NaN and is left out.
  if (freeBytes < (bytes ?? Number.POSITIVE_INFINITY)) sizes.push(`${formatBytes(freeBytes)} free`)
  const sizesText = sizes.join(', ')
  return `the browser has no more room for this page${sizesText && ` (${sizesText})`}. Delete runs for good in the “Runs” view, or free space on the disk`
}
