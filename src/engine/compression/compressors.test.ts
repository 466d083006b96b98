import * as fc from 'fast-check'
import { beforeAll, describe, expect, it } from 'vitest'
import { chooseBackend } from '../backends/choose.ts'
import { openBackend } from '../backends/index.ts'
import type { Backend } from '../backends/types.ts'
import { countScalars, decodeMessage, listEntries, readMessage } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import { createBlockCompressor } from './block.ts'
import { type CompressorConfig, compressorSchema, compressors, createCompressor } from './index.ts'
import { findThreshold, largestMagnitudes } from './select.ts'
import { exactTopK } from './top-k.ts'

let backend: Backend
beforeAll(async () => {
  backend = await openBackend(await chooseBackend('simd'))
})

function vectorOf(values: Float32Array): Vector {
  const v = backend.vectors(values.length).zeros()
  v.write(values)
  return v
}

// Adding 0 turns -0 into 0, because the difference does not matter here.
const floats = fc
  .float({ noNaN: true, noDefaultInfinity: true, min: -1e6, max: 1e6 })
  .map((value) => value + 0)
const vectors = fc
  .array(floats, { minLength: 1, maxLength: 300 })
  .map((values) => Float32Array.from(values))
const configs: CompressorConfig[] = compressors.map(({ id }) => compressorSchema.parse({ id }))
const place = (size: number) => ({ size, seed: 1, worker: 0 })

describe('selection', () => {
  it('finds the k-th largest magnitude, as sorting does', async () => {
    await fc.assert(
      fc.property(vectors, fc.nat(), (values, n) => {
        const k = 1 + (n % values.length)
        const selection = { rank: k, maxCount: k, start: 0, stride: 1, count: values.length }
        expect(findThreshold(values, selection)).toBe(values.map(Math.abs).sort().at(-k))
      }),
    )
  })

  it('matches a stable sort on long vectors', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.float({ noNaN: true }), { minLength: 1, maxLength: 200, size: 'max' }),
        fc.nat(),
        (some, n) => {
          const values = Float32Array.from(
            { length: 1_500 },
            (_, i) => some[i % some.length] / (1 + (i % 7) / 9),
          ).subarray(1)
          const k = 1 + (n % values.length)
          const sorted = [...values.keys()].sort(
            (a, b) => Math.abs(values[b]) - Math.abs(values[a]) || a - b,
          )
          expect([...largestMagnitudes(values, k)]).toEqual(
            sorted.slice(0, k).sort((a, b) => a - b),
          )
        },
      ),
      { seed: 1, numRuns: 50 },
    )
  })

  it('takes exactly k positions, ascending, of the largest magnitudes, ties and zeros included', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.constantFrom(0, 1, -1, 2, -3, 0.5), { minLength: 1, maxLength: 60 }),
        fc.nat(),
        (list, n) => {
          const values = Float32Array.from(list)
          const k = 1 + (n % values.length)
          const indices = [...largestMagnitudes(values, k)]
          expect(indices).toHaveLength(k)
          expect(indices).toEqual([...new Set(indices)].sort((a, b) => a - b))
          const taken = indices.map((i) => Math.abs(values[i])).sort()
          const largest = [...values]
            .map(Math.abs)
            .sort((a, b) => b - a)
            .slice(0, k)
            .sort()
          expect(taken).toEqual(largest)
        },
      ),
    )
  })
})

describe.each(configs)('$id', (config) => {
  it('does not change its input, and the message plus the residual equals the input, bitwise unless values are quantized', async () => {
    await fc.assert(
      fc.property(vectors, fc.nat(1000), async (values, step) => {
        const v = vectorOf(values)
        const message = await createCompressor(config, place(values.length))
          .compress(v, step)
          .then(readMessage)
        expect(await v.read()).toEqual(values)
        const sent = decodeMessage(message)
        const residual = await v.addMessage(-1, message).read()
        const exact = !['byte', 'sign', 'low-rank'].includes(message.kind)
        values.forEach((value, i) => {
          if (exact) expect(residual[i] === 0 ? sent[i] : residual[i]).toBe(value)
          else
            expect(Math.abs(sent[i] + residual[i] - value)).toBeLessThanOrEqual(
              1e-6 * Math.max(Math.abs(value), Math.abs(sent[i])),
            )
        })
        v.dispose()
      }),
      { numRuns: 40 },
    )
  })

  it('is the same for the same seed, worker and step', async () => {
    const values = Float32Array.from({ length: 1000 }, (_, i) => Math.sin(i * i))
    const v = vectorOf(values)
    const [a, b] = [createCompressor(config, place(1000)), createCompressor(config, place(1000))]
    expect(await a.compress(v, 7).then(readMessage)).toEqual(
      await b.compress(v, 7).then(readMessage),
    )
  })

  it('sends a zero vector as zeros', async () => {
    const message = await createCompressor(config, place(50)).compress(
      vectorOf(new Float32Array(50)),
      0,
    )
    expect(decodeMessage(await readMessage(message))).toEqual(new Float32Array(50))
  })
})

