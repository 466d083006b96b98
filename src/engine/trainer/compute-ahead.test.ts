import { expect, it } from 'vitest'
import { sleep } from '../base/yield.ts'
import { computeAhead } from './compute-ahead.ts'

it.each([0, 3])(
  'keeps %i batches ahead of the awaited one, and yields in order',
  async (stepsAhead) => {
    const batches = [0, 1, 2, 3, 4, 5]
    let startedCount = 0
    const results = computeAhead({ stepsAhead }, batches, async (batch) => {
      startedCount++
      await sleep(batches.length - batch)
      return 10 * batch
    })
    const seen: number[][] = []
    for await (const [batch, result] of results) seen.push([batch, result, startedCount])
    expect(seen).toEqual(
      batches.map((k) => [k, 10 * k, Math.min(batches.length, k + 1 + stepsAhead)]),
    )
  },
)

it('throws the first failure only after the batches in flight have ended', async () => {
  const ended: number[] = []
  const results = computeAhead({ stepsAhead: 2 }, [0, 1, 2, 3], async (batch) => {
    if (batch === 2) await sleep(20)
    ended.push(batch)
    throw new Error(`batch ${batch} failed`)
  })
  await expect(results.next()).rejects.toThrow('batch 0 failed')
  expect(ended).toEqual([0, 1, 2])
})
