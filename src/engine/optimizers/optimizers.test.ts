import { describe, expect, it } from 'vitest'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import type { Matrix } from '../base/device.ts'
import { Memory, type SavedMemory } from '../base/memory.ts'
import { randomStream } from '../base/random.ts'
import { createLocalStep, type OptimizerConfig, optimizerSchema } from './index.ts'
import { orthogonalize } from './orthogonal.fixture.ts'

const start = [1, -2, 0.5]
const gradients = [
  [0.5, 3, 0],
  [-1, 3, 0.001],
  [2, 0.1, 0],
]

/** A worker with three parameters, and what it needs to take a step. */
function createWorker(
  optimizer: OptimizerConfig,
  weightDecay = 0.01,
  saved?: SavedMemory,
  matrices?: Matrix[],
) {
  const memory = new Memory(createPlainVectorSpace(start.length), saved)
  const initial = memory.scratch()
  initial.write(Float32Array.from(start))
  const model = memory.vector('model', initial)
  const g = memory.scratch()
  const take = createLocalStep({ memory, optimizer, weightDecay, matrices })
  return {
    memory,
    async step(gradient: number[], isIdle = false) {
      g.write(Float32Array.from(gradient))
      await take(model, g, { learningRate: 0.1, isIdle })
      return [...(await model.read())]
    },
  }
}

const adamw = optimizerSchema.parse({ id: 'adamw' })
const adam = optimizerSchema.parse({ id: 'adam' })

// Computed in float64 with the formulas in PyTorch's documentation of torch.optim.AdamW: lr 0.1,
// betas (0.9, 0.999), eps 1e-8, weight_decay 0.01.
it('takes the steps of PyTorch’s AdamW', async () => {
  const worker = createWorker(adamw)
  const expected = [
    [0.899000002, -2.098, 0.4995],
    [0.934711354, -2.195901999, 0.42458787],
    [0.891811081, -2.272491301, 0.366642286],
  ]
  for (const [t, values] of expected.entries())
    for (const [i, found] of (await worker.step(gradients[t])).entries())
      expect(found).toBeCloseTo(values[i], 6)
})

it('matches PyTorch’s Adam if the weight decay is part of the gradient', async () => {
  const worker = createWorker(adam)
  await worker.step(gradients[0])
  await worker.step(gradients[1])
  const expected = [0.894644793, -2.278785203, 0.368066374]
  for (const [i, found] of (await worker.step(gradients[2])).entries())
    expect(found).toBeCloseTo(expected[i], 6)
})

it('takes the steps of PyTorch’s SGD with momentum, without weight decay of its own', async () => {
  const worker = createWorker(optimizerSchema.parse({ id: 'momentum', beta1: 0.5 }))
  await worker.step(gradients[0])
  await worker.step(gradients[1])
  // Of the first gradient, 1 + 0.5 + 0.25 has been added, of the second 1 + 0.5, of the third 1.
  const expected = start.map(
    (value, i) => value - 0.1 * (1.75 * gradients[0][i] + 1.5 * gradients[1][i] + gradients[2][i]),
  )
  for (const [i, found] of (await worker.step(gradients[2])).entries())
    expect(found).toBeCloseTo(expected[i], 6)
})

it('leaves parameters alone that have no gradient, however small epsilon is', async () => {
  const worker = createWorker(optimizerSchema.parse({ id: 'adam', epsilon: 1e-300 }))
  expect((await worker.step(gradients[0]))[2]).toBe(start[2])
})

it('continues from a checkpoint with bitwise equal results', async () => {
  const worker = createWorker(adamw)
  await worker.step(gradients[0])
  await worker.step(gradients[1])
  const restored = createWorker(adamw, 0.01, await worker.memory.save())
  expect(await restored.step(gradients[2])).toEqual(await worker.step(gradients[2]))
})

it('takes no step while the worker rests, and does not count it', async () => {
  const [worker, rested] = [createWorker(adamw), createWorker(adamw)]
  const after = await worker.step(gradients[0])
  await rested.step(gradients[0])
  expect(await rested.step([0, 0, 0], true)).toEqual(after)
  expect(await rested.step(gradients[1])).toEqual(await worker.step(gradients[1]))
})

