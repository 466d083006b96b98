import { expect, it } from 'vitest'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import { Memory } from '../base/memory.ts'
import { createCompressor } from '../compression/index.ts'
import { parseRunConfig } from '../settings/resolve.ts'
import { gtDsum } from './gt-dsum.ts'
import type { RosterChangeContext } from './types.ts'

it('reports the mean gradient of the steps taken, also in a round that ends early because a worker joins or leaves', async () => {
  const space = createPlainVectorSpace(1)
  const memory = new Memory(space)
  const compressor = createCompressor(parseRunConfig({}).compressor, {
    seed: 1,
    worker: 0,
    size: 1,
  })
  const algorithm = gtDsum.create(
    { beta: 0, s: 0, localSteps: 4, momentumChanges: 'each-round', trackingStrength: 1 },
    { model: memory.vector('model'), memory, compressor, resetCompressor: compressor },
  )
  const meanGradients: number[] = []
  const contextAt = (step: number): RosterChangeContext => ({
    rank: 0,
    size: 1,
    step,
    learningRate: 0.1,
    gradient: async () => {
      const g = space.zeros()
      g.write(Float32Array.of(6))
      return g
    },
    mix: async ({ tracker }) => void meanGradients.push(...((await tracker?.read()) ?? [])),
    beginMix: async () => async () => {},
    average: async () => {},
    makeEqualOnAllWorkers: async () => {},
    averageMessage: async (message) => message,
    mixMessages: async (messages) => [...messages],
    neighbors: () => [],
    weights: () => new Map(),
    trade: async () => new Map(),
    tradeMessages: async () => new Map(),
  })
  for (let step = 0; step < 4; step++) await algorithm.step(contextAt(step))
  // The others were already at step 6 when the roster changed.
  await algorithm.step(contextAt(4))
  await algorithm.onRosterChange(contextAt(6))
  for (let step = 6; step < 8; step++) await algorithm.step(contextAt(step))
  expect(meanGradients).toEqual([6, 6])
})
