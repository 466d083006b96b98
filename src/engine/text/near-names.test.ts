import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { algorithms } from '../algorithms/index.ts'
import { backendNames } from '../backends/types.ts'
import { modelNames } from '../models/index.ts'
import { topologyNames } from '../topology/graphs.ts'
import { describeAllowedNames, didYouMean } from './near-names.ts'

const algorithmIds = algorithms.map(({ id }) => id)

describe('didYouMean', () => {
  it.each([
    ['rng', topologyNames, 'ring'],
    ['exp', topologyNames, 'exponential'],
    ['chin', topologyNames, 'chain'],
    ['matching', topologyNames, 'random-matching'],
    ['gpu', backendNames, 'webgpu'],
    ['wgls', backendNames, 'wgsl'],
    ['webgup', backendNames, 'webgpu'],
    ['CNN', modelNames, 'cnn'],
    ['resnet_20', modelNames, 'resnet20-gn or resnet20-bn or resnet20-evonorm'],
    ['dsum', algorithmIds, 'd-sum'],
    ['scafold', algorithmIds, 'scaffold'],
    ['momentum', algorithmIds, 'momentum-tracking'],
    ['dsgdm', algorithmIds, 'qg-dsgdm'],
    ['adam', algorithmIds, 'fedadam'],
  ])('%s: %s', (given, names, meant) => {
    expect(didYouMean(given, names)).toBe(`. Did you mean ${meant}?`)
  })

  it.each([
    ['vgg', modelNames],
    ['rmsprop', algorithmIds],
    ['', topologyNames],
    ['-', topologyNames],
    [5, topologyNames],
    [undefined, topologyNames],
  ])('suggests nothing if no name is similar: %j', (given, names) => {
    expect(didYouMean(given, names)).toBe('')
  })

  it('finds a name with one error in it, among names that have little in common', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...topologyNames), fc.nat(), (name, at) => {
        const i = at % name.length
        expect(
          didYouMean(`${name.slice(0, i)}${name[i]}${name.slice(i)}`, topologyNames),
        ).toContain(name)
        expect(didYouMean(name.slice(0, i) + name.slice(i + 1), topologyNames)).toContain(name)
      }),
    )
  })
})

it('lists the allowed names before the suggestion', () => {
  expect(describeAllowedNames('start', ['ring', 'star'])).toBe(
    'allowed: ring, star. Did you mean star?',
  )
  expect(describeAllowedNames('x', ['ring', 'star'])).toBe('allowed: ring, star')
})
