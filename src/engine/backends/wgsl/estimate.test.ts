import { expect, it } from 'vitest'
import { sum } from '../../base/sums.ts'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel } from '../../models/index.ts'
import { listDispatchWork } from './estimate.ts'

it('folding BatchNorm leaves ResNet20 no kernel that normalizes, and less than 480 MB of memory traffic', () => {
  const model = buildModel('resnet20-bn', shapes10.manifest, { whitening: true })
  const steps = (['frozen', 'folded'] as const).map((mode) =>
    listDispatchWork({ backend: 'wgsl', model, batch: 64, workers: 1, mode }),
  )
  expect(steps.map((step) => step.some(({ kernel }) => kernel.startsWith('normaliz')))).toEqual([
    true,
    false,
  ])
  const [frozen, folded] = steps.map((step) => sum(step.map(({ bytes }) => bytes)))
  expect(folded).toBeLessThan(Math.min(frozen, 480e6))
})
