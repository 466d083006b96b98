import { describe, expect, it } from 'vitest'
import { shapes10 } from '../data/shapes10.ts'
import { ModelBuilder } from './builder.ts'
import { dropoutFactors } from './dropout.ts'
import { buildModel, modelNames } from './index.ts'
import { initialParameters, initialState } from './initialize.ts'
import type { Model } from './types.ts'

/** Returns a function that gives the initial values of a parameter. */
function startOf(model: Model): (name: string) => Float32Array {
  const values = initialParameters(model, 1)
  return (name) => {
    const parameter = model.parameters.find((candidate) => candidate.name === name)
    if (!parameter) throw new Error(`${model.name} has no ${name}`)
    return values.subarray(parameter.offset, parameter.offset + parameter.size)
  }
}

const deviation = (values: Float32Array) =>
  Math.sqrt(values.reduce((sum, value) => sum + value ** 2, 0) / values.length)

describe('models', () => {
  it.each([
    ['cnn-tiny', 7_706, 30_836, 11],
    ['cnn', 66_730, 158_980, 11],
    ['resnet20-gn', 272_474, 278_324, 65],
    ['resnet20-bn', 272_474, 278_324, 65],
    ['resnet56-gn', 855_770, 861_620, 173],
    ['resnet56-bn', 855_770, 861_620, 173],
    ['vit', 1_210_186, 1_227_556, 52],
    ['vit-sl', 1_247_578, 1_264_948, 58],
    ['logistic', 30_730, 307_300, 2],
    ['cnn-niid', 62_006, 69_656, 10],
    ['cnn-dropout', 1_626_442, 1_638_052, 8],
    ['cnn-leaf', 8_464_842, 8_649_252, 8],
    ['cnn-fedavg', 1_756_426, 1_773_796, 10],
  ] as const)(
    '%s has %i parameters for 10 classes, %i for 100, in %i tensors',
    (name, ten, hundred, tensors) => {
      const model = buildModel(name, shapes10.manifest)
      expect(model).toMatchObject({ name, classes: 10, size: ten })
      expect(model.parameters).toHaveLength(tensors)
      expect(buildModel(name, { ...shapes10.manifest, classes: 100 })).toMatchObject({
        classes: 100,
        size: hundred,
      })
    },
  )

  it.each([
    ['gpt-tiny', 388_416, 64, 29],
    ['gpt-small', 4_921_856, 256, 53],
  ] as const)(
    '%s has %i parameters and reads %i bytes, whoever has written them',
    (name, size, context, tensors) => {
      const model = buildModel(name, { imageShape: [1, 257, 1], classes: 43 })
      expect(model).toMatchObject({
        name,
        size,
        imageShape: [1, context, 1],
        classes: 256,
        positions: context,
      })
      expect(model.parameters).toHaveLength(tensors)
      expect(buildModel(name, { imageShape: [1, 257, 1], classes: 2 })).toBe(model)
    },
  )

  it.each(modelNames)(
    '%s lays out parameters and state without gaps, under unique names',
    (name) => {
      const { parameters, size, state, stateSize } = buildModel(name, shapes10.manifest)
      for (const [list, length] of [
        [parameters, size],
        [state, stateSize],
      ] as const) {
        expect(
          list.reduce((end, { offset, size }) => (offset === end ? end + size : Number.NaN), 0),
        ).toBe(length)
        expect(new Set(list.map(({ name }) => name)).size).toBe(list.length)
      }
    },
  )

  it('keep running statistics where they normalize over batches: mean 0 and variance 1 at first', () => {
    const model = buildModel('resnet20-bn', shapes10.manifest)
    // 7 layers each have 16, 32 and 64 channels, with a mean and a variance for each channel.
    expect(model.stateSize).toBe(2 * 7 * (16 + 32 + 64))
    expect(model.state[1]).toEqual({ name: 'stem.norm.variance', offset: 16, size: 16, value: 1 })
    const start = initialState(model)
    expect(start.subarray(0, 16).every((value) => value === 0)).toBe(true)
    expect(start.subarray(16, 32).every((value) => value === 1)).toBe(true)
    for (const name of ['cnn', 'resnet20-gn', 'vit', 'vit-sl'] as const)
      expect(buildModel(name, shapes10.manifest)).toMatchObject({ stateSize: 0, state: [] })
  })

  it('are initialized deterministically from the seed, as their authors initialize them', () => {
    const resnet = buildModel('resnet20-gn', shapes10.manifest)
    expect(initialParameters(resnet, 1)).toEqual(initialParameters(resnet, 1))
    expect(initialParameters(resnet, 1)).not.toEqual(initialParameters(resnet, 2))
    const resnetStart = startOf(resnet)
    expect(
      deviation(resnetStart('stage3.block2.conv2.weight')) / Math.sqrt(2 / (9 * 64)),
    ).toBeCloseTo(1, 1)
    expect(Math.max(...resnetStart('head.weight').map(Math.abs))).toBeLessThanOrEqual(1 / 8)

    const vitStart = startOf(buildModel('vit-sl', shapes10.manifest))
    expect(
      deviation(vitStart('block0.attention.qkv.weight')) / Math.sqrt(2 / (192 + 576)),
    ).toBeCloseTo(1, 1)
    expect(deviation(vitStart('patch.dense.weight')) / Math.sqrt(2 / (240 + 192))).toBeCloseTo(1, 1)
    expect(deviation(vitStart('token.position'))).toBeCloseTo(1, 1)
    expect([...vitStart('block3.attention.temperature')]).toEqual(Array(12).fill(0.25))
    expect([...vitStart('head.bias')]).toEqual(Array(10).fill(0))
    expect(vitStart('norm.scale').every((value) => value === 1)).toBe(true)

    const gptStart = startOf(buildModel('gpt-tiny', shapes10.manifest))
    expect(deviation(gptStart('embedding.token')) / 0.02).toBeCloseTo(1, 1)
    expect(deviation(gptStart('block2.attention.out.weight')) / (0.02 / Math.sqrt(6))).toBeCloseTo(
      1,
      1,
    )
  })
})

