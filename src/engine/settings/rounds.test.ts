import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { algorithms, stepsPerRound } from '../algorithms/index.ts'
import type { AlgorithmDefinition, StepContext } from '../algorithms/types.ts'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import { Memory } from '../base/memory.ts'
import { createCompressor } from '../compression/index.ts'
import type { RunConfigInput } from './fields/index.ts'
import { parseRunConfig } from './resolve.ts'
import { countEvaluations, findExchangeGraph, findNextEvaluation } from './rounds.ts'

function evaluations(input: RunConfigInput): number[] {
  const config = parseRunConfig(input)
  const found: number[] = []
  for (
    let step = findNextEvaluation(config, 0);
    step !== null;
    step = findNextEvaluation(config, step)
  )
    found.push(step)
  return found
}

it('workers are evaluated right after an exchange, at or after each multiple', () => {
  expect(
    evaluations({ steps: 132, evaluateEvery: 25, algorithm: { id: 'd-sum', localSteps: 4 } }),
  ).toEqual([28, 52, 76, 100, 128])
  expect(evaluations({ steps: 100, evaluateEvery: 25, algorithm: { id: 'd-psgd' } })).toEqual([
    25, 50, 75,
  ])
  expect(evaluations({ steps: 100, evaluateEvery: 0 })).toEqual([])
})

it('more frequent evaluations show what happens inside rounds', () => {
  expect(
    evaluations({ steps: 48, evaluateEvery: 8, algorithm: { id: 'd-sum', localSteps: 24 } }),
  ).toEqual([8, 16, 24, 32, 40])
})

it('older settings are evaluated at every multiple, wherever that is in a round', () => {
  const old = {
    steps: 120,
    evaluateEvery: 25,
    evaluateBetweenRounds: false,
    algorithm: { id: 'd-sum', localSteps: 4 },
  }
  expect(evaluations(old)).toEqual([25, 50, 75, 100])
})

it('evaluates each multiple once, at the next end of a round, and finds the next evaluation from any step', async () => {
  const numbers = fc.record({
    steps: fc.integer({ min: 1, max: 300 }),
    evaluateEvery: fc.integer({ min: 1, max: 60 }),
    localSteps: fc.integer({ min: 1, max: 30 }),
  })
  await fc.assert(
    fc.property(numbers, ({ steps, evaluateEvery, localSteps }) => {
      const input = { steps, evaluateEvery, algorithm: { id: 'd-sum', localSteps } }
      const config = parseRunConfig(input)
      const length = evaluateEvery < localSteps ? 1 : stepsPerRound(config)
      const expected: number[] = []
      for (let due = evaluateEvery; due < steps; due += evaluateEvery) {
        let step = due
        while (step % length !== 0) step++
        if (step < steps) expected.push(step)
      }
      expect(evaluations(input)).toEqual(expected)
      expect(countEvaluations(config)).toBe(expected.length + 1)
      for (let after = 0; after < steps; after++)
        expect(findNextEvaluation(config, after)).toBe(
          expected.find((step) => step > after) ?? null,
        )
    }),
    { numRuns: 50 },
  )
})

describe('partners', () => {
  it.each(
    algorithms.map((definition) => [definition.id, definition as AlgorithmDefinition] as const),
  )('%s declares the partners that its steps exchange with', async (_id, definition) => {
    const space = createPlainVectorSpace(4)
    const memory = new Memory(space)
    const compressor = createCompressor(parseRunConfig({}).compressor, {
      seed: 1,
      worker: 0,
      size: 4,
    })
    const algorithm = definition.create(definition.hyperparameters.parse({}), {
      model: memory.vector('model'),
      memory,
      compressor,
      resetCompressor: compressor,
    })
    const seen = new Set<AlgorithmDefinition['partners']>()
    const neighbors = <T>(answer: T) => {
      seen.add('neighbors')
      return answer
    }
    const everybody = <T>(answer: T) => {
      seen.add('everybody')
      return answer
    }
    const context: Omit<StepContext, 'step'> = {
      rank: 0,
      size: 2,
      learningRate: 0.1,
      gradient: async () => space.zeros(),
      mix: async () => neighbors(undefined),
      beginMix: async () => neighbors(async () => {}),
      mixMessages: async (messages) => neighbors([...messages]),
      neighbors: () => [],
      trade: async () => neighbors(new Map()),
      weights: () => new Map(),
      tradeMessages: async () => neighbors(new Map()),
      average: async () => everybody(undefined),
      averageMessage: async (message) => everybody(message),
    }
    for (let step = 0; step < 200; step++) await algorithm.step({ ...context, step })
    expect([...seen]).toEqual(definition.partners === 'nobody' ? [] : [definition.partners])
  })
})

describe('findExchangeGraph', () => {
  const of = (config: RunConfigInput) => findExchangeGraph(parseRunConfig(config))

  it('is the topology of gossip, whatever the aggregation', () => {
    expect(of({ algorithm: { id: 'd-sum' }, topology: 'chain', aggregation: 'server' })).toBe(
      'chain',
    )
  })

  it('is the graph of the aggregation for global averages, whatever the topology', () => {
    const average = { algorithm: { id: 'dmsgd' }, topology: 'chain' } as const
    expect(of(average)).toBe('complete')
    expect(of({ ...average, aggregation: 'server' })).toBe('star')
    expect(of({ ...average, aggregation: 'ring' })).toBe('ring')
  })

  it('is no ring for compressed messages', () => {
    const compressed = { algorithm: { id: 'gmc' }, aggregation: 'ring' } as const
    expect(of(compressed)).toBe('complete')
    expect(of({ ...compressed, compressor: { id: 'identity' } })).toBe('ring')
  })

  it('is null if the workers never communicate', () => {
    expect(of({ algorithm: { id: 'local' } })).toBeNull()
  })
})
