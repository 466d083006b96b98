import {
  type Backend,
  backbone,
  buildNormalizationTable,
  countImageBytes,
  embeddingModel,
  type ImageShape,
  openCpu,
  quantizeFeature,
  resizeBicubic,
  withBackbone,
} from '../../../engine/index.ts'

/**
 * Turns up to `EMBEDDED_TOGETHER` images, gray or in color and one after the other, into their
 * embeddings.
 */
export type Embed = (images: Uint8Array, shape: ImageShape) => Promise<Uint8Array>

export const EMBEDDED_TOGETHER = 8

/**
 * Opens the backbone. It takes 90 MB, until nothing refers to the result or the GPU is closed.
 * @param packed the file of `packBackbone`
 * @param gpu by default it runs on the CPU, which gives the same embeddings on every device and in
 * every batch
 * @throws LabError `backend` if the GPU fails its self-test
 * @example const embedding = await (await openBackbone(packed))(image, [64, 64, 3])
 */
export async function openBackbone(packed: Uint8Array, gpu?: Backend): Promise<Embed> {
  const backend = gpu ?? (await openCpu('to embed images'))
  const runner = backend.runner(withBackbone(embeddingModel(), packed))
  if (gpu) await runner.prepare(EMBEDDED_TOGETHER, { evaluated: 0 })
  const nothingTrained = runner.space.zeros()
  const { input, width } = backbone
  const table = buildNormalizationTable(input)
  return async (images, shape) => {
    const [given, scaled] = [countImageBytes(shape), countImageBytes(input.imageShape)]
    const count = images.length / given
    // Each other size would need a plan and a self-test on a GPU.
    const batch = gpu ? EMBEDDED_TOGETHER : count
    const bytes = new Uint8Array(batch * scaled)
    for (let i = 0; i < count; i++)
      bytes.set(asInput(images.subarray(i * given, (i + 1) * given), shape), i * scaled)
    const stored = { bytes, crops: new Int8Array(3 * batch), table }
    const values = await runner.logits(
      nothingTrained,
      { images: stored, labels: new Uint8Array(batch) },
      'evaluation',
    )
    const rows = new Uint8Array(count * width)
    for (let at = 0; at < rows.length; at += width)
      rows.set(rowOf(values.subarray(at, at + width)), at)
    return rows
  }
}

function asInput(picture: Uint8Array, shape: ImageShape): Uint8Array {
  const { imageShape } = backbone.input
  if (String(shape) === String(imageShape)) return picture
  const scaled = new Uint8ClampedArray(resizeBicubic(picture, shape, imageShape[0]))
  return shape[2] === 1
    ? new Uint8Array(3 * scaled.length).map((_, i) => scaled[Math.floor(i / 3)])
    : new Uint8Array(scaled.buffer)
}

/**
 * Only the direction of the values counts. They are scaled to a mean square of 1, for which rows
 * are finest.
 */
function rowOf(values: Float32Array): Uint8Array {
  const size = Math.sqrt(values.reduce((sum, value) => sum + value * value, 0) / values.length)
  return Uint8Array.from(values, (value) => quantizeFeature(value / size))
}