describe('the networks of benchmarks', () => {
  it.each([
    ['logistic', 10, 7_850],
    ['cnn-niid', 10, 44_426],
    ['cnn-dropout', 10, 1_199_882],
    ['cnn-dropout', 62, 1_206_590],
    ['cnn-leaf', 62, 6_603_710],
  ] as const)(
    '%s for %i kinds of handwritten characters has the published %i parameters',
    (name, classes, size) => {
      expect(buildModel(name, { imageShape: [28, 28, 1], classes }).size).toBe(size)
    },
  )

  it('report when images are too small for them', () => {
    expect(() => buildModel('cnn-niid', { imageShape: [8, 8, 1], classes: 10 })).toThrow(
      'conv2: 2 x 2 pixels are fewer than a square of 5; take larger images',
    )
  })
})

describe('dropout', () => {
  it.each([
    ['channel', 3],
    ['example', 1],
  ] as const)('per %s drops all of its values together', (per, period) => {
    const g = new ModelBuilder([2, 2, 3])
    g.dropout('dropout', g.input, 0.5, per)
    const { layer } = g.build('dropout').nodes[1]
    if (layer.op !== 'dropout') throw new Error(`got ${layer.op}`)
    const factors = dropoutFactors(Uint32Array.from(Array(60).keys()), 12, layer)
    expect(factors).toEqual(factors.map((_, i) => factors[i - (i % 12) + (i % period)]))
    const patterns = new Set(
      Array.from({ length: 60 }, (_, n) => String(factors.subarray(12 * n, 12 * n + 12))),
    )
    expect(patterns.size).toBe(2 ** period)
  })

  it('drops each value with its probability, independently across positions, images and layers', () => {
    const [images, size] = [20, 5_000]
    const seeds = Uint32Array.from({ length: images }, (_, i) => i)
    const [first, second] = [0, 1].map((index) =>
      dropoutFactors(seeds, size, { rate: 0.25, index, period: size }),
    )
    expect(new Set(first)).toEqual(new Set([0, Math.fround(4 / 3)]))
    /** how often both are dropped */
    const both = (a: Float32Array, b: Float32Array) =>
      a.filter((value, i) => value === 0 && b[i] === 0).length / a.length
    expect(both(first, first)).toBeCloseTo(0.25, 2)
    for (const other of [second, first.subarray(1), first.subarray(size)])
      expect(both(first.subarray(0, other.length), other)).toBeCloseTo(1 / 16, 2)
  })
})

describe('the builder', () => {
  it('refuses layers that do not fit, by name', () => {
    const g = new ModelBuilder([32, 32, 3])
    expect(() => g.patches('cut', g.input, { size: 5, shift: 0 })).toThrow(
      /cut: 32 x 32 pixels do not divide into squares of 5/,
    )
    expect(() => g.tokens('tokens', g.input)).toThrow(
      /tokens: takes \[tokens, width\], got shape 32,32,3/,
    )
    expect(() => g.embedding('read', g.input, { vocabulary: 256, width: 8, std: 1 })).toThrow(
      /read: takes tokens of shape \[1, context, 1\], got shape 32,32,3/,
    )
    const rows = g.patches('cut', g.input, { size: 4, shift: 0 })
    expect(() => g.attention('look', rows, { heads: 5, temperature: null, mask: 'none' })).toThrow(
      /look: 48 columns do not divide/,
    )
    expect(() => g.groupNorm('norm', rows, 1)).toThrow(
      /norm: takes \[height, width, channels\], got shape 64,48/,
    )
    expect(() => g.conv('conv', g.input, { out: 4, groups: 3, kernel: 1, pad: 0 })).toThrow(
      'conv: 3 to 4 channels do not divide into 3 groups',
    )
    expect(() => g.conv('conv', g.input, { out: 4, kernel: [1, 33], pad: 0 })).toThrow(
      'conv: 32 x 32 pixels are fewer than 1 x 33',
    )
    expect(() => g.conv('conv', g.input, { out: 4, kernel: 1, stride: 0, pad: 0 })).toThrow(
      'conv: no window has size 1,1, stride 0,0',
    )
    expect(() =>
      g.pool('pool', g.input, { kind: 'max', kernel: 2, stride: 2, pad: [0, 0, 2, 0] }),
    ).toThrow('pool: with padding 0,0,2,0, a window')
    expect(() =>
      g.multiply('gate', g.input, g.reshape('map', g.meanPool('mean', rows), [4, 4, 3])),
    ).toThrow('gate: cannot multiply shapes 32,32,3 and 4,4,3')
    expect(() => g.shiftBy('place', rows, [64, 1])).toThrow(
      'place: cannot add shapes 64,48 and 64,1',
    )
    expect(() => g.concat('join', [g.input, rows])).toThrow(
      'join: cannot concatenate shapes 32,32,3 and 64,48',
    )
    expect(() => g.crop('cut', rows, { from: [0, 0], step: [1, 0], shape: [1, 1] })).toThrow(
      'cut: cannot take shape 1,1',
    )
    expect(() => g.transpose('turn', rows, [1, 1])).toThrow('turn: cannot order shape 64,48 as 1,1')
    expect(() => g.reshape('view', rows, [64, 47])).toThrow('view: cannot reshape 64,48 to 64,47')
    expect(() => g.dropout('drop', rows, 1)).toThrow('drop: the rate is 1')
  })
})
