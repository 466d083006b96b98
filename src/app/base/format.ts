/*
 * Formats numbers, sizes, durations and dates for display.
 */

// Formatters are created once: creating one takes longer than formatting all labels of a chart.
const integerFormat = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 })
const threeDigitFormat = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 })
const fourDigitFormat = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 4 })

/** Formats a whole number: 12,345. */
export const formatCount = (value: number) => integerFormat.format(value)

/** Formats a value on an axis, with at most four significant digits. */
export const formatAxisValue = (value: number) => fourDigitFormat.format(value)

/**
 * Formats a number with three significant digits, and with an exponent only if it would be long
 * otherwise: 0.0231, 1.23, 45.6, 12,345.
 */
export function formatNumber(value: number): string {
  if (Number.isNaN(value)) return 'not a number'
  if (!Number.isFinite(value)) return value > 0 ? '∞' : '-∞'
  const magnitude = Math.abs(value)
  if (magnitude !== 0 && (magnitude < 1e-3 || magnitude >= 1e9)) return value.toExponential(2)
  return (magnitude >= 1_000 ? integerFormat : threeDigitFormat).format(value)
}

const RIGHT_TO_LEFT_PATTERN =
  /[\p{Script=Hebrew}\p{Script=Arabic}\p{Script=Syriac}\p{Script=Thaana}\p{Script=Nko}]/u

/**
 * Wraps a right-to-left name in invisible Unicode isolates, so that its punctuation and digits stay
 * with it inside an English sentence.
 */
export const isolateBidi = (name: string) =>
  RIGHT_TO_LEFT_PATTERN.test(name) ? `\u2068${name}\u2069` : name

/** Formats a fraction as a percentage with one decimal: 53.4 %. */
export const formatPercent = (fraction: number) => `${(fraction * 100).toFixed(1)} %`

/**
 * Formats bits per character: 2.31. It has two decimals, because good and bad language models
 * differ by only one or two bits.
 */
export const formatBits = (bits: number) => bits.toFixed(2)

/** Formats a size in decimal units, as is usual for networks: 812 B, 1.2 kB, 34.5 MB, 1.20 GB. */
export function formatBytes(bytes: number): string {
  if (bytes < 1e3) return `${formatCount(bytes)} B`
  if (bytes < 1e6) return `${(bytes / 1e3).toFixed(1)} kB`
  if (bytes < 1e9) return `${(bytes / 1e6).toFixed(1)} MB`
  return `${(bytes / 1e9).toFixed(2)} GB`
}

/** Formats a duration: 8.4 s, 1 min 05 s, 2 h 03 min. */
export function formatDuration(seconds: number): string {
  if (seconds < 60) return `${seconds.toFixed(1)} s`
  const wholeSeconds = Math.floor(seconds)
  if (wholeSeconds < 3_600)
    return `${Math.floor(wholeSeconds / 60)} min ${String(wholeSeconds % 60).padStart(2, '0')} s`
  return `${Math.floor(wholeSeconds / 3_600)} h ${String(Math.floor((wholeSeconds % 3_600) / 60)).padStart(2, '0')} min`
}

export const formatRate = (perSecond: number, unit = 'images') =>
  `${perSecond < 10 ? perSecond.toFixed(1) : formatCount(perSecond)} ${unit}/s`

const dateTimeFormat = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric',
  month: 'short',
  hour: '2-digit',
  minute: '2-digit',
  hour12: false,
})

/** Formats a date in local time: 21 Nov, 16:04. */
export const formatDateTime = (atMs: number) => dateTimeFormat.format(atMs)

/** Rounds to hundredths of a pixel. */
export const roundPixels = (pixels: number): number => Math.round(pixels * 100) / 100

export const capitalize = (text: string) => text.charAt(0).toUpperCase() + text.slice(1)
