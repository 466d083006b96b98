import { expect, it } from 'vitest'
import { listBeyondBudget } from './stored-models.ts'

it('evicts the oldest models first', () => {
  const dropped = listBeyondBudget(
    [
      ['middle', 2, 40],
      ['newest', 3, 60],
      ['oldest', 1, 1],
    ],
    100,
  )
  expect(dropped.map(([run]) => run)).toEqual(['oldest'])
})
