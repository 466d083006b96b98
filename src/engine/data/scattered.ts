/* Reads images that lie here and there in a file, with few requests. */

import { type Dataset, imageBytes } from './dataset.ts'

/** Most images that are read at once. */
const AT_ONCE = 5_000

/** A `gap` for images that are spread over the whole file. */
export const SCATTERED_GAP = 50

export interface ScatteredOptions {
  /** reads images [start, start + count) of the file */
  read(start: number, count: number): Promise<Uint8Array>
  /**
   * most images between two wanted ones that are read too, because asking again would take longer
   */
  gap: number
  onProgress?(fraction: number): void
}

/**
 * Returns the images at these places of a file, in the order of `places`. The file is read from its
 * beginning to its end.
 */
export async function readScattered(
  { manifest }: Dataset,
  places: Uint32Array,
  options: ScatteredOptions,
): Promise<Uint8Array> {
  const size = imageBytes(manifest.imageShape)
  const images = new Uint8Array(places.length * size)
  const order = Uint32Array.from(places.keys()).sort((a, b) => places[a] - places[b])
  for (let from = 0, to = 0; from < order.length; from = to) {
    const start = places[order[from]]
    let end = start
    while (
      to < order.length &&
      places[order[to]] <= end + options.gap &&
      places[order[to]] < start + AT_ONCE
    )
      end = places[order[to++]] + 1
    const bytes = await options.read(start, end - start)
    for (const i of order.subarray(from, to))
      images.set(
        bytes.subarray((places[i] - start) * size, (places[i] - start + 1) * size),
        i * size,
      )
    options.onProgress?.(to / order.length)
  }
  return images
}
