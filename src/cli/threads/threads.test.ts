// @module-tag long

import { beforeAll, expect, it, vi } from 'vitest'
import { type SimulationResult, simulate } from '../../cluster/index.ts'
import { simulateWithEvents } from '../../cluster/results/events.fixture.ts'
import { startBatchHelpers } from '../../cluster/threads/thread-link.ts'
import { simulateInThreads } from '../../cluster/threads/threads.fixture.ts'
import {
  type Backend,
  type BackendChoice,
  chooseBackend,
  LabError,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { startSimulationThread } from './start-thread.ts'

const small: RunConfigInput = {
  workers: 4,
  trainImages: 200,
  testImages: 10,
  steps: 5,
  batchSize: 4,
  evaluateEvery: 3,
}

let choice: BackendChoice
beforeAll(async () => {
  choice = await chooseBackend('simd')
})

const inThreads = (
  threads: number,
  change: RunConfigInput,
  onEvent?: (event: MetricEvent) => void,
  signal?: AbortSignal,
) =>
  simulateWithEvents(simulateInThreads, {
    run: 'test',
    config: parseRunConfig({ ...small, ...change }),
    choice,
    threads,
    startThread: startSimulationThread,
    onEvent,
    signal,
  })

/** The results that must not depend on the number of threads. */
const figures = ({ summary, events }: SimulationResult & { events: MetricEvent[] }) => ({
  status: summary.status,
  parametersSha256: summary.parametersSha256,
  accuracy: summary.accuracy,
  consensusDistance: summary.consensusDistance,
  sentBytes: summary.sentBytes,
  ofWorkers: summary.workers.map(({ steps, accuracy, sentBytes }) => ({
    steps,
    accuracy,
    sentBytes,
  })),
  losses: events
    .flatMap((event) => (event.type === 'step' ? `${event.rank} ${event.step} ${event.loss}` : []))
    .sort(),
})

it.each<[number, RunConfigInput]>([
  [2, { algorithm: { id: 'gt-dsum', localSteps: 2 } }],
  [3, { algorithm: { id: 'gmc' }, compressor: { id: 'top-k', ratio: 0.05 } }],
])('%i threads of Node give the same results as one: %j', async (threads, change) => {
  const config = parseRunConfig({ ...small, ...change })
  const alone = await simulateWithEvents(simulate, {
    run: 'test',
    config,
    backend: await openBackend(choice),
  })
  expect(alone.summary.status).toBe('finished')
  expect(figures(await inThreads(threads, change))).toEqual(figures(alone))
})

it('threads that compute parts of the batches do not change the results, even if they end early', async () => {
  const config = parseRunConfig({ ...small, workers: 2, batchSize: 20, steps: 6 })
  const run = (backend: Backend, onEvent?: (event: MetricEvent) => void) =>
    simulateWithEvents(simulate, { run: 'test', config, backend, onEvent })
  const alone = await run(await openBackend(choice))
  const helped = await openBackend(choice)
  const shareBatches = vi.spyOn(helped, 'shareBatches')
  const helpers = startBatchHelpers(helped, 2, startSimulationThread)
  await expect.poll(() => shareBatches.mock.lastCall?.[0].length).toBe(2)
  const ports = shareBatches.mock.lastCall?.[0].map((port) => vi.spyOn(port, 'postMessage')) ?? []
  const shared = await run(
    helped,
    (event) => event.type === 'step' && event.step === 4 && helpers.end(),
  )
  expect(figures(shared)).toEqual(figures(alone))
  for (const port of ports) expect(port).toHaveBeenCalled()
})

it('an error in a thread ends the run as it would in the main thread', async () => {
  const error = await inThreads(2, { learningRate: 100, weightDecay: 1, steps: 40 }).catch(
    (error: unknown) => error,
  )
  expect(error).toBeInstanceOf(LabError)
  expect((error as LabError).kind).toBe('diverged')
  expect((error as LabError).message).toMatch(
    /training diverged; take a smaller learning rate than 100/,
  )
})

it('stops when aborted, and returns the results so far', async () => {
  const controller = new AbortController()
  const onEvent = (event: MetricEvent) =>
    event.type === 'step' && event.step === 4 && controller.abort()
  const { summary } = await inThreads(2, { steps: 100_000 }, onEvent, controller.signal)
  expect(summary).toMatchObject({ status: 'stopped', parametersSha256: null })
  expect(summary.steps).toBeGreaterThanOrEqual(4)
})

it('reports a fault in a thread, which can still be ended', async () => {
  const thread = await new Promise<{ error: Error; end(): void | Promise<void> }>((resolve) => {
    const { port, end } = startSimulationThread((error) => resolve({ error, end }))
    // Comlink takes every message with data for a call.
    port.postMessage({ argumentList: [null] })
  })
  expect(thread.error.message).toMatch(/null/)
  await thread.end()
})
