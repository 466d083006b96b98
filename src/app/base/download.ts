/**
 * The limit on the characters of a run's name in a file name. File systems allow 255 bytes, and a
 * character may need four.
 */
const MAX_NAME_LENGTH = 50

/**
 * Returns a file name for a run, without an extension, that every operating system allows:
 * "tabswarm D-SUM ring 6 workers alpha 0.5 2026-12-20".
 */
export function buildRunFileName(runName: string, atMs: number): string {
  const safeName = runName
    .normalize('NFC')
    .replaceAll('α', 'alpha')
    .replace(/[^\p{L}\p{M}\p{N}.+-]+/gu, ' ')
  const shortName = [...safeName].slice(0, MAX_NAME_LENGTH).join('').trim()
  const date = new Date(atMs)
  const day = [date.getFullYear(), date.getMonth() + 1, date.getDate()]
    .map((part) => String(part).padStart(2, '0'))
    .join('-')
  return ['tabswarm', shortName, day].filter((part) => part !== '').join(' ')
}

/** The browser gets this long to begin a download before its URL is revoked. */
const REVOKE_DELAY_MS = 10_000

/** Downloads a file to the user's device. */
export function downloadFile(name: string, file: Blob): void {
  const url = URL.createObjectURL(file)
  const anchor = document.createElement('a')
  anchor.href = url
  anchor.download = name
  anchor.click()
  setTimeout(() => URL.revokeObjectURL(url), REVOKE_DELAY_MS)
}
