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
  const kept = lastMean?.deref()
  if (kept?.length === mean.length && kept.every((value, i) => value === mean[i])) return kept
  lastMean = new WeakRef(mean)
  return mean
}

/**
 * Measures how far a worker goes its own way: the cosine between its update and the mean update,
 * from one evaluation to the next. Keeps two models in memory.
 */
export class Drift {
  constructor(private before: EvaluatedModels | null = null) {}

  /** The models of the last evaluation, which must not be changed; null before the first. */
  get last(): EvaluatedModels | null {
    return this.before
  }

  /**
   * Takes this worker's model and the mean over all `size` workers, which it keeps, so they must
   * not be changed. Returns null if there is nothing to compare: at first, after the number of
   * workers has changed, and if one of the updates is zero.
   */
  next(own: Float32Array, mean: Float32Array, size: number): number | null {
    const { before } = this
    this.before = { own, mean: deduplicateMean(mean), size }
    if (before?.size !== size) return null
    let product = 0
    let ownSquared = 0
    let meanSquared = 0
    for (let i = 0; i < own.length; i++) {
      const update = own[i] - before.own[i]
      const meanUpdate = mean[i] - before.mean[i]
      product += update * meanUpdate
      ownSquared += update * update
      meanSquared += meanUpdate * meanUpdate
    }
    const norms = Math.sqrt(ownSquared) * Math.sqrt(meanSquared)
    return norms > 0 ? product / norms : null
  }
}
