/*
 * Reads images at arbitrary positions of a file, and coalesces nearby ones into few range requests.
 */

import { countImageBytes, type Dataset } from './dataset.ts'

const MAX_IMAGES_PER_REQUEST = 5_000

/** A suitable `maxGap` for images that are spread over the whole file. */
export const SCATTERED_GAP = 50

export interface ScatteredOptions {
  /** Reads images [start, start + count) of the file. */
  read(start: number, count: number): Promise<Uint8Array>
  /**
   * The longest run of unneeded images that is read along with the needed ones, to save a request.
   */
  maxGap: number
  onProgress?(fraction: number): void
}

/**
 * Returns the images at these positions of a file, in the order of `positions`. The file is read in
 * ascending order.
 */
export async function readScattered(
  { manifest }: Dataset,
  positions: Uint32Array,
  options: ScatteredOptions,
): Promise<Uint8Array> {
  const exampleBytes = countImageBytes(manifest.imageShape)
  const images = new Uint8Array(positions.length * exampleBytes)
  const sortedIndices = Uint32Array.from(positions.keys()).sort(
    (a, b) => positions[a] - positions[b],
  )
  // Each iteration makes one request, for the images sortedIndices[first] to sortedIndices[next -
  // 1].
  for (let first = 0, next = 0; first < sortedIndices.length; first = next) {
    const start = positions[sortedIndices[first]]
    let end = start
    while (
      next < sortedIndices.length &&
      positions[sortedIndices[next]] <= end + options.maxGap &&
      positions[sortedIndices[next]] < start + MAX_IMAGES_PER_REQUEST
    )
      end = positions[sortedIndices[next++]] + 1
    const bytes = await options.read(start, end - start)
    for (const i of sortedIndices.subarray(first, next)) {
      const offset = (positions[i] - start) * exampleBytes
      images.set(bytes.subarray(offset, offset + exampleBytes), i * exampleBytes)
    }
    options.onProgress?.(next / sortedIndices.length)
  }
  return images
}
