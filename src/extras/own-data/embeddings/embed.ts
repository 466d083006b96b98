/*
 * Computes embeddings of images with the pretrained backbone. An embedding is normalized and
 * quantized to one byte per dimension.
 */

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

/** Returns the embeddings of up to `EMBEDDING_BATCH_SIZE` concatenated images, gray or in color. */
export type Embed = (images: Uint8Array, shape: ImageShape) => Promise<Uint8Array>

/** One or several open copies of the backbone, which embed batches in parallel. */
export interface Embedders {
  instances: Embed[]
  end(): void
}

export const EMBEDDING_BATCH_SIZE = 8

/**
 * Opens the backbone. It takes 90 MB, until nothing refers to the result or the GPU is closed.
 * @param packedBackbone the file of `packBackbone`
 * @param gpu without it, the backbone runs on the CPU, which gives the same embeddings on every
 * device and in every batch
 * @throws LabError `backend` if the GPU fails its self-test
 * @example const embedding = await (await openBackbone(packed))(image, [64, 64, 3])
 */
export async function openBackbone(packedBackbone: Uint8Array, gpu?: Backend): Promise<Embed> {
  const backend = gpu ?? (await openCpu('to embed images'))
  const runner = backend.runner(withBackbone(embeddingModel(), packedBackbone))
  if (gpu) await runner.prepare(EMBEDDING_BATCH_SIZE, { evaluated: 0 })
  const emptyParameters = runner.space.zeros()
  const { input, width: embeddingSize } = backbone
  const normalizationTable = buildNormalizationTable(input)
  return async (images, shape) => {
    const sourceBytes = countImageBytes(shape)
    const inputBytes = countImageBytes(input.imageShape)
    const count = images.length / sourceBytes
    // A GPU always gets a full batch, because each batch size would need its own execution plan and
    // self-test.
    const batchSize = gpu ? EMBEDDING_BATCH_SIZE : count
    const bytes = new Uint8Array(batchSize * inputBytes)
    for (let i = 0; i < count; i++)
      bytes.set(
        toBackboneInput(images.subarray(i * sourceBytes, (i + 1) * sourceBytes), shape),
        i * inputBytes,
      )
    // Crops of all zeros leave the images as they are.
    const imageBatch = { bytes, crops: new Int8Array(3 * batchSize), table: normalizationTable }
    const values = await runner.logits(
      emptyParameters,
      { images: imageBatch, labels: new Uint8Array(batchSize) },
      'evaluation',
    )
    const embeddings = new Uint8Array(count * embeddingSize)
    for (let offset = 0; offset < embeddings.length; offset += embeddingSize)
      embeddings.set(quantizeEmbedding(values.subarray(offset, offset + embeddingSize)), offset)
    return embeddings
  }
}

function toBackboneInput(image: Uint8Array, shape: ImageShape): Uint8Array {
  const { imageShape } = backbone.input
  if (String(shape) === String(imageShape)) return image
  const resizedImage = new Uint8ClampedArray(resizeBicubic(image, shape, imageShape[0]))
  // A gray image is repeated in all three color channels.
  return shape[2] === 1
    ? new Uint8Array(3 * resizedImage.length).map((_, i) => resizedImage[Math.floor(i / 3)])
    : new Uint8Array(resizedImage.buffer)
}

/**
 * Quantizes an embedding to bytes. Only its direction matters, so it is first scaled to a mean
 * square of 1, where the quantization is finest.
 */
function quantizeEmbedding(values: Float32Array): Uint8Array {
  const rootMeanSquare = Math.sqrt(
    values.reduce((sum, value) => sum + value * value, 0) / values.length,
  )
  return Uint8Array.from(values, (value) => quantizeFeature(value / rootMeanSquare))
}
