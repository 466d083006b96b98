// @module-tag long
/*
 * What leaves a worker in a run with secure aggregation or differential privacy: the list of
 * docs/internals/threat-model.md.
 */

import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { type Backend, computeMean, drawParticipants, resolveConfig } from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import { decodeFrame } from '../../p2p/wire/frame.ts'
import { type Happening, runCluster, simd, smallNetwork } from './cluster.fixture.ts'

const small = { trainImages: 320, testImages: 20, batchSize: 4, steps: 20, evaluateEvery: 8 }
const configOf = (settings: object) => resolveConfig({ ...small, ...settings }).config
const reload: Happening[] = [
  { step: 4, what: 'store', worker: 3 },
  { step: 8, what: 'leave', worker: 3 },
  { step: 12, what: 'join', worker: 3 },
]

/** Reports each gradient that a worker computes, with the checksum of its images. */
const watched = (onGradient: (values: Float32Array, images: number) => void): Backend => ({
  ...simd,
  runner(model) {
    const runner = simd.runner(model)
    return {
      ...runner,
      async gradient(at, batch, into) {
        await runner.gradient(at, batch, into)
        const values = await into.read()
        onGradient(values, 'bytes' in batch.images ? crc32(batch.images.bytes) : 0)
        into.write(values)
      },
    }
  },
})

it.each([
  {
    algorithm: 'fedavg',
    participation: 0.25,
    ...smallNetwork,
    calibrationImages: 16,
    freezeBatchNorm: 0.7,
  },
  { algorithm: 'dmsgd', differentialPrivacy: true },
  { algorithm: 'scaffold', personal: 'fedper' },
])(
  'with secure aggregation, a worker sends only its public key and uniform bytes, also around a reload: $algorithm',
  async (settings) => {
    const seen = { keys: 0, masked: 0 }
    const onFrame = (from: number, bytes: ArrayBuffer) => {
      const read = decodeFrame(bytes)
      // The server's answers are the sums.
      for (const { message } of from > 0 && read.ok && read.frame.type === 'round'
        ? read.frame.arrays
        : []) {
        const values = 'values' in message ? message.values : expect.fail('a compressed message')
        if (values.length === 65 && values.every((byte) => byte === (byte & 255))) seen.keys++
        else {
          // Without masks, the upper word of nearly every value is close to 0, and floats have few
          // exponents.
          const words = new Int32Array(values.slice().buffer)
          const plain = words.filter((word) => Math.abs(word) < 2 ** 20).length
          expect(plain).toBeLessThan(3 + words.length / 100)
          if (words.length > 200)
            expect(new Set(words.map((word) => word >> 24)).size).toBeGreaterThan(100)
          seen.masked++
        }
      }
      return undefined
    }
    const { events } = await runCluster(
      configOf({ ...settings, secureAggregation: true, aggregation: 'server' }),
      reload,
      { onFrame },
    )
    expect(seen.keys).toBe(3 * 3 + 2 * 2 + 3 * 3)
    expect(seen.masked).toBeGreaterThan(50)
    const listed = readFileSync(
      new URL('../../../docs/internals/threat-model.md', import.meta.url),
      'utf8',
    )
    const isListed = (field: string) =>
      listed.includes(`\`${field}\``) || /^averaged|Ms$|Bytes$/.test(field)
    expect([...new Set(events.flatMap(Object.keys))].filter((field) => !isListed(field))).toEqual(
      [],
    )
  },
)

it('no secure sum has fewer than three contributors', async () => {
  const config = configOf({
    algorithm: 'fedavg',
    secureAggregation: true,
    participation: 0.25,
    workers: 12,
  })
  for (let left = 12; left >= 3; left--)
    expect(drawParticipants(config, left, left)).toHaveLength(3)
  const leaving = [3, 2].map((worker): Happening => ({ step: 4, what: 'leave', worker }))
  await expect(runCluster({ ...config, workers: 4 }, leaving)).rejects.toThrow(
    'at least 3 workers, and only 2 are left',
  )
})

it('with differential privacy, all that a worker sends follows from its clipped gradients', async () => {
  // Gradients that are scaled beyond the clipping norm by a power of two are bitwise equal once
  // clipped.
  const sentWith = async (factor: number) => {
    const frames: number[] = []
    const backendOf = () => watched((values) => values.set(values.map((value) => factor * value)))
    const onFrame = (_: number, bytes: ArrayBuffer) =>
      void frames.push(crc32(new Uint8Array(bytes)))
    const config = configOf({
      algorithm: 'gt-dsum',
      privacy: { id: 'dp', dpClipNorm: 0.01 },
      repeatableNoise: true,
    })
    const { events } = await runCluster(config, [], {
      backendOf,
      onFrame,
      options: { isSimulated: true },
    })
    expect(events.filter((event) => event.type === 'step' && !Number.isNaN(event.loss))).toEqual([])
    return frames.sort()
  }
  expect(await sentWith(4)).toEqual(await sentWith(1))
})

it('a worker that is reloaded uses no example more often than epsilon assumes', async () => {
  const used: number[] = []
  const config = configOf({ differentialPrivacy: true })
  const { summary } = await runCluster(config, reload, {
    backendOf: () => watched((_, images) => used.push(images)),
  })
  expect(used.length).toBeGreaterThan(280)
  expect(new Set(used).size).toBe(used.length)
  expect(summary.epsilon).toBeCloseTo(4.38, 2)
})

it('gradients with a share of the noise are not clipped again, and a note says so', async () => {
  const shared = {
    ...small,
    algorithm: 'dmsgd',
    secureAggregation: true,
    differentialPrivacy: true,
    repeatableNoise: true,
    steps: 2,
  }
  const hashWith = async (clipNorm: number) =>
    (await runCluster(configOf({ ...shared, clipNorm }), [], { options: { isSimulated: true } }))
      .summary.parametersSha256
  expect(await hashWith(0.1)).toBe(await hashWith(0))
  expect(resolveConfig({ ...shared, clipNorm: 0.1 }).notes).toContainEqual(
    expect.objectContaining({ field: 'clipNorm' }),
  )
})

it('with secure aggregation, each evaluation has the mean training loss since the one before', async () => {
  const { events } = await runCluster(configOf({ algorithm: 'dmsgd', secureAggregation: true }))
  const steps = events.filter((event) => event.type === 'step')
  const evaluations = events.filter((event) => event.type === 'evaluation')
  expect(evaluations).toHaveLength(3 * 4)
  for (const { step: end, meanTrainingLoss } of evaluations) {
    const start = 8 * Math.floor((end - 1) / 8)
    const losses = steps.flatMap(({ step, loss }) => (step > start && step <= end ? loss : []))
    expect(meanTrainingLoss).toBeCloseTo(computeMean(losses), 5)
  }
})
