import { afterEach, expect, it, vi } from 'vitest'
import { browserStorage, canStoreData, describeStorageError, tabStorage } from './storage.ts'

afterEach(() => vi.unstubAllGlobals())

/** Imitates a browser that blocks site data: even reading the property throws. */
function blockStorage(): void {
  const blocked = () => {
    throw new DOMException('Access is denied for this document.', 'SecurityError')
  }
  for (const name of ['localStorage', 'sessionStorage']) {
    vi.stubGlobal(name, null)
    Object.defineProperty(globalThis, name, { configurable: true, get: blocked })
  }
}

it('goes on in memory where the browser blocks site data', () => {
  blockStorage()
  expect(canStoreData()).toBe(false)
  for (const storage of [browserStorage, tabStorage]) {
    expect(storage.getItem('blocked')).toBeNull()
    storage.setItem('blocked', 'a')
    expect(storage.getItem('blocked')).toBe('a')
    storage.removeItem('blocked')
    expect(storage.getItem('blocked')).toBeNull()
  }
})

it('keeps in memory only what does not fit, and reads what other tabs have written', () => {
  const kept = new Map([['other', 'from another tab']])
  vi.stubGlobal('localStorage', {
    getItem: (key: string) => kept.get(key) ?? null,
    setItem(key: string, value: string) {
      if (value.length > 10) throw new DOMException('full', 'QuotaExceededError')
      kept.set(key, value)
    },
  })
  expect(canStoreData()).toBe(true)
  expect(browserStorage.getItem('other')).toBe('from another tab')
  browserStorage.setItem('a', 'much too long')
  expect(browserStorage.getItem('a')).toBe('much too long')
  browserStorage.setItem('a', 'short')
  kept.set('a', 'newer')
  expect(browserStorage.getItem('a')).toBe('newer')
})

afterEach(() => vi.unstubAllGlobals())

it('a full storage says how much is needed and free, and what to delete', async () => {
  const full = new DOMException('', 'QuotaExceededError')
  vi.stubGlobal('navigator', {
    storage: { estimate: async () => ({ usage: 90_000_000, quota: 91_000_000 }) },
  })
  const room = 'the browser has no more room for this page'
  const advice = 'Delete runs for good in the “Runs” view, or free space on the disk'
  expect(await describeStorageError(full, 3_200_000)).toBe(
    `${room} (3.2 MB needed, 1.0 MB free). ${advice}`,
  )
  expect(await describeStorageError(full, 900_000), 'an estimate that cannot be true').toBe(
    `${room} (900.0 kB needed). ${advice}`,
  )
  vi.stubGlobal('navigator', {})
  expect(await describeStorageError(full)).toBe(`${room}. ${advice}`)
})

it.each([
  [
    new DOMException('BlobURLs are not yet supported.', 'DataCloneError'),
    'this browser cannot store files, perhaps because the window is private',
  ],
  [
    new DOMException('', 'UnknownError'),
    'the browser refuses to store data for this page, perhaps because the window is private',
  ],
  [new DOMException('', 'AbortError'), 'AbortError'],
  [new Error('disk I/O error. '), 'disk I/O error'],
  ['', 'the browser gives no reason'],
])('%s gives a reason', async (error, reason) => {
  expect(await describeStorageError(error)).toBe(reason)
})
