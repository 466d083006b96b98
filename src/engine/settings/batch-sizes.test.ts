import { expect, it } from 'vitest'
import { BatchStream } from '../data/batches.ts'
import { resetMeasuredBatchSizes } from './batch-sizes.ts'
import { parseRunConfig, resolveConfig } from './resolve.ts'
import { getRunIdentity } from './stored.ts'

it.each(['fast', '', '8,0', '8,1.5', '8', '8,8,8', '8,33'])(
  '%j is refused for two workers with batches of 32',
  (batchSizes) => {
    expect(() => resolveConfig({ workers: 2, batchSizes })).toThrow(
      /batchSizes.*allowed: equal, by-speed/,
    )
  },
)

it('the CIFAR-10 recipe measures speeds, and only a list of batch sizes changes the run’s identity', () => {
  const { config } = resolveConfig({ recipe: 'cifar10-vit' })
  expect(config.batchSizes).toBe('by-speed')
  expect(getRunIdentity(config)).toEqual(getRunIdentity({ ...config, batchSizes: 'equal' }))
  expect(getRunIdentity({ ...config, batchSizes: '8, 8, 8, 4' })).toHaveProperty(
    'batchSizes',
    '8,8,8,4',
  )
})

it('a worker with a smaller batch keeps the run’s epochs, and goes through its whole shard', () => {
  const labels = Uint8Array.from({ length: 32 }, (_, k) => k)
  const options = { batchSize: 4, nominalBatchSize: 16, augment: false, seed: 1, worker: 0 }
  const stream = new BatchStream({ images: labels, labels }, new Float32Array(), options)
  expect(stream.batchesPerEpoch).toBe(2)
  expect(new Set(Array.from({ length: 8 }, () => [...stream.take().labels]).flat()).size).toBe(32)
})

it('measured batch sizes are measured again for the next run, and typed ones stay', () => {
  const typed = resolveConfig({ workers: 2, batchSizes: '32,8' }).config
  const measured = parseRunConfig({ ...typed, batchSizesMeasured: true })
  expect(resetMeasuredBatchSizes(typed)).toEqual(typed)
  expect(resetMeasuredBatchSizes(measured)).toEqual({ ...typed, batchSizes: 'by-speed' })
  expect(getRunIdentity(measured)).toEqual(getRunIdentity(typed))
})
