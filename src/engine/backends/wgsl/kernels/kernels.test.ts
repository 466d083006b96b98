// @module-tag long

import { describe, expect, it } from 'vitest'
import type { ImageShape } from '../../../data/dataset.ts'
import { shapes10 } from '../../../data/shapes10.ts'
import { modelsWithEveryLayer } from '../../../models/every-layer.fixture.ts'
import { buildModel, modelNames } from '../../../models/index.ts'
import type { Model } from '../../../models/types.ts'
import { compilePlan } from '../../../plan/compile.ts'
import { markFloat16Regions } from '../float16-storage.ts'
import { type Kernel, type KernelMemory, packIntegers } from '../kernel.ts'
import { getTiles, hardwareTiles, smallVariants, softwareTiles } from '../tiles.ts'
import { generateKernels } from './index.ts'

/** Limits that every WebGPU device supports, https://www.w3.org/TR/webgpu/#limits */
const MAX_STORAGE_BUFFERS = 8
const MAX_SHARED_BYTES = 16_384
/** bytes from one uniform block of a plan to the next */
const BLOCK_BYTES = 256

/** Returns the size of arrays such as array<array<vec4f, 64>, 4>. */
function sharedBytes(shared: Record<string, string>): number {
  const bytes: Record<string, number> = { f32: 4, vec2f: 8, vec4f: 16, f16: 2, vec2h: 4, vec4h: 8 }
  return Object.values(shared).reduce((sum, type) => {
    const [element, ...sizes] = type.replaceAll('array<', '').replaceAll('>', '').split(', ')
    return sum + sizes.reduce((product, size) => product * Number(size), bytes[element])
  }, 0)
}

/**
 * Returns how deeply loops are nested. Loops with a constant number of rounds and no inner loop do
 * not count, because compilers unroll them.
 */
