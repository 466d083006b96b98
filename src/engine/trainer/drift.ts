/** The models of one evaluation, kept for comparison with the next one. */
export interface EvaluatedModels {
  own: Float32Array
  mean: Float32Array
  /** number of workers in the mean */
  size: number
}

/** The mean that a worker of this thread has kept last. */
let lastMean: WeakRef<Float32Array> | null = null

/**
 * Returns an array with the same values that simulated workers can have in common: all have the
 * same mean, bit by bit.
 */
function deduplicateMean(mean: Float32Array): Float32Array {
  const sharedMean = lastMean?.deref()
  if (sharedMean?.length === mean.length && sharedMean.every((value, i) => value === mean[i]))
    return sharedMean
  lastMean = new WeakRef(mean)
  return mean
}

/**
 * Measures how far a worker goes its own way: the cosine between its update and the mean update,
 * from one evaluation to the next. Keeps two models in memory.
 */
export class Drift {
  constructor(private previous: EvaluatedModels | null = null) {}

  /** The models of the last evaluation, which must not be changed; null before the first. */
  get last(): EvaluatedModels | null {
    return this.previous
  }

  /**
   * Takes this worker's model and the mean over all `size` workers, which it keeps, so they must
   * not be changed. Returns null if there is nothing to compare: at first, after the number of
   * workers has changed, and if one of the updates is zero.
   */
  measure(own: Float32Array, mean: Float32Array, size: number): number | null {
    const { previous } = this
    this.previous = { own, mean: deduplicateMean(mean), size }
    if (previous?.size !== size) return null
    let product = 0
    let ownSquared = 0
    let meanSquared = 0
    for (let i = 0; i < own.length; i++) {
      const update = own[i] - previous.own[i]
      const meanUpdate = mean[i] - previous.mean[i]
      product += update * meanUpdate
      ownSquared += update * update
      meanSquared += meanUpdate * meanUpdate
    }
    const norms = Math.sqrt(ownSquared) * Math.sqrt(meanSquared)
    return norms > 0 ? product / norms : null
  }
}
