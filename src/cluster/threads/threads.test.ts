// @module-tag long

import { beforeAll, describe, expect, it } from 'vitest'
import {
  LabError,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { yieldWithHookBeforeLast } from '../checkpoint/checkpointing.ts'
import { simulateWithEvents } from '../results/events.fixture.ts'
import { saveAllWorkers } from '../simulation/simulation.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'
import { serveThread } from './serve-thread.ts'
import { createThreadedSimulation } from './threaded-simulation.ts'
import { simulateInThreads } from './threads.fixture.ts'

type Options = Parameters<typeof simulateInThreads>[0]

const small: RunConfigInput = {
  workers: 3,
  trainImages: 120,
  testImages: 10,
  steps: 4,
  batchSize: 4,
  evaluateEvery: 2,
}
const choice = {
  name: 'simd',
  reason: 'a test',
  adapter: null,
  hardware: false,
  selfTest: null,
} as const

// Without this, all "threads" would start it at the same time in one process.
beforeAll(() => openBackend(choice))

/**
 * Runs "threads" in this thread, with the same messages as in real ones. `ended` lists those that
 * have ended.
 */
function inThreads(threads: number, change: RunConfigInput) {
  const ended: number[] = []
  let started = 0
  const startThread = () => {
    const { port1, port2 } = new MessageChannel()
    serveThread(port2, {
      openDataset: () => Promise.reject(new LabError('dataset', 'there is no data set here')),
    })
    const number = started++
    return {
      port: port1,
      end() {
        port1.close()
        ended.push(number)
      },
    }
  }
  return {
    ended,
    options: {
      run: 'test',
      config: parseRunConfig({ ...small, ...change }),
      choice,
      threads,
      startThread,
    },
  }
}

function run(threads: number, change: RunConfigInput = {}, more: Partial<Options> = {}) {
  const { ended, options } = inThreads(threads, change)
  return { ended, result: simulateWithEvents(simulateInThreads, { ...options, ...more }) }
}

describe('simulateInThreads', () => {
  it.each<RunConfigInput>([
    { algorithm: { id: 'gmc' }, aggregation: 'server' },
    { algorithm: { id: 'dmsgd' }, aggregation: 'ring' },
    { algorithm: { id: 'relay-sgd' }, topology: 'chain' },
    { algorithm: { id: 'choco-sgd' }, topology: 'random-matching' },
  ])('gives the same result for any number of threads: %j', async (change) => {
    const [one, two, three] = [
      await run(1, change).result,
      await run(2, change).result,
      await run(3, change).result,
    ].map(({ summary }) => summary)
    for (const { parametersSha256, accuracy, consensusDistance, sentBytes } of [two, three])
      expect({ parametersSha256, accuracy, consensusDistance, sentBytes }).toEqual({
        parametersSha256: one.parametersSha256,
        accuracy: one.accuracy,
        consensusDistance: one.consensusDistance,
        sentBytes: one.sentBytes,
      })
    expect(one.parametersSha256).toMatch(/^[0-9a-f]{64}$/)
  })

  it('delivers all events, those of each worker in order, and the progress of the preparation', async () => {
    const heard: MetricEvent[] = []
    const stages = new Set<string>()
    const { result, ended } = run(
      2,
      {},
      { onEvent: (event) => heard.push(event), onProgress: (stage) => stages.add(stage) },
    )
    const { events, summary } = await result
    expect(heard).toEqual(events)
    for (const rank of [0, 1, 2])
      expect(
        events
          .filter((event) => event.rank === rank)
          .map((event) => event.type)
          .join(' '),
      ).toMatch(
        /^step sketch step sketch evaluation step (sketch )?step sketch evaluation finished$/,
      )
    expect(summary.workers.map(({ backend, reason }) => [backend, reason])).toEqual(
      [0, 1, 2].map(() => ['simd', 'a test']),
    )
    expect([...stages].sort()).toEqual(['data', 'model'])
    expect(ended).toEqual([0, 1])
  })

  it('is saved before it stops, and continues with the same result in another number of threads', async () => {
    const change: RunConfigInput = { steps: 90, algorithm: { id: 'd-sum', localSteps: 3 } }
    const links = { bitsPerSecond: 20e6, lossRate: 0.3 }
    const whole = await run(1, change, { links }).result
    const stopping = new AbortController()
    let saved: SimulatedWorkerState[] = []
    const heard: number[] = []
    const heardWhenSaved: number[] = []
    const { summary } = await run(2, change, {
      links,
      signal: stopping.signal,
      onEvent(event) {
        if (event.type !== 'step') return
        heard.push(event.rank)
        if (event.step === 2) stopping.abort()
      },
      onSave: async (workers) => {
        saved = []
        for await (const worker of yieldWithHookBeforeLast(
          workers,
          3,
          () => void heardWhenSaved.splice(0, Infinity, ...heard),
        ))
          saved.push(worker)
      },
    }).result
    const steps = saved.map((worker) => worker.steps)
    expect(summary).toMatchObject({ status: 'stopped', steps: steps[0] })
    expect(steps).toEqual([steps[0], steps[0], steps[0]])
    expect(steps[0] % 3).toBe(0)
    // Whoever writes the run down has all of its steps by then, whichever thread made them.
    expect(
      [0, 1, 2].map((rank) => heardWhenSaved.filter((other) => other === rank).length),
    ).toEqual(steps)
    const rest = await run(3, change, { links, saved: async (rank) => saved[rank] }).result
    expect(rest.summary.parametersSha256).toBe(whole.summary.parametersSha256)
    expect(rest.summary.sentBytes).toEqual(whole.summary.sentBytes)
    expect(rest.events[0]).toMatchObject({ type: 'step', step: steps[0] + 1 })
    const { computingSeconds = 0, communicatingSeconds = 0 } = saved[0].clock ?? {}
    expect(communicatingSeconds).toBeGreaterThan(0)
    expect(rest.summary.simulatedTime?.totalSeconds).toBeGreaterThan(
      computingSeconds + communicatingSeconds,
    )
  })

  it('pauses the workers of all threads before the same step, at the end of a round, wherever each of them is', async () => {
    const { options, ended } = inThreads(3, {
      steps: 60,
      workers: 5,
      evaluateEvery: 0,
      algorithm: { id: 'd-sum', localSteps: 3 },
    })
    const steps = new Map<number, number>()
    let paused = (_: number) => {}
    const simulation = await createThreadedSimulation({
      ...options,
      onEvent: (event) => event.type === 'step' && steps.set(event.rank, event.step),
      onPaused: (step) => paused(step),
    })
    const pause = () =>
      new Promise<number>((resolve) => {
        paused = resolve
        simulation.runUntil(0)
      })
    const finished = simulation.run()
    for (let i = 0; i < 3; i++) {
      const step = await pause()
      expect(step % 3).toBe(0)
      expect([...steps.values()]).toEqual([step, step, step, step, step])
      expect((await saveAllWorkers(simulation)).map((worker) => worker.steps)).toEqual([
        step,
        step,
        step,
        step,
        step,
      ])
      expect(await pause(), 'one round more').toBe(step + 3)
      simulation.runUntil(null)
    }
    expect(await finished).toBe(true)
    await simulation.dispose()
    expect(ended).toEqual([0, 1, 2])
  })

  it('stops its preparation when told to, and ends its threads', async () => {
    const { options, ended } = inThreads(2, {})
    const stopping = new AbortController()
    const creating = createThreadedSimulation({
      ...options,
      signal: stopping.signal,
      onProgress: () => stopping.abort(new Error('not wanted')),
    })
    await expect(creating).rejects.toThrow('not wanted')
    expect(ended).toEqual([0, 1])
  })

  it('reports the simulated time of the slowest worker', async () => {
    const { result } = run(
      3,
      { model: 'cnn', algorithm: { id: 'd-psgd' }, evaluateEvery: 0 },
      { links: { bitsPerSecond: 20e6, latencyMs: 10 } },
    )
    const { simulatedTime } = (await result).summary
    // Four rounds and the last evaluation each send two models of 2.1 Mbit over a 20 Mbit/s uplink,
    // which takes at least 0.21 s.
    expect(simulatedTime?.communicatingSeconds).toBeGreaterThan(5 * 0.2)
    expect(simulatedTime?.communicatingSeconds).toBeLessThan(5 * 0.5)
    expect(simulatedTime?.computingSeconds).toBeGreaterThan(0)
  })

  it('stops when asked, with a summary of what was done', async () => {
    const controller = new AbortController()
    const onEvent = (event: MetricEvent) =>
      event.type === 'step' && event.step === 4 && controller.abort()
    const { result, ended } = run(2, { steps: 100_000 }, { onEvent, signal: controller.signal })
    const { summary } = await result
    expect(summary).toMatchObject({ status: 'stopped', parametersSha256: null })
    expect(summary.steps).toBeGreaterThanOrEqual(4)
    expect(ended).toEqual([0, 1])
  })

  it.each<[string, RunConfigInput, string, RegExp]>([
    ['prepares', { dataset: 'cifar10' }, 'dataset', /there is no data set here/],
    [
      'trains',
      { learningRate: 100, weightDecay: 1, steps: 40 },
      'diverged',
      /take a smaller learning rate than 100/,
    ],
  ])('ends with the unchanged error of a thread that %s', async (_, change, kind, message) => {
    const { result, ended } = run(2, change)
    const error = await result.catch((error: unknown) => error)
    expect(error).toBeInstanceOf(LabError)
    expect(error).toMatchObject({ kind, message: expect.stringMatching(message) })
    expect(ended).toEqual([0, 1])
  })

  it('ends with the error of a thread that breaks', async () => {
    const silent = () => ({ port: new MessageChannel().port1, end: () => {} })
    const startThread: Options['startThread'] = (onBroken) => {
      queueMicrotask(() => onBroken(new Error('out of memory')))
      return silent()
    }
    await expect(run(2, {}, { startThread }).result).rejects.toThrow('out of memory')
  })
})
