import { expect, it } from 'vitest'
import { type DeviceSpeed, measureDevice } from './device-speed.ts'
import { formatSpeedLine } from './report.ts'

it('measures the available engines, profiles the first, and reports why the others fail', {
  tags: 'long',
}, async () => {
  let speed: DeviceSpeed | null = null
  let measured = 0
  for await (speed of measureDevice({
    models: ['cnn-tiny'],
    engines: ['simd', 'webgpu'],
    batch: 2,
    seconds: 0.01,
  }))
    measured++
  expect(measured).toBeGreaterThan(5)
  const [{ engines, limits }] = speed?.models ?? []
  expect(engines[0]).toMatchObject({
    engine: 'simd',
    imagesPerSecond: expect.any(Number),
    problem: null,
    tested: false,
  })
  expect(engines[1]).toMatchObject({
    engine: 'webgpu',
    imagesPerSecond: null,
    problem: expect.stringContaining('backend: got webgpu'),
  })
  expect(speed?.peakGflops).toBeGreaterThan(0)
  expect(speed?.memoryGBs).toBeGreaterThan(0)
  expect(limits?.slowest.length).toBe(3)
  expect(limits?.shareOfPeak).toBeGreaterThan(0)
})

it('formats all results as one line', () => {
  const engines = [
    { engine: 'wgsl' as const, imagesPerSecond: 5312, problem: null, tested: true },
    { engine: 'simd' as const, imagesPerSecond: null, problem: 'out of\nmemory', tested: false },
  ]
  const speed = {
    adapter: 'a card',
    batch: 32,
    models: [{ model: 'cnn' as const, engines, limits: null }],
    peakGflops: 912,
    memoryGBs: null,
  }
  expect(formatSpeedLine(speed, 'Chrome 156, 8 cores')).toBe(
    'Tabswarm speed, images/s in batches of 32: cnn wgsl 5,300 (self-test passed), simd failed (out of memory) (910 GFLOP/s, a card, Chrome 156, 8 cores)',
  )
})
