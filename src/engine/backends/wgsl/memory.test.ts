import { expect, it } from 'vitest'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel } from '../../models/index.ts'
import { compilePlan } from '../../plan/compile.ts'
import { generateKernels } from './kernels/index.ts'
import { BufferMemory } from './memory.ts'
import { hardwareTiles } from './tiles.ts'

it('batches all workers if they need little memory, and otherwise splits them into equal groups', () => {
  const networksOf = (batch: number, workers: number, maxStorageBufferBindingSize = 2 ** 27) => {
    const plan = compilePlan(buildModel('resnet20-gn', shapes10.manifest), batch, 'gradient')
    const { work, slices } = generateKernels(plan.operations, hardwareTiles)
    const kernels = work.map(({ kernel }) => kernel)
    return new BufferMemory(plan, kernels, slices, workers, { maxStorageBufferBindingSize })
      .networks
  }
  expect(networksOf(16, 8)).toBe(8)
  const some = networksOf(16, 128)
  expect(some).toBeLessThan(128)
  expect(some * Math.ceil(128 / some) - 128).toBeLessThan(Math.ceil(128 / some))
  expect(networksOf(16, 8, 2 ** 22)).toBeLessThan(8)
  expect(networksOf(1024, 8)).toBe(1)
})