describe('Muon', () => {
  const muon = optimizerSchema.parse({ id: 'muon' })
  const random = randomStream(1, 'test', 0)
  const rows = 6
  const columns = 4
  const values = Float32Array.from({ length: 3 + rows * columns }, () => random.uniform() - 0.5)

  it('maps all singular values into 0.6 to 1.3, for wide and for tall matrices', () => {
    for (const [m, n] of [
      [rows, columns],
      [columns, rows],
    ]) {
      const matrix = { offset: 3, rows: m, columns: n }
      const result = values.slice()
      orthogonalize(result, matrix, 1)
      expect(result.slice(0, 3)).toEqual(values.slice(0, 3))
      const found = singularValues(result.subarray(3), m, n)
      expect(Math.min(...found)).toBeGreaterThan(0.6)
      expect(Math.max(...found)).toBeLessThan(1.3)
      // The directions are those of the matrix: a polynomial of X X' times X keeps them, so that X'
      // times the result is symmetric.
      const product = (i: number, j: number) =>
        Array.from({ length: m }, (_, r) => values[3 + r * n + i] * result[3 + r * n + j]).reduce(
          (a, b) => a + b,
        )
      for (let i = 0; i < n; i++)
        for (let j = 0; j < i; j++) expect(product(i, j)).toBeCloseTo(product(j, i), 5)
    }
  })

  it('leaves a matrix of zeros alone', () => {
    const zeros = new Float32Array(8)
    orthogonalize(zeros, { offset: 0, rows: 2, columns: 4 }, 1)
    expect(zeros).toEqual(new Float32Array(8))
  })

  it('takes steps of AdamW for everything else, and goes on with bitwise equal results after it was saved', async () => {
    const matrices = [{ offset: 1, rows: 1, columns: 2 }]
    const [worker, other] = [createWorker(muon, 0.01, undefined, matrices), createWorker(adamw)]
    const [found, expected] = [await worker.step(gradients[0]), await other.step(gradients[0])]
    expect(found[0]).toBe(expected[0])
    // A single row becomes its direction, times what five steps make of 1: 0.2 sqrt(2) 0.1 of [3,
    // 0].
    expect(found[1]).toBeCloseTo(-2 * 0.999 - 0.1 * 0.2 * Math.SQRT2 * limit(1), 5)
    expect(found[2]).toBeCloseTo(0.5 * 0.999, 6)
    const restored = createWorker(muon, 0.01, await worker.memory.save(), matrices)
    expect(await restored.step(gradients[1])).toEqual(await worker.step(gradients[1]))
  })
})

describe('Muon with SGD', () => {
  const optimizer = optimizerSchema.parse({
    id: 'muon-sgd',
    matrixBeta: 0.5,
    matrixRate: 2,
    beta1: 0.8,
  })
  const matrices = [{ offset: 1, rows: 1, columns: 2 }]

  it('keeps the norm of a matrix fixed, and takes Nesterov steps for the other parameters', async () => {
    const worker = createWorker(optimizer, 0, undefined, matrices)
    let [x, m] = [start, [0, 0, 0]]
    for (const g of gradients) {
      m = m.map((old, k) => (k === 0 ? 0.8 : 0.5) * old + g[k])
      const ahead = g.map((value, k) => value + (k === 0 ? 0.8 : 0.5) * m[k])
      const [length, step] = [x, ahead].map(([, a, b]) => Math.hypot(a, b))
      x = x.map((value, k) =>
        k === 0
          ? value - 0.1 * ahead[0]
          : (Math.SQRT2 * value) / length - (0.2 * limit(1, 3) * ahead[k]) / step,
      )
      expect(await worker.step(g)).toEqual(x.map((value) => expect.closeTo(value, 5)))
    }
    const restored = createWorker(optimizer, 0, await worker.memory.save(), matrices)
    expect(await restored.step(gradients[1])).toEqual(await worker.step(gradients[1]))
  })

  it('applies weight decay only to parameters that are not matrices', async () => {
    const decayed = gradients[0].map((value, k) => value + 0.5 * start[k])
    const found = await createWorker(optimizer, 0.5, undefined, matrices).step(decayed)
    const without = await createWorker(optimizer, 0, undefined, matrices).step(gradients[0])
    expect(found.slice(1)).toEqual(without.slice(1))
    expect(found[0]).toBeCloseTo(without[0] - 0.1 * 1.8 * 0.5 * start[0], 6)
  })
})

/** What the iteration makes of a singular value. */
const limit = (value: number, steps = 5): number =>
  steps === 0 ? value : limit(3.4445 * value - 4.775 * value ** 3 + 2.0315 * value ** 5, steps - 1)

/**
 * Singular values of a matrix [m, n] by Jacobi rotations of its columns, or of its rows if they are
 * fewer.
 */
function singularValues(matrix: Float32Array, m: number, n: number): number[] {
  const lines =
    n <= m
      ? Array.from({ length: n }, (_, c) => Array.from({ length: m }, (_, r) => matrix[r * n + c]))
      : Array.from({ length: m }, (_, r) => [...matrix.subarray(r * n, r * n + n)])
  const dot = (a: number[], b: number[]) => a.reduce((sum, value, k) => sum + value * b[k], 0)
  for (let sweep = 0; sweep < 30; sweep++)
    for (let i = 0; i < lines.length; i++)
      for (let j = 0; j < i; j++) {
        const [a, b, c] = [
          dot(lines[i], lines[i]),
          dot(lines[j], lines[j]),
          dot(lines[i], lines[j]),
        ]
        if (Math.abs(c) < 1e-12) continue
        const angle = Math.atan2(2 * c, a - b) / 2
        const [cosine, sine] = [Math.cos(angle), Math.sin(angle)]
        const [p, q] = [lines[i], lines[j]]
        lines[i] = p.map((value, k) => cosine * value + sine * q[k])
        lines[j] = q.map((value, k) => cosine * value - sine * p[k])
      }
  return lines.map((line) => Math.sqrt(dot(line, line)))
}