describe('individual compressors', () => {
  const normal = Float32Array.from(
    { length: 20_000 },
    (_, i) =>
      Math.sin(i * 12.9898) * 43758.5453 - Math.floor(Math.sin(i * 12.9898) * 43758.5453) - 0.5,
  )

  it('top-k is delta-approximate: ||v - C(v)||^2 <= (1 - k/d) ||v||^2', async () => {
    await fc.assert(
      fc.property(vectors, fc.nat(), async (values, n) => {
        const k = 1 + (n % values.length)
        const sent = decodeMessage(await exactTopK(k).compress(vectorOf(values), 0))
        const square = (list: Float32Array) => list.reduce((sum, value) => sum + value * value, 0)
        expect(square(values.map((value, i) => value - sent[i]))).toBeLessThanOrEqual(
          (1 - k / values.length) * square(values) * (1 + 1e-6),
        )
      }),
      { numRuns: 50 },
    )
  })

  it('sampled top-k sends about k entries, all of them among the large ones, and never more than 1.3 k', async () => {
    const compressor = createCompressor(
      { id: 'sampled-top-k', ratio: 0.01, sampleShare: 0.1 },
      place(normal.length),
    )
    const v = vectorOf(normal)
    const counts: number[] = []
    const smallest = Math.abs(normal[largestMagnitudes(normal, 600)[0]])
    for (let step = 0; step < 20; step++) {
      const message = await compressor.compress(v, step)
      if (message.kind !== 'sparse') throw new Error('expected a sparse message')
      counts.push(message.indices.length)
      for (const value of message.values) expect(Math.abs(value)).toBeGreaterThan(0.4)
    }
    expect(smallest).toBeGreaterThan(0.4)
    expect(Math.max(...counts)).toBeLessThanOrEqual(260)
    const mean = counts.reduce((a, b) => a + b) / counts.length
    expect(mean).toBeGreaterThan(120)
    expect(mean).toBeLessThan(260)
  })

  it('sampled top-k does not send everything when most entries are zero', async () => {
    const values = new Float32Array(10_000)
    values[17] = 3
    const message = await createCompressor(
      { id: 'sampled-top-k', ratio: 0.01, sampleShare: 0.05 },
      place(10_000),
    ).compress(vectorOf(values), 0)
    expect(message).toMatchObject({
      kind: 'sparse',
      indices: Uint32Array.of(17),
      values: Float32Array.of(3),
    })
  })

  it('the block is the same on all workers, moves with the step, and wraps around', async () => {
    const values = Float32Array.from({ length: 100 }, (_, i) => i)
    const at = (worker: number, step: number) =>
      createCompressor(
        { id: 'block', ratio: 0.3, perTensor: false },
        { size: 100, seed: 5, worker },
      ).compress(vectorOf(values), step)
    expect(await at(0, 3)).toEqual(await at(7, 3))
    expect(await at(0, 3)).not.toEqual(await at(0, 4))
    const message = await createBlockCompressor(3, () => 99).compress(vectorOf(values), 0)
    expect(message).toEqual({
      kind: 'blocks',
      size: 100,
      edges: Uint32Array.of(0, 2, 99, 100),
      values: Float32Array.of(0, 1, 99),
    })
    expect(decodeMessage(message)[99]).toBe(99)
    expect(decodeMessage(message)[1]).toBe(1)
  })

  it('blocks per tensor: each tensor sends its share, at places of its own', async () => {
    const values = Float32Array.from({ length: 111 }, (_, i) => i)
    const tensors = [100, 1, 10]
    const compressor = createCompressor(
      { id: 'block', ratio: 0.3, perTensor: true },
      { size: 111, tensors, seed: 5, worker: 0 },
    )
    const places = new Set<number>()
    for (let step = 0; step < 40; step++) {
      const message = await compressor.compress(vectorOf(values), step)
      if (message.kind !== 'blocks') throw new Error('expected blocks')
      const positions = [...listEntries(message).indices]
      expect([...message.values]).toEqual(positions)
      const inTensor = (from: number, to: number) => positions.filter((at) => from <= at && at < to)
      expect(
        [inTensor(0, 100), inTensor(100, 101), inTensor(101, 111)].map(({ length }) => length),
      ).toEqual([30, 1, 3])
      for (const at of inTensor(101, 111)) places.add(at)
    }
    expect(places.size).toBe(10)
  })

  it('counts floats as the GMC paper does', async () => {
    const v = vectorOf(Float32Array.from({ length: 320 }, (_, i) => i - 100.5))
    const count = async (config: CompressorConfig) =>
      countScalars(await createCompressor(config, place(320)).compress(v, 0))
    expect(await count({ id: 'top-k', ratio: 0.1 })).toBe(64)
    expect(await count({ id: 'block', ratio: 0.1, perTensor: false })).toBe(32)
    expect(await count({ id: 'identity' })).toBe(320)
    expect(await count({ id: 'byte' })).toBe(81)
    expect(await count({ id: 'sign' })).toBe(11)
  })

  it('zeroAt clears the positions of a message, and addMessage refuses another size', async () => {
    const v = vectorOf(Float32Array.of(1, 2, 3, 4))
    v.zeroAt({
      kind: 'sparse',
      size: 4,
      indices: Uint32Array.of(1, 3),
      values: Float32Array.of(9, 0),
    })
    expect([...(await v.read())]).toEqual([1, 0, 3, 0])
    expect(() => v.addMessage(1, { kind: 'dense', size: 3, values: new Float32Array(3) })).toThrow(
      /4 and 3/,
    )
  })
})
