import { expect, it } from 'vitest'
import { buildHistogram } from './ClientShards.tsx'

it('builds a histogram of the clients, with wider bins if there are many distinct values', () => {
  expect(buildHistogram([3, 1, 3])).toEqual([
    { label: '1', clients: 1 },
    { label: '2', clients: 0 },
    { label: '3', clients: 2 },
  ])
  expect(buildHistogram([5, 5])).toEqual([{ label: '5', clients: 2 }])
  const many = buildHistogram(Array.from({ length: 1000 }, (_, i) => i + 1))
  expect(many.length).toBeLessThanOrEqual(12)
  expect(many[0]).toEqual({ label: '1–84', clients: 84 })
  expect(many.reduce((sum, { clients }) => sum + clients, 0)).toBe(1000)
})
