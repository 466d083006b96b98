/*
 * `lab bench compressors`: times each gradient compressor on a vector with as many values as
 * ResNet20 has parameters.
 */

import {
  type Backend,
  compressorSchema,
  compressors,
  computeMedian,
  createCompressor,
  listEntries,
  readMessage,
} from '../../../engine/index.ts'

/** The measurements of one compressor. */
export interface CompressorRow {
  compressor: string
  /** The length of the vector. */
  size: number
  /** The share of the entries that a sparsifier keeps; null for a compressor without that setting. */
  ratio: number | null
  /** The time of one compression, including the read from the device. */
  medianMs: number
  p95Ms: number
  /** How much the memory of the process grows in one compression. */
  allocatedKiB: number
  /** The number of vector entries that the compressor sends. */
  entries: number
}

const VECTOR_SIZE = 272_474
/** For `low-rank`, most of the vector is matrices like the largest of that model. */
const MATRIX_SHAPE = {
  tensors: [...new Array<number>(7).fill(576 * 64), VECTOR_SIZE % (576 * 64)],
  tensorColumns: new Array<number>(7).fill(64),
}
const KEPT_RATIO = 0.01
const WARM_UP_STEPS = 5

const countUsedBytes = ({ heapUsed, arrayBuffers }: NodeJS.MemoryUsage) => heapUsed + arrayBuffers

/** Measures every compressor, each for about `seconds`. */
export async function benchCompressors(
  backend: Backend,
  seconds: number,
): Promise<CompressorRow[]> {
  const vector = backend.vectors(VECTOR_SIZE).zeros()
  /** The values only need to look irregular. */
  vector.write(
    Float32Array.from(
      { length: VECTOR_SIZE },
      (_, i) => Math.sin(i * 12.9898) * Math.cos(i * 0.37),
    ),
  )
  const rows: CompressorRow[] = []
  for (const { id, hyperparameters } of compressors) {
    const ratio = 'ratio' in hyperparameters.shape ? KEPT_RATIO : null
    const compressor = createCompressor(compressorSchema.parse({ id, ...(ratio && { ratio }) }), {
      size: VECTOR_SIZE,
      ...(id === 'low-rank' && MATRIX_SHAPE),
      seed: 1,
      worker: 0,
    })
    const compress = async (step: number) =>
      readMessage(await compressor.compress(vector, step)).finally(() => vector.space.endStep())
    const timesMs: number[] = []
    let step = 0
    for (; step < WARM_UP_STEPS; step++) await compress(step)
    const heapBefore = process.memoryUsage()
    await compress(step++)
    const heapAfter = process.memoryUsage()
    const endMs = performance.now() + seconds * 1000
    while (performance.now() < endMs) {
      const startMs = performance.now()
      await compress(step++)
      timesMs.push(performance.now() - startMs)
    }
    const entries = listEntries(await compress(step))?.indices.length ?? VECTOR_SIZE
    timesMs.sort((a, b) => a - b)
    rows.push({
      compressor: id,
      size: VECTOR_SIZE,
      ratio,
      medianMs: computeMedian(timesMs),
      p95Ms: timesMs[Math.floor(timesMs.length * 0.95)],
      allocatedKiB: Math.max(0, countUsedBytes(heapAfter) - countUsedBytes(heapBefore)) / 1024,
      entries,
    })
  }
  vector.dispose()
  return rows
}
