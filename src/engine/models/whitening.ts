/*
 * Computes the filters of the layer that whitens images (PCA whitening of small square patches). In
 * photos, neighboring pixels are strongly correlated. Whitening turns each patch into uncorrelated
 * components of equal variance, from which networks learn faster.
 */

import { normalizeImages, type StoredImages } from '../data/stored-images.ts'
import type { Model } from './types.ts'
import { WHITENING_SIDE } from './types.ts'

/** Added to each variance, so that components without any are not blown up. */
const VARIANCE_EPSILON = 5e-4
/**
 * A CPU adds to several independent sums faster than to one. A patch has 2 x 2 pixels, so its number
 * of values is a multiple of this.
 */
const PRODUCTS_AT_ONCE = 4

/**
 * Returns the second moments [values, values] of the square patches of these images: the mean
 * product of each pair of values in a patch.
 */
export function computePatchMoments(
  images: StoredImages,
  imageShape: Model['imageShape'],
): Float32Array {
  const [height, width, channels] = imageShape
  const pixels = normalizeImages(images, imageShape)
  const patchSize = WHITENING_SIDE * WHITENING_SIDE * channels
  const sums = new Float64Array(patchSize * patchSize)
  const rowLength = width * channels
  const patchCorners = listOffsets(
    height - WHITENING_SIDE + 1,
    rowLength,
    width - WHITENING_SIDE + 1,
    channels,
  )
  const offsetsInPatch = listOffsets(WHITENING_SIDE, rowLength, WHITENING_SIDE * channels, 1)
  let patchCount = 0
  for (let imageOffset = 0; imageOffset < pixels.length; imageOffset += height * rowLength) {
    const image = pixels.subarray(imageOffset, imageOffset + height * rowLength)
    for (let i = 0; i < patchSize; i++)
      for (let j = 0; j <= i; j += PRODUCTS_AT_ONCE)
        addProducts(
          sums.subarray(i * patchSize + j),
          image,
          patchCorners,
          offsetsInPatch[i],
          offsetsInPatch.subarray(j),
        )
    patchCount += patchCorners.length
  }
  return Float32Array.from(sums, (_, k) => {
    const [i, j] = [Math.floor(k / patchSize), k % patchSize]
    return sums[Math.max(i, j) * patchSize + Math.min(i, j)] / patchCount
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
 * Multiplies one value of each patch by four others, and adds the products to the first four sums.
 * Each sum keeps the order of the patches, which decides its last bits, and so the hash of a run.
 */
function addProducts(
  sums: Float64Array,
  image: Float32Array,
  patchCorners: Int32Array,
  offset: number,
  [offset0, offset1, offset2, offset3]: Int32Array,
): void {
  let [sum0, sum1, sum2, sum3] = sums
  for (let patch = 0; patch < patchCorners.length; patch++) {
    const corner = patchCorners[patch]
    const value = image[corner + offset]
    sum0 += value * image[corner + offset0]
    sum1 += value * image[corner + offset1]
    sum2 += value * image[corner + offset2]
    sum3 += value * image[corner + offset3]
  }
  sums.set([sum0, sum1, sum2, sum3])
}

/**
 * Returns filters [values, 2 values] for the principal components of patches with these second
 * moments, and for their negatives.
 */
export async function computeWhiteningFilters(moments: Float32Array): Promise<Float32Array> {
  // The library is loaded on demand, since most training threads never need it.
  const { EigenvalueDecomposition, Matrix } = await import('ml-matrix')
  const patchSize = Math.sqrt(moments.length)
  const { eigenvectorMatrix, realEigenvalues } = new EigenvalueDecomposition(
    Matrix.from1DArray(patchSize, patchSize, moments),
    {
      assumeSymmetric: true,
    },
  )
  const filters = new Float32Array(patchSize * 2 * patchSize)
  for (let component = 0; component < patchSize; component++) {
    const deviation = Math.sqrt(Math.max(0, realEigenvalues[component]) + VARIANCE_EPSILON)
    for (let i = 0; i < patchSize; i++) {
      filters[i * 2 * patchSize + component] = eigenvectorMatrix.get(i, component) / deviation
      filters[i * 2 * patchSize + patchSize + component] =
        -eigenvectorMatrix.get(i, component) / deviation
    }
  }
  return filters
}
