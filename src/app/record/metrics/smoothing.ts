/** How strongly lines are smoothed. */
export const smoothings = ['off', 'moderate', 'strong'] as const
export type Smoothing = (typeof smoothings)[number]

/**
 * About this many recent values influence each smoothed one. Evaluations are fewer than steps, and
 * are means already, so they need less smoothing.
 */
export const smoothingWindows = {
  steps: { off: 1, moderate: 10, strong: 50 },
  evaluations: { off: 1, moderate: 3, strong: 8 },
} satisfies Record<string, Record<Smoothing, number>>

/**
 * Exponential moving average of a line at some of its positions, corrected for the few values at
 * the beginning (Kingma and Ba, Adam, 2015, section 3). The share of the past in each value is 1 -
 * 1 / `window`. Values that are not finite are returned unchanged and do not influence others.
 * @param places ascending indices into `values`
 */
export function smoothedAt(
  values: ArrayLike<number>,
  places: readonly number[],
  window: number,
): number[] {
  const weight = 1 - 1 / window
  const smoothed: number[] = []
  let average = 0
  let missing = 1
  for (let i = 0; i < values.length && smoothed.length < places.length; i++) {
    const value = values[i]
    const counts = Number.isFinite(value)
    if (counts) {
      average = weight * average + (1 - weight) * value
      missing *= weight
    }
    if (i === places[smoothed.length]) smoothed.push(counts ? average / (1 - missing) : value)
  }
  return smoothed
}
