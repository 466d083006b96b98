import { expect, it, vi } from 'vitest'
import {
  BackendSelector,
  chooseBackend,
  parseRunConfig,
  type TuningStore,
} from '../../../../engine/index.ts'
import { createSweepBackendChooser } from './backend.ts'

/** A machine whose GPU is known to be as fast as 8 cores. */
function createSelector() {
  const tuning = { version: 1, kernels: 'plain', gpuMs: 100, cpuMs: 800, budgetMs: 0 }
  const tunings: TuningStore = {
    get: async () => ({ ...tuning, problem: null, measuredAtMs: Date.now() }),
    put: async () => {},
  }
  return new BackendSelector({
    tunings,
    chooseBackend: async (name) =>
      name === 'auto' || name === 'wgsl'
        ? { name: 'wgsl', reason: '', adapter: 'a card', hardware: true, selfTest: null }
        : chooseBackend(name),
  })
}

it('compares the GPU with all threads of a sweep, and once for all seeds', async () => {
  const selector = createSelector()
  const open = vi.spyOn(selector, 'open')
  const choose = createSweepBackendChooser(16, selector)
  for (const seed of [1, 2])
    expect(await choose(parseRunConfig({ seed }))).toMatchObject({
      name: 'simd',
      reason: expect.stringContaining('2 times as fast here as the GPU a card'),
    })
  expect((await choose(parseRunConfig({ backend: 'wgsl' }))).name).toBe('wgsl')
  expect(open).toHaveBeenCalledOnce()
})