function loopDepth(code: string): number {
  let deepest = 0
  for (const { index, 0: head } of code.matchAll(/for \(.*?;.*?;[^{]*\{/g)) {
    let end = index + head.length
    for (let open = 1; open > 0; end++) open += { '{': 1, '}': -1 }[code[end]] ?? 0
    const within = loopDepth(code.slice(index + head.length, end))
    const constant = /^for \(var \w+ = \d+; \w+ < \d+;/.test(head)
    if (within > 0 || !constant) deepest = Math.max(deepest, within + 1)
  }
  return deepest
}

/** The other variant of each family, within the limits of compatibility mode. */
const compatibilityTiles = getTiles(
  { ...smallVariants, reduction: 'subgroups' },
  { lanes: 128, subgroupSize: 4 },
)

const { imageShape: usual } = shapes10.manifest
/**
 * Which operations share a dispatch, and how much memory they share, depends on the size of images.
 */
const others: ImageShape[] = [
  [16, 32, 3],
  [32, 64, 3],
  [64, 64, 3],
  [24, 24, 1],
]
const builtIn = [
  ...modelNames.map((name) => [name, usual] as const),
  ...others.map((shape) => ['resnet20-gn', shape] as const),
]
type Case = [name: string, imageShape: ImageShape, modelFor: (classes: number) => Model]
const cases = [
  ...builtIn.map(
    ([name, imageShape]): Case => [
      name,
      imageShape,
      (classes) => buildModel(name, { imageShape, classes }),
    ],
  ),
  ...modelsWithEveryLayer.map((model): Case => [model.name, model.imageShape, () => model]),
]

describe.each(cases)('the dispatches of %s for images of %j', (_name, _shape, modelFor) => {
  // Odd and even batch sizes use different kernels. With 7 classes, offsets of parameters are not
  // multiples of 4.
  const dispatches = [
    [1, 10],
    [16, 7],
  ].flatMap(([batch, classes]) =>
    (['gradient', 'evaluation'] as const).flatMap((purpose) => {
      const model = modelFor(classes)
      return [false, true].flatMap((halves) => {
        const { operations, memory } = compilePlan(model, batch, purpose)
        const lossScale = halves ? markFloat16Regions(operations) : 1
        return [softwareTiles, hardwareTiles, compatibilityTiles].flatMap((tiles) =>
          generateKernels(operations, tiles, lossScale).work.map(({ kernel }) => ({
            kernel,
            memory,
            tiles,
          })),
        )
      })
    }),
  )

  it('have integer workgroup counts', () => {
    for (const { kernel } of dispatches) {
      expect(
        Object.values({ ...kernel.integers, threads: kernel.threads }).filter(
          (value) => !Number.isInteger(value),
        ),
      ).toEqual([])
      expect(kernel.threads).toBeGreaterThan(0)
    }
  })

  it('stay within the default limits of WebGPU', () => {
    for (const { kernel, tiles } of dispatches) {
      expect(Object.keys(kernel.buffers).length, kernel.name).toBeLessThanOrEqual(
        MAX_STORAGE_BUFFERS,
      )
      expect(packIntegers(kernel).byteLength, kernel.name).toBeLessThanOrEqual(BLOCK_BYTES)
      if (!kernel.workgroup) continue
      expect(kernel.workgroup.size, kernel.name).toBeLessThanOrEqual(tiles.lanes)
      expect(kernel.threads % kernel.workgroup.size, kernel.name).toBe(0)
      expect(sharedBytes(kernel.workgroup.shared), kernel.name).toBeLessThanOrEqual(
        MAX_SHARED_BYTES,
      )
    }
  })

  it('access buffers only through their load and store functions', () => {
    for (const { kernel } of dispatches)
      for (const buffer of Object.keys(kernel.buffers))
        expect(kernel.body, kernel.name).not.toMatch(new RegExp(`\\b${buffer}\\[`))
  })

  it('report their loop counts, for cost estimates', () => {
    for (const { kernel } of dispatches)
      expect(kernel.loops?.length ?? 0, `${kernel.name}: ${kernel.body}`).toBe(
        loopDepth(kernel.body),
      )
  })

  it('bind no buffer twice that they write to', () => {
    for (const { kernel, memory } of dispatches) {
      const buffer = (at: KernelMemory) =>
        typeof at === 'string' ? at : memory.slotByRegion.get(at.id)
      const bindings = Object.values(kernel.buffers)
      for (const { memory, writes } of bindings)
        if (writes)
          expect(
            bindings.filter((other) => buffer(other.memory) === buffer(memory)).length,
            kernel.name,
          ).toBe(1)
    }
  })
})

describe('ResNet20 on hardware', () => {
  const kernelsFor = (purpose: 'gradient' | 'evaluation') =>
    generateKernels(
      compilePlan(buildModel('resnet20-gn', shapes10.manifest), 16, purpose).operations,
      hardwareTiles,
    ).work.map(({ kernel }) => kernel)
  const named = (kernels: Kernel[], wanted: string) => kernels.filter(({ name }) => name === wanted)

  it('normalizes within the convolutions, also those with a stride', () => {
    const kernels = kernelsFor('gradient')
    expect(named(kernels, 'conv, group norm')).toHaveLength(21)
    // The other three get their gradient from the pool or from an addition.
    expect(named(kernels, 'conv input gradient, group norm gradient')).toHaveLength(18)
  })

  it('gives the filter gradient at most 4 KiB of workgroup memory, which Safari and Firefox clear with one thread', () => {
    const sizes = named(kernelsFor('gradient'), 'conv filter gradient').map(({ workgroup }) =>
      sharedBytes(workgroup?.shared ?? {}),
    )
    // The dense layer is one of them.
    expect(sizes).toHaveLength(22)
    expect(Math.max(...sizes)).toBeLessThanOrEqual(4096)
  })

  it('writes nothing in an evaluation that only gradients need', () => {
    const written = named(kernelsFor('evaluation'), 'conv, group norm').map(({ buffers }) =>
      Object.keys(buffers).filter((name) => buffers[name].writes),
    )
    expect(written).toEqual(Array(21).fill(['y', 'statistics']))
  })
})
