import { isEmbedded } from './embedded.ts'
import { formatBytes } from './format.ts'

/** The part of `Storage` that the page uses, for small values. */
export type SmallStorage = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>

/**
 * Called when a value does not fit into the storage and stays in memory, so that it is lost with
 * the page.
 */
let onFull = (_: unknown) => {}
export function watchFullStorage(tell: (error: unknown) => void): void {
  onFull = tell
}

/**
 * Keeps values in memory if the browser does not store them. Where site data is blocked, even
 * reading `localStorage` throws.
 */
function orMemory(open: () => Storage): SmallStorage {
  const memory = new Map<string, string>()
  const attempt = <T>(use: (storage: Storage) => T): T | null => {
    try {
      return isEmbedded ? null : use(open())
    } catch (error) {
      if (isFull(error)) onFull(error)
      return null
    }
  }
  return {
    getItem: (key) => memory.get(key) ?? attempt((storage) => storage.getItem(key)),
    setItem(key, value) {
      memory.set(key, value)
      attempt((storage) => {
        storage.setItem(key, value)
        memory.delete(key)
      })
    },
    removeItem(key) {
      memory.delete(key)
      attempt((storage) => storage.removeItem(key))
    },
  }
}

/** Shared by all tabs of this browser. */
export const browserStorage = orMemory(() => localStorage)
/** For this tab only. Survives a reload. */
export const tabStorage = orMemory(() => sessionStorage)

const ASKED_KEY = 'tabswarm-asked-to-keep'
const ASK_EVERY_MS = 30 * 24 * 3_600_000

/**
 * Asks the browser not to delete what this page has stored when the disk gets full. Firefox asks
 * the user; Chrome decides by how often the page is visited, so a later question may succeed.
 */
export async function askToKeep(): Promise<void> {
  const { storage } = navigator
  if (
    isEmbedded ||
    !storage?.persist ||
    Date.now() - Number(browserStorage.getItem(ASKED_KEY)) < ASK_EVERY_MS ||
    (await storage.persisted())
  )
    return
  browserStorage.setItem(ASKED_KEY, String(Date.now()))
  await storage.persist()
}

/**
 * Whether this browser deletes what a page has stored after seven days of use without a visit.
 * Those with Apple's engine do, except for pages on the home screen, whose days count only when
 * they are used.
 */
export const forgetsAfterAWeek = (): boolean =>
  navigator.vendor === 'Apple Computer, Inc.' && !matchMedia('(display-mode: standalone)').matches

/** False if the browser blocks site data: then nothing survives a reload. */
export function keepsData(): boolean {
  try {
    localStorage.getItem('')
    return true
  } catch {
    return false
  }
}

/** Whether the browser has refused to store something because there is no room for it. */
export const isFull = (error: unknown): boolean =>
  error instanceof DOMException &&
  (error.name === 'QuotaExceededError' || error.name === 'NS_ERROR_DOM_QUOTA_REACHED')

/**
 * Says why the browser has not stored something, in a clause that can follow a colon. Browsers
 * often give no reason, or one for programmers.
 * @param bytes size of what should have been stored, if known
 */
export async function storageProblem(error: unknown, bytes?: number): Promise<string> {
  if (isFull(error)) return fullStorage(bytes)
  const { name, message } =
    error instanceof Error || error instanceof DOMException
      ? error
      : { name: '', message: String(error) }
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

async function fullStorage(bytes: number | undefined): Promise<string> {
  // Browsers offer no estimate on plain http, and Chromium always claims that 10 GB are free.
  const { usage, quota } = (await navigator.storage?.estimate?.().catch(() => null)) ?? {}
  const needed = bytes === undefined ? [] : [`${formatBytes(bytes)} needed`]
  const free = Math.max(0, (quota ?? Number.NaN) - (usage ?? 0))
  const figures = [
    ...needed,
    ...(free < (bytes ?? Number.POSITIVE_INFINITY) ? [`${formatBytes(free)} free`] : []),
  ].join(', ')
  return `the browser has no more room for this page${figures && ` (${figures})`}. Delete runs in the “Runs” view, or free space on the disk`
}
