import { beforeAll, describe, expect, it } from 'vitest'
import type { Batch } from '../../data/stored-images.ts'
import { buildModel } from '../../models/index.ts'
import type { Model } from '../../models/types.ts'
import type { Backend, BackendName } from '../types.ts'
import references from './pytorch-reference.fixture.json'
import { getTargetBackend } from './target.fixture.ts'

/** largest error relative to the gradient of a tensor */
const TOLERANCE = 1e-4
/** where the numbers of random tokens and labels begin; parameters have the numbers before */
const [TOKENS, LABELS] = [1e9, 2e9]

/** The finalizer of MurmurHash3. pytorch-reference.py has the same, and needs no stored weights. */
function hash(value: number): number {
  let h = value ^ (value >>> 16)
  h = Math.imul(h, 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35)
  return (h ^ (h >>> 16)) >>> 0
}

const noise = (number: number) => hash(number) / 2 ** 31 - 1

function parametersOf({ size, parameters }: Model): Float32Array {
  const values = new Float64Array(size).map((_, i) => noise(i))
  for (const { name, shape, offset, size } of parameters)
    for (let i = offset; i < offset + size; i++) {
      if (name.endsWith('.scale')) values[i] = 1 + values[i] / 2
      if (name.endsWith('.weight')) values[i] /= Math.sqrt(size / shape[shape.length - 1])
    }
  return Float32Array.from(values)
}

function batchOf(
  { positions, imageShape: [height, width, channels], classes }: Model,
  count: number,
): Batch {
  const bytes = (first: number, length: number) =>
    Uint8Array.from({ length }, (_, i) => hash(first + i) & 255)
  // Tokens are their own numbers. Pixels are large enough to reach all three pieces of hardswish.
  const table = Float32Array.from({ length: 256 * channels }, (_, i) =>
    positions > 1 ? i : (i % 256) / 16 - 8,
  )
  return {
    images: {
      bytes: bytes(TOKENS, count * height * width * channels),
      crops: new Int8Array(3 * count),
      table,
    },
    labels: bytes(LABELS, count * positions).map((byte) => byte % classes),
  }
}

/** Compares losses and gradients of models with those of PyTorch. */
export function describePytorchContract(
  name: BackendName,
  models: readonly (keyof typeof references)[],
): void {
  let backend: Backend
  beforeAll(async () => {
    backend = await getTargetBackend(name)
  })

  describe('compared with PyTorch', () => {
    it.each(models)(
      '%s has the loss and gradients of PyTorch, and evaluates every position',
      async (name) => {
        const { batch: count, loss, gradients } = references[name]
        const model = buildModel(name, { imageShape: [32, 32, 3], classes: 10 })
        const batch = batchOf(model, count)
        const runner = backend.runner(model)
        const [x, g] = [runner.space.zeros(), runner.space.zeros()]
        x.write(parametersOf(model))
        await runner.gradient(x, batch, g)
        expect((await runner.loss()) / loss).toBeCloseTo(1, 5)

        const gradient = await g.read()
        expect(model.parameters.map(({ name }) => name)).toEqual(Object.keys(gradients))
        for (const { name, offset, size } of model.parameters) {
          const [norm, product] = gradients[name as keyof typeof gradients]
          let [squares, sum] = [0, 0]
          for (let i = offset; i < offset + size; i++) {
            squares += gradient[i] ** 2
            sum += gradient[i] * noise(i)
          }
          expect(
            Math.abs(Math.sqrt(squares) - norm) / norm,
            `norm of the gradient of ${name}`,
          ).toBeLessThan(TOLERANCE)
          expect(Math.abs(sum - product) / norm, `gradient of ${name} times noise`).toBeLessThan(
            TOLERANCE,
          )
        }

        const { lossSum, predictions, probabilities } = await runner.evaluate(x, batch)
        expect(lossSum / batch.labels.length / loss).toBeCloseTo(1, 5)
        expect([predictions.length, probabilities.length]).toEqual([
          batch.labels.length,
          batch.labels.length,
        ])
        for (const vector of [x, g]) vector.dispose()
        runner.dispose()
      },
    )
  })
}
