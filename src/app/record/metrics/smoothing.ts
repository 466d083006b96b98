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
 * Computes the exponential moving average of `values` with the decay 1 - 1 / `windowSize`, and
 * returns it at the given indices. It has the bias correction of Adam (Kingma and Ba, 2015, section
 * 3). Values that are not finite are returned unchanged and do not influence others.
 * @param indices ascending indices into `values`
 */
export function computeMovingAverage(
  values: ArrayLike<number>,
  indices: readonly number[],
  windowSize: number,
): number[] {
  const decay = 1 - 1 / windowSize
  const smoothedValues: number[] = []
  let average = 0
  let decayPower = 1
  for (let i = 0; i < values.length && smoothedValues.length < indices.length; i++) {
    const value = values[i]
    const isFiniteValue = Number.isFinite(value)
    if (isFiniteValue) {
      average = decay * average + (1 - decay) * value
      decayPower *= decay
    }
    if (i === indices[smoothedValues.length])
      smoothedValues.push(isFiniteValue ? average / (1 - decayPower) : value)
  }
  return smoothedValues
}
