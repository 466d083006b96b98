import { expect, it } from 'vitest'
import { listKeysBeyondBudget } from './stored-models.ts'

it('evicts the oldest models first', () => {
  const dropped = listKeysBeyondBudget(
    [
      ['middle', 2, 40],
      ['newest', 3, 60],
      ['oldest', 1, 1],
    ],
    100,
  )
  expect(dropped.map(([run]) => run)).toEqual(['oldest'])
})
