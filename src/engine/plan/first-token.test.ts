import { expect, it } from 'vitest'
import { shapes10 } from '../data/shapes10.ts'
import { buildModel } from '../models/index.ts'
import { hoistFirstToken } from './first-token.ts'

it('computes what follows the last attention of a ViT for one token', () => {
  const shapes = Object.fromEntries(
    hoistFirstToken(buildModel('vit', shapes10.manifest)).nodes.map(({ name, shape }) => [
      name,
      shape,
    ]),
  )
  expect(shapes).toMatchObject({
    block2: [65, 192],
    'block3.attention.heads': [65, 192],
    'block3.attention.out': [192],
    'block3.mlp.gelu': [384],
    block3: [192],
    head: [10],
  })
})

it('leaves a model alone that reads all of its tokens', () => {
  const model = buildModel('gpt-tiny', shapes10.manifest)
  expect(hoistFirstToken(model)).toBe(model)
})
