/** The models of one evaluation, kept for comparison with the next one. */
export interface EvaluatedModels {
  own: Float32Array
  mean: Float32Array
  /** The number of workers in the mean. */
  size: number
}

/** The most recent mean model of any worker in this thread. */
let lastMean: WeakRef<Float32Array> | null = null

/**
 * Returns the array of another simulated worker if it has the same values, and otherwise `mean`.
 * All workers compute a bitwise equal mean, so they can share one copy and save memory.
 */
function deduplicateMean(mean: Float32Array): Float32Array {
  const sharedMean = lastMean?.deref()
  if (sharedMean?.length === mean.length && sharedMean.every((value, i) => value === mean[i]))
    return sharedMean
  lastMean = new WeakRef(mean)
  return mean
}

/**
 * Measures a worker's drift: the cosine between its update and the mean update of all workers, from
 * one evaluation to the next. Keeps two models in memory.
 */
export class Drift {
  constructor(private previous: EvaluatedModels | null = null) {}

  /** The models of the last evaluation, which must not be changed; null before the first. */
  get last(): EvaluatedModels | null {
    return this.previous
  }

  /**
   * Returns the cosine. Both arrays are kept for the next call, so they must not be changed.
   * Returns null if there is nothing to compare: at first, after the number of workers has changed,
   * and if one of the updates is zero.
   */
  measure(ownModel: Float32Array, meanModel: Float32Array, workerCount: number): number | null {
    const { previous } = this
    this.previous = { own: ownModel, mean: deduplicateMean(meanModel), size: workerCount }
    if (previous?.size !== workerCount) return null
    let dotProduct = 0
    let ownSquaredNorm = 0
    let meanSquaredNorm = 0
    for (let i = 0; i < ownModel.length; i++) {
      const update = ownModel[i] - previous.own[i]
      const meanUpdate = meanModel[i] - previous.mean[i]
      dotProduct += update * meanUpdate
      ownSquaredNorm += update * update
      meanSquaredNorm += meanUpdate * meanUpdate
    }
    const normProduct = Math.sqrt(ownSquaredNorm) * Math.sqrt(meanSquaredNorm)
    return normProduct > 0 ? dotProduct / normProduct : null
  }
}
