// @module-tag long

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { expect, it } from 'vitest'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import { compressorSchema, compressors, createCompressor } from '../compression/index.ts'
import { BatchStream } from '../data/batches.ts'
import { drawPartition } from '../data/partition.ts'
import { shapes10 } from '../data/shapes10.ts'
import { buildNormalizationTable, type StoredImages } from '../data/stored-images.ts'
import { buildModel, modelNames } from '../models/index.ts'
import { initialParameters } from '../models/initialize.ts'
import { mixingMatrix, topologyNames } from '../topology/graphs.ts'
import { computeLearningRate } from '../trainer/schedule.ts'
import { readMessage } from './message.ts'
import { withOtherMath } from './other-math.fixture.ts'
import { randomStream } from './random.ts'

const upTo = (count: number) => Array.from({ length: count }, (_, i) => i)

function digestOf(value: unknown): string {
  const bytes = ArrayBuffer.isView(value)
    ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    : utf8ToBytes(JSON.stringify(value))
  return bytesToHex(sha256(bytes))
}

async function shapes10Images(): Promise<Uint8Array[]> {
  return Promise.all(upTo(10).map((label) => shapes10.trainImages(label * 1_000, 20)))
}

async function batches() {
  const labels = Uint8Array.from(upTo(60), (i) => i % 10)
  const shard = { images: await shapes10.testImages(60), labels }
  const stream = new BatchStream(shard, buildNormalizationTable(shapes10.manifest), {
    batchSize: 8,
    augment: true,
    seed: 3,
    worker: 1,
  })
  return upTo(20).map(() => {
    const { images, labels } = stream.take()
    const { bytes, crops, table } = images as StoredImages
    return [digestOf(bytes), digestOf(crops), digestOf(table), digestOf(labels)]
  })
}

async function messages() {
  const random = randomStream(1, 'test')
  const v = createPlainVectorSpace(2_000).zeros()
  v.write(Float32Array.from(upTo(2_000), () => random.uniform() - 0.5))
  const place = { size: 2_000, seed: 5, worker: 2 }
  const made = compressors.map(({ id }) => createCompressor(compressorSchema.parse({ id }), place))
  return Promise.all(
    made.flatMap((compressor) =>
      upTo(10).map((step) => compressor.compress(v, step).then(readMessage)),
    ),
  )
}

function shards(alpha: number) {
  const options = {
    classCounts: new Array<number>(10).fill(5_000),
    workers: 8,
    scheme: 'dirichlet' as const,
    alpha,
  }
  return upTo(10).map((seed) => drawPartition({ ...options, seed }))
}

function rates() {
  const config = { learningRate: 0.1, warmupEpochs: 2, warmupSteps: 0, steps: 900 }
  return (['constant', 'cosine', 'step'] as const).map((schedule) =>
    upTo(900).map((step) => computeLearningRate({ ...config, schedule }, step, 9)),
  )
}

/** Everything that workers compute for themselves but must agree on. */
const agreed: Record<string, () => unknown> = {
  ...Object.fromEntries(
    [0.05, 0.3, 1, 2, 100].map((alpha) => [`shards with alpha ${alpha}`, () => shards(alpha)]),
  ),
  ...Object.fromEntries(
    modelNames.map((name) => [
      `the first weights of ${name}`,
      () => initialParameters(buildModel(name, shapes10.manifest), 42),
    ]),
  ),
  'mixing matrices': () =>
    topologyNames.map((name) => [4, 6, 8, 9, 16].map((n) => mixingMatrix(name, n))),
  'learning rates': rates,
  'the images of Shapes-10': async () => (await shapes10Images()).map(digestOf),
  'batches and their augmentation': batches,
  'what compressors choose': messages,
}

it.each(Object.keys(agreed))(
  'a JavaScript engine with other rounding gives the same result: %s',
  async (name) => {
    const digest = async () => digestOf(await agreed[name]())
    const here = await digest()
    expect(await withOtherMath(1e-3, digest)).toBe(here)
    expect(await withOtherMath(-1e-3, digest)).toBe(here)
  },
)
