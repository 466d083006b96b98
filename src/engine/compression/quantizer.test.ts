import { expect, it } from 'vitest'
import { createPlainVectorSpace, readMessage } from '../index.ts'
import { createQuantizer } from './identity.ts'

it('rounds to the nearest of 15 levels with 4 bits', async () => {
  const vector = createPlainVectorSpace(6).zeros()
  vector.write(Float32Array.of(7, 0.4, 0.6, -2.4, -2.6, 6.9))
  expect(await createQuantizer(4).compress(vector, 0).then(readMessage)).toMatchObject({
    values: Float32Array.of(7, 0, 1, -2, -3, 7),
  })
})
