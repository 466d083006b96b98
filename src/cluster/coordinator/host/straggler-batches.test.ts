import { expect, it } from 'vitest'
import { chooseBatchSizesBySpeed } from './straggler-batches.ts'

it.each([
  [36, [1, 1, 1, 4], '36,36,36,12'],
  [36, [1, 1, 1, 2], '36,36,36,18'],
  [36, [1, 50], '36,12'],
  [8, [1, 50], '8,4'],
  [2, [1, 50], null],
  [36, [0.1, 1, 1], null],
])('a batch of %i with the times %j gives %s', (batchSize, times, expected) => {
  const workers = times.map((stepMs, k) => ({ computer: `${k}`, stepMs }))
  expect(chooseBatchSizesBySpeed(batchSize, workers)).toBe(expected)
})
