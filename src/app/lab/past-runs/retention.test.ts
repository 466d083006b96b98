import { afterEach, expect, it, vi } from 'vitest'
import { checkpointStores, expireOrphans } from './retention.ts'

const DAY_MS = 24 * 3_600_000

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it('deletes checkpoints without a record 30 days after they were first noticed', async () => {
  const deletions = checkpointStores.map((store) => vi.spyOn(store, 'delete').mockResolvedValue())
  const visit = async (day: number, orphans: string[]) => {
    vi.setSystemTime(Date.UTC(2027, 0) + day * DAY_MS)
    await expireOrphans(orphans)
    return deletions.map(({ mock }) => mock.calls.flat())
  }
  expect(await visit(0, ['early'])).toEqual([[], []])
  expect(await visit(29, ['early', 'late'])).toEqual([[], []])
  expect(await visit(31, ['early', 'late'])).toEqual([['early'], ['early']])
  await expireOrphans([])
})
