import { byteTable, type ImageShape, rowByte } from '../data/index.ts'
import { backbone, photoModel } from './network.ts'
import { unpackBackbone } from './packing.ts'
import { resized } from './resized.ts'

/** Turns one image, gray or in color, into its embedding. */
export type Embed = (picture: Uint8Array, shape: ImageShape) => Promise<Uint8Array>

/**
 * Opens the backbone on the CPU, which gives the same rows on every device. It takes 90 MB, until nothing refers to the result.
 * @param packed the file of `packBackbone`
 * @example const row = await (await openBackbone(packed))(picture, [64, 64, 3])
 */
export async function openBackbone(packed: Uint8Array): Promise<Embed> {
  const { openSimd } = await import('../backends/simd/backend.ts')
  const backend = await openSimd({ name: 'simd', reason: 'to look at photos', adapter: null, hardware: false, selfTest: null })
  const runner = backend.runner(photoModel())
  const at = runner.space.zeros()
  at.write(unpackBackbone(packed))
  const table = byteTable(backbone.input)
  return async (picture, shape) => {
    const images = { bytes: asInput(picture, shape), crops: new Int8Array(3), table }
    return rowOf(await runner.logits(at, { images, labels: new Uint8Array(1) }, 'evaluation'))
  }
}

function asInput(picture: Uint8Array, shape: ImageShape): Uint8Array {
  const { imageShape } = backbone.input
  if (String(shape) === String(imageShape)) return picture
  const scaled = new Uint8ClampedArray(resized(picture, shape, imageShape[0]))
  return shape[2] === 1 ? new Uint8Array(3 * scaled.length).map((_, i) => scaled[Math.floor(i / 3)]) : new Uint8Array(scaled.buffer)
}

/** Only the direction of the values counts. They are scaled to a mean square of 1, for which rows are finest. */
function rowOf(values: Float32Array): Uint8Array {
  const size = Math.sqrt(values.reduce((sum, value) => sum + value * value, 0) / values.length)
  return Uint8Array.from(values, (value) => rowByte(value / size))
}
