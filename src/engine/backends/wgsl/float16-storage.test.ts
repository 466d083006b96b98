import { describe, expect, it } from 'vitest'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel } from '../../models/index.ts'
import { compilePlan } from '../../plan/compile.ts'
import { listRegions } from '../../plan/operations.ts'
import { markFloat16Regions } from './float16-storage.ts'
import { generateKernels } from './kernels/index.ts'
import { generateShader } from './shader.ts'
import { hardwareTiles, softwareTiles, type Tiles } from './tiles.ts'

describe('a plan with 16-bit floats', () => {
  it('has activations and their gradients as float16, and everything else as float32', () => {
    const { operations, images, logits } = compilePlan(
      buildModel('vit', shapes10.manifest),
      4,
      'gradient',
    )
    markFloat16Regions(operations)
    const regions = [...new Set(operations.flatMap(listRegions))]
    const exact = regions
      .filter(({ half }) => !half)
      .map(({ name }) => name.replace(/^block\d\./, ''))
    expect(new Set(exact)).toEqual(
      new Set([
        images.name,
        logits.name,
        'results',
        'd logits',
        'norm statistics',
        'norm1 statistics',
        'norm2 statistics',
        'attention.heads log sums',
      ]),
    )
  })

  it('multiplies gradients by a power of two that grows with the number of predictions, and divides those of weights by it', () => {
    const factorsOf = (batch: number, tiles: Tiles) => {
      const { operations } = compilePlan(buildModel('cnn', shapes10.manifest), batch, 'gradient')
      const lossScale = markFloat16Regions(operations)
      const shaders = generateKernels(operations, tiles, lossScale).work.map(({ kernel }) =>
        generateShader(kernel),
      )
      const factors = shaders.flatMap((code) => [
        ...code.matchAll(/(\w+)\[at\] = \w+\(value \* ([\d.e-]+)\)/g),
      ])
      return new Set(factors.map(([, buffer, factor]) => `${buffer} ${Math.log2(Number(factor))}`))
    }
    expect(factorsOf(1, softwareTiles)).toEqual(new Set(['dLogits 8', 'gradient -8']))
    expect(factorsOf(100, hardwareTiles)).toEqual(new Set(['dLogits 15', 'gradient -15']))
  })
})
