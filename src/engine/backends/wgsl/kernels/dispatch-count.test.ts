import { expect, it } from 'vitest'
import { compilePlan } from '../../../plan/compile.ts'
import { buildBaseModel } from '../../../settings/fields/model.ts'
import { parseRunConfig } from '../../../settings/resolve.ts'
import { getTiles, largeVariants, smallVariants } from '../tiles.ts'
import { generateKernels } from './index.ts'

const model = buildBaseModel(parseRunConfig({ recipe: 'cifar10-resnet20' }))
const variants = { plain: 'plain', large: largeVariants, small: smallVariants } as const

// A dispatch costs about 5 µs on a large GPU, which is as much as a layer of this network.
it.each([
  ['plain', 'training', 156],
  ['small', 'training', 156],
  ['large', 'training', 120],
  ['plain', 'folded', 76],
  ['large', 'folded', 76],
] as const)(
  'with %s kernels, a step of ResNet20 in mode %s has %i dispatches',
  (kernels, mode, count) => {
    const counts = [2, 64].map((batch) => {
      const { operations } = compilePlan(model, batch, 'gradient', mode)
      return generateKernels(operations, getTiles(variants[kernels])).work.length
    })
    expect(counts).toEqual([count, count])
  },
)
