import { expect, it, vi } from 'vitest'
import { chooseBackend, type MetricEvent, openBackend, parseRunConfig } from '../../engine/index.ts'
import { openCheckpoint } from '../checkpoint/checkpoint.ts'
import { createSimulation } from '../simulation/simulation.ts'
import type { Simulation, SimulationOptions } from '../simulation/types.ts'
import {
  type CheckpointFileStore,
  readStoredWorkers,
  StoredSimulation,
} from './stored-simulation.ts'

const config = parseRunConfig({
  algorithm: { id: 'd-sum', localSteps: 2 },
  workers: 2,
  trainImages: 24,
  testImages: 10,
  steps: 8,
  batchSize: 4,
  evaluateEvery: 0,
  partition: 'iid',
})

function memoryStore() {
  const files = new Map<number, Blob>()
  const store: CheckpointFileStore = {
    async write({ step }, pieces) {
      const file: Uint8Array<ArrayBuffer>[] = []
      for await (const piece of pieces) file.push(piece)
      files.set(step, new Blob(file))
    },
    listRuns: async () => (files.size > 0 ? ['stored'] : []),
    listWholeSteps: async () => [...files.keys()],
    async load(_, step) {
      const file = files.get(step)
      return file ? (await openCheckpoint(file)).readWorker : null
    },
    delete: async () => files.clear(),
  }
  return { store, files }
}

async function simulation(options: Partial<SimulationOptions> = {}) {
  const events: MetricEvent[] = []
  const workers = await createSimulation({
    run: 'stored',
    config,
    backend: await openBackend(await chooseBackend('simd')),
    onEvent: (event) => events.push(event),
    ...options,
  })
  const results = () =>
    events.flatMap((event) => (event.type === 'finished' ? event.parametersSha256 : []))
  return { workers, results }
}

it('a run is stored when it pauses, and continues from there elsewhere with bitwise equal results', async () => {
  const { store, files } = memoryStore()
  const steps: number[] = []
  const { workers, results } = await simulation()
  const stored = new StoredSimulation(workers, { run: 'stored', config }, store, {
    onRefused: expect.unreachable,
    onStored(step) {
      steps.push(step)
      expect([...files.keys()]).toEqual(steps)
      // A pause that is asked for now must wait until this one has ended.
      if (steps.length === 1) stored.runUntil(0)
      stored.runUntil(null)
    },
  })
  stored.runUntil(0)
  expect(await stored.run()).toBe(true)
  expect(steps).toEqual([2, 4])

  for (const step of steps) {
    const again = await simulation({ saved: await readStoredWorkers(store, 'stored', step) })
    await again.workers.run()
    expect(again.results()).toEqual(results())
  }
  await expect(readStoredWorkers(store, 'stored', 100)).rejects.toThrow(
    'What was stored of this run is gone',
  )
})

/** A simulation that trains until `end` is called. */
function endless(save: Simulation['save'], onPause = () => {}) {
  let end = () => {}
  const simulation: Simulation = {
    facts: {} as Simulation['facts'],
    run: () =>
      new Promise((resolve) => {
        end = () => resolve(true)
      }),
    runUntil(step) {
      if (step !== null) onPause()
    },
    save,
    simulatedTime: () => undefined,
    stop: () => {},
    dispose: () => {},
  }
  return { simulation, end: () => end() }
}

it.each([
  [
    'too large',
    new Float32Array(100_000_000),
    'its 2 workers take 800 MB, and the page stores at most 600 MB of a run',
  ],
  ['refused by the browser', new Float32Array(1), 'the disk is full'],
])('a run that is %s trains on, and says so once', async (_, vector, message) => {
  const refusals: string[] = []
  let pauses = 0
  const { simulation, end } = endless(
    async function* () {
      yield { steps: pauses, vector } as never
    },
    () => pauses++,
  )
  const { store } = memoryStore()
  const full = { ...store, write: () => Promise.reject(new Error('the disk is full')) }
  const listener = {
    onStored: () => expect.unreachable(),
    onRefused: (why: string) => refusals.push(why),
  }
  const stored = new StoredSimulation(simulation, { run: 'stored', config }, full, listener)
  const running = stored.run()
  for (const step of [0, null, 0, null]) stored.runUntil(step)
  await stored.save().next()
  end()
  expect(await running).toBe(true)
  expect([refusals, pauses]).toEqual([[message], 2])
})

it('a run that ends while it is being stored is not taken for one that the browser refuses', async () => {
  const { simulation, end } = endless(async function* () {
    yield { steps: 1, vector: new Float32Array(1) } as never
    throw new Error('the run was over before all workers waited')
  })
  const { store, files } = memoryStore()
  let written: Promise<unknown> | null = null
  const watched: CheckpointFileStore = {
    ...store,
    write(...file) {
      const writing = store.write(...file)
      written = writing.catch(() => {})
      return writing
    },
  }
  const stored = new StoredSimulation(simulation, { run: 'stored', config }, watched, {
    onStored: () => expect.unreachable(),
    onRefused: expect.unreachable,
  })
  const running = stored.run()
  stored.runUntil(0)
  await vi.waitFor(() => expect(written).not.toBeNull())
  await written
  end()
  expect(await running).toBe(true)
  expect(files.size).toBe(0)
})

it.each([
  ['is stopped', () => Promise.resolve(false)],
  ['fails', () => Promise.reject(new Error('the GPU is gone'))],
  ['finishes', () => Promise.resolve(true)],
])('a run that %s leaves its checkpoint', async (_, run) => {
  const { store, files } = memoryStore()
  files.set(2, new Blob())
  const { simulation } = endless(expect.unreachable)
  const listener = { onStored: () => expect.unreachable(), onRefused: expect.unreachable }
  const about = { run: 'stored', config }
  await Promise.allSettled([
    new StoredSimulation({ ...simulation, run }, about, store, listener).run(),
  ])
  expect(files.size).toBe(1)
})
