// Convolution with a 3x3 kernel and stride 1 by Lavin and Gray, "Fast Algorithms for Convolutional Neural Networks" (2016), F(4x4, 3x3). Outputs
// are divided into tiles of 4x4, which need 6x6 inputs. In the transformed domain, a convolution is 36 matrix products, with 36 instead of 144
// multiplications for each tile. `height` and `width` are those of the outputs. They and the numbers of channels must be multiples of 4. With a
// border (padding) of 1, the inputs have the same size, and with a border of 0 they are 2 pixels higher and wider.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { BLOCK, int16Multiply, int16Scratch, multiplyPanels, usesIntegers } from './int16-matmul'
import { addressInPanels, packColumns } from './int16-pack'
import { addTo } from './lanes'
import { multiply, multiplyTransposed, packedSize } from './matmul'
import { transformFilterGradient, transformFilters, transposeFilters } from './winograd-filters'
import {
  countTiles,
  MATRIX_PADDING,
  stripSize,
  TILE_BLOCK,
  transformInput,
  transformInputGradient,
  transformOutput,
  transformOutputGradient,
} from './winograd-tiles'

/** The number of values (points) in a transformed tile. */
const POINTS: i32 = 36

/**
 * Returns the number of floats in the transformed tiles of a block, which is the `TILE_BLOCK` tiles
 * that are processed at a time.
 */
function blockSize(channels: i32): i32 {
  return POINTS * (TILE_BLOCK * channels + MATRIX_PADDING)
}

/** Returns the number of floats of scratch for `winogradConv` and, with the numbers of channels exchanged, for `winogradInputGradient`. */
export function winogradConvScratch(width: i32, channels: i32, outChannels: i32): i32 {
  return (
    POINTS * (packedSize(channels, outChannels) + MATRIX_PADDING) +
    blockSize(channels) +
    blockSize(outChannels) +
    stripSize(width, channels)
  )
}

/** Returns the number of floats of scratch for `winogradFilterGradient`. */
export function winogradFilterScratch(width: i32, channels: i32, outChannels: i32): i32 {
  return (
    POINTS * (channels * outChannels + MATRIX_PADDING) +
    blockSize(channels) +
    blockSize(outChannels) +
    stripSize(width, channels) +
    int16Scratch(outChannels, TILE_BLOCK)
  )
}

/**
 * Computes y [batch, height, width, outChannels] = [relu] (conv(x, weight [3, 3, channels, outChannels]) [+ bias] [+ addend]), or 0 wherever a mask is
 * not positive. With `isInputGradient`, it computes the gradient of the input of a convolution with a border instead: x is dy, and weight [3, 3, outChannels,
 * channels] is rotated by 180 degrees.
 */
export function winogradConv(
  x: usize,
  weight: usize,
  isInputGradient: bool,
  bias: usize,
  addend: usize,
  relu: bool,
  mask: usize,
  y: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  outChannels: i32,
  padding: i32,
  scratch: usize,
): void {
  const filters = scratch
  const panel = packedSize(channels, outChannels) + MATRIX_PADDING
  const tiles = filters + ((<usize>(POINTS * panel)) << 2)
  const products = tiles + ((<usize>blockSize(channels)) << 2)
  const strip = products + ((<usize>blockSize(outChannels)) << 2)
  if (isInputGradient) transposeFilters(weight, channels, outChannels, true, filters)
  else transformFilters(weight, channels, outChannels, filters)
  memory.fill(strip, 0, (<usize>stripSize(width, channels)) << 2)

  const totalTiles = batch * countTiles(height, width)
  for (let first = 0; first < totalTiles; first += TILE_BLOCK) {
    const tileCount = min(TILE_BLOCK, totalTiles - first)
    for (let t = 0; t < tileCount; t++)
      transformInput(x, padding, strip, first + t, height, width, channels, tiles + ((<usize>(t * channels)) << 2))
    multiplyPoints(tiles, filters, first === 0, products, tileCount, channels, outChannels)
    for (let t = 0; t < tileCount; t++)
      transformOutput(products + ((<usize>(t * outChannels)) << 2), first + t, height, width, outChannels, bias, addend, relu, mask, y)
  }
}

/**
 * Computes dx [batch, height + 2, width + 2, channels] (+ addend), the gradient of the input of a convolution without a border. Each step is the
 * transpose of one in `winogradConv`, so tiles of inputs overlap and are added up.
 */
