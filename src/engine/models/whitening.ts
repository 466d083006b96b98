/*
 * The filters of the layer that whitens images. In photos, neighboring pixels are nearly equal, so
 * a network sees mostly the same few numbers. Whitening turns each square of pixels into numbers
 * that are independent of each other and equally large. Networks then learn faster.
 */

import { normalizeImages, type StoredImages } from '../data/stored-images.ts'
import type { Model } from './types.ts'
import { WHITENED } from './types.ts'

/** Added to each variance, so that components without any are not blown up. */
const MIN_VARIANCE = 5e-4

/**
 * Returns the mean products of all pairs of values in a square of pixels, over all squares of these
 * images: [values, values].
 */
export function productsOf(images: StoredImages, imageShape: Model['imageShape']): Float32Array {
  const [height, width, channels] = imageShape
  const pixels = normalizeImages(images, imageShape)
  const values = WHITENED * WHITENED * channels
  const sums = new Float64Array(values * values)
  const rowLength = width * channels
  const corners = listOffsets(height - WHITENED + 1, rowLength, width - WHITENED + 1, channels)
  const offsetsInSquare = listOffsets(WHITENED, rowLength, WHITENED * channels, 1)
  let squares = 0
  for (let image = 0; image < pixels.length; image += height * rowLength) {
    for (let i = 0; i < values; i++)
      for (let j = 0; j <= i; j++) {
        const first = image + offsetsInSquare[i]
        const second = image + offsetsInSquare[j]
        sums[i * values + j] = addProducts(sums[i * values + j], pixels, corners, first, second)
      }
    squares += corners.length
  }
  return Float32Array.from(sums, (_, k) => {
    const [i, j] = [Math.floor(k / values), k % values]
    return sums[Math.max(i, j) * values + Math.min(i, j)] / squares
  })
}

/** The positions of a grid's cells in a flat array, row by row. */
function listOffsets(
  rows: number,
  rowStride: number,
  columns: number,
  columnStride: number,
): Int32Array {
  return Int32Array.from(
    { length: rows * columns },
    (_, k) => Math.floor(k / columns) * rowStride + (k % columns) * columnStride,
  )
}

/**
 * Adds the product of two values of each square. The order of the additions decides the last bits,
 * and so the hash of a run.
 */
function addProducts(
  start: number,
  pixels: Float32Array,
  corners: Int32Array,
  first: number,
  second: number,
): number {
  let sum = start
  for (let square = 0; square < corners.length; square++)
    sum += pixels[corners[square] + first] * pixels[corners[square] + second]
  return sum
}

/**
 * Returns filters [values, 2 values] for the principal components of squares with these mean
 * products, and for their negatives.
 */
export async function filtersFrom(products: Float32Array): Promise<Float32Array> {
  // Most training threads never need it.
  const { EigenvalueDecomposition, Matrix } = await import('ml-matrix')
  const values = Math.sqrt(products.length)
  const { eigenvectorMatrix, realEigenvalues } = new EigenvalueDecomposition(
    Matrix.from1DArray(values, values, products),
    {
      assumeSymmetric: true,
    },
  )
  const filters = new Float32Array(values * 2 * values)
  for (let component = 0; component < values; component++) {
    const size = Math.sqrt(Math.max(0, realEigenvalues[component]) + MIN_VARIANCE)
    for (let i = 0; i < values; i++) {
      filters[i * 2 * values + component] = eigenvectorMatrix.get(i, component) / size
      filters[i * 2 * values + values + component] = -eigenvectorMatrix.get(i, component) / size
    }
  }
  return filters
}
