import { expect, it } from 'vitest'
import { chooseBackend, openBackend, parseRunConfig, resolveConfig } from '../../engine/index.ts'
import { createSmallRunConfig, trainAndCollect } from '../gpu/small-run.fixture.ts'

const backend = await openBackend(await chooseBackend('simd'))
const lowRank = {
  algorithm: { id: 'gt-muon' },
  compressUpdates: true,
  compressor: { id: 'low-rank' },
} as const

it.each([
  { workers: 4 },
  { workers: 8, topology: 'kautz' },
  { workers: 4, consensusStepSize: 0.5, compressor: { id: 'low-rank', rank: 2, modelPeriod: 3 } },
] as const)('low-rank trackers keep their sum, and public copies agree: %j', async (settings) => {
  const allocations = backend.allocations()
  const config = createSmallRunConfig({ ...lowRank, steps: 6, ...settings })
  const { events } = await trainAndCollect(config, backend)
  const last = events.findLast((event) => event.type === 'evaluation')
  expect(last?.trackerError).toBeLessThan(1e-4)
  expect(last?.copiesError).toBeLessThan(1e-3)
  expect(backend.allocations()).toBe(allocations)
})

it('ResNet20 gets about twice the steps of 4-bit trackers from the same bytes', () => {
  const countSteps = (compressor: object) =>
    resolveConfig({ recipe: 'cifar10-resnet20', megabytes: 100, compressor }).config.steps
  expect(
    countSteps({ id: 'low-rank', modelPeriod: 2 }) / countSteps({ id: 'identity' }),
  ).toBeCloseTo(2, 1)
})

it.each([
  { algorithm: { id: 'gmc' }, compressUpdates: false },
  { algorithm: { id: 'd-sum' } },
  { algorithm: { id: 'gt-dsum' } },
  { topology: 'base-2' },
  { participation: 0.5 },
] as const)('low rank is refused with %j', (settings) => {
  expect(() => parseRunConfig({ ...lowRank, ...settings })).toThrow(
    /^compressor.*low-rank.*such as GT-Muon/,
  )
})