export function winogradInputGradient(
  dy: usize,
  weight: usize,
  addend: usize,
  dx: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  outChannels: i32,
  scratch: usize,
): void {
  const filters = scratch
  const panel = packedSize(outChannels, channels) + MATRIX_PADDING
  const tiles = filters + ((<usize>(POINTS * panel)) << 2)
  const products = tiles + ((<usize>blockSize(outChannels)) << 2)
  const size = (<usize>(batch * (height + 2) * (width + 2) * channels)) << 2
  transposeFilters(weight, outChannels, channels, false, filters)
  if (addend) memory.copy(dx, addend, size)
  else memory.fill(dx, 0, size)

  const totalTiles = batch * countTiles(height, width)
  for (let first = 0; first < totalTiles; first += TILE_BLOCK) {
    const tileCount = min(TILE_BLOCK, totalTiles - first)
    for (let t = 0; t < tileCount; t++)
      transformOutputGradient(dy, first + t, height, width, outChannels, tiles + ((<usize>(t * outChannels)) << 2))
    multiplyPoints(tiles, filters, first === 0, products, tileCount, outChannels, channels)
    for (let t = 0; t < tileCount; t++)
      transformInputGradient(products + ((<usize>(t * channels)) << 2), first + t, height, width, channels, dx)
  }
}

/** Computes the gradient [3, 3, channels, outChannels] of the weights, and that of the bias unless its address is 0. */
export function winogradFilterGradient(
  x: usize,
  dy: usize,
  gradient: usize,
  biasGradient: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  outChannels: i32,
  padding: i32,
  scratch: usize,
): void {
  const sums = scratch
  const size = channels * outChannels
  const tiles = sums + ((<usize>(POINTS * (size + MATRIX_PADDING))) << 2)
  const dTiles = tiles + ((<usize>blockSize(channels)) << 2)
  const packed = dTiles + ((<usize>blockSize(outChannels)) << 2)
  const strip = packed + ((<usize>int16Scratch(outChannels, TILE_BLOCK)) << 2)
  // The second row of Winograd's output transform A is all ones, so point (1, 1) of a transformed
  // tile, which has index 7, is the sum of the tile's gradients.
  const tileSums = dTiles + ((<usize>(7 * (TILE_BLOCK * outChannels + MATRIX_PADDING))) << 2)
  if (biasGradient) memory.fill(biasGradient, 0, (<usize>outChannels) << 2)
  memory.fill(strip, 0, (<usize>stripSize(width, channels)) << 2)

  const totalTiles = batch * countTiles(height, width)
  for (let first = 0; first < totalTiles; first += TILE_BLOCK) {
    const tileCount = min(TILE_BLOCK, totalTiles - first)
    for (let t = 0; t < tileCount; t++)
      transformInput(x, padding, strip, first + t, height, width, channels, tiles + ((<usize>(t * channels)) << 2))
    for (let t = 0; t < tileCount; t++)
      transformOutputGradient(dy, first + t, height, width, outChannels, dTiles + ((<usize>(t * outChannels)) << 2))
    if (biasGradient) for (let t = 0; t < tileCount; t++) addTo(biasGradient, tileSums + ((<usize>(t * outChannels)) << 2), outChannels)
    for (let i = 0; i < POINTS; i++) {
      const a = tiles + ((<usize>(i * (TILE_BLOCK * channels + MATRIX_PADDING))) << 2)
      const b = dTiles + ((<usize>(i * (TILE_BLOCK * outChannels + MATRIX_PADDING))) << 2)
      const to = sums + ((<usize>(i * (size + MATRIX_PADDING))) << 2)
      if (isQuantized(channels, outChannels))
        int16Multiply(a, true, b, false, to, channels, tileCount, outChannels, first ? to : 0, outChannels, packed)
      else multiplyTransposed(a, channels, b, outChannels, to, outChannels, channels, tileCount, outChannels, first > 0)
    }
  }
  transformFilterGradient(sums, size, gradient)
}

/** Whether the products use integers. This must not depend on the batch, which threads divide as they like (shared-layers.ts). */
function isQuantized(inputs: i32, outputs: i32): bool {
  return usesIntegers && outputs % 16 === 0 && min(inputs, outputs) >= 24 && inputs <= BLOCK
}

/** Computes products [m, n] = tiles [m, k] filters for each point. At their first use, filters are quantized in their place. */
function multiplyPoints(tiles: usize, filters: usize, isFirst: bool, products: usize, m: i32, k: i32, n: i32): void {
  for (let i = 0; i < POINTS; i++) {
    if (isQuantized(k, n)) {
      if (isFirst) for (let j = 0; j < n; j += 16) packColumns(filters + ((<usize>(j * k)) << 2), 16, k, 16, addressInPanels(filters, j, k))
      multiplyPanels(tiles, k, false, filters, products, n, m, k, n)
    } else multiply(tiles, k, filters, products, n, m, k, n)
    tiles += (<usize>(TILE_BLOCK * k + MATRIX_PADDING)) << 2
    filters += (<usize>(packedSize(k, n) + MATRIX_PADDING)) << 2
    products += (<usize>(TILE_BLOCK * n + MATRIX_PADDING)) << 2
  }
}
