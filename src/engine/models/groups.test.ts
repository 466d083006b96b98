import { expect, it } from 'vitest'
import { openHeapAndPlans } from '../backends/simd/backend.ts'
import { shapes10 } from '../data/shapes10.ts'
import { compilePlan } from '../plan/compile.ts'
import { DEFAULT_LORA } from './dinov2.ts'
import { withGroups } from './groups.ts'
import { buildModel } from './index.ts'
import type { Model } from './types.ts'

const gradientsOf = (model: Model) =>
  compilePlan(model, 2, 'gradient').operations.flatMap(({ op }) =>
    op.endsWith('gradient') ? op : [],
  )
const frozen = (model: Model, frozen: string) => withGroups(model, { frozen, personal: 'none' })
const dinov2 = (loraBlocks: number) =>
  buildModel('dinov2-small', shapes10.manifest, { lora: { ...DEFAULT_LORA, loraBlocks } })

it('the backward pass stops at the first trained tensor', () => {
  for (const name of ['resnet20-bn', 'vit-sl', 'dinov2-small'] as const)
    expect(gradientsOf(frozen(buildModel(name, shapes10.manifest), 'body'))).toEqual([
      'conv-filter-gradient',
    ])
  expect(gradientsOf(dinov2(3)).filter((op) => op === 'attention-gradient')).toHaveLength(3)
})

it('LoRA trains few parameters, and its base fits into a binding of WebGPU', () => {
  expect([dinov2(12).size, frozen(dinov2(12), 'ffa-lora').size]).toEqual([77_578, 40_714])
  const lora = { ...DEFAULT_LORA, loraRank: 64, loraTargets: 'query,key,value,fc1', inputSize: 224 }
  expect(
    frozen(buildModel('dinov2-small', shapes10.manifest, { lora }), 'body').base?.size,
  ).toBeLessThan(2 ** 27 / 4)
})

it('all plans of a device have one copy of the base', async () => {
  const { plans } = await openHeapAndPlans('simd')
  const model = frozen(buildModel('cnn', shapes10.manifest), 'body')
  const [a, b] = [await plans.get(model, 2, 'gradient'), await plans.get(model, 4, 'evaluation')]
  expect(a.layout.base).toBeGreaterThan(0)
  expect(b.layout.base).toBe(a.layout.base)
})
