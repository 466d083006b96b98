import { expect, it } from 'vitest'
import { algorithms } from '../../../engine/index.ts'
import { algorithmChoices, matchesAlgorithmSearch } from './algorithm-choices.ts'

const found = (search: string) =>
  algorithmChoices.flatMap(({ group, items }) =>
    items.map(({ value }) => value).filter((id) => matchesAlgorithmSearch(id, group, search)),
  )

it('has every algorithm in one group', () => {
  const ids = algorithmChoices.flatMap(({ items }) => items.map(({ value }) => value))
  expect(ids.toSorted()).toEqual(algorithms.map(({ id }) => id as string).toSorted())
  for (const { items } of algorithmChoices) expect(items).not.toEqual([])
})

it('finds algorithms by name, author, purpose and group', () => {
  expect(found('fedavg classic')).toEqual(['fedavg'])
  expect(found('Koloskova')).toEqual(['choco-sgd'])
  expect(found('gossip slow')).toEqual(['oldsgd', 'choco-sgd', 'motef'])
  expect(found('nonsense')).toEqual([])
})
