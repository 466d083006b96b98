import { beforeEach, describe, expect, it } from 'vitest'
import type { RunState, WorkerCommand } from '../../../cluster/index.ts'
import { finishedEvent } from '../../../cluster/results/events.fixture.ts'
import { type BackendChoice, parseRunConfig } from '../../../engine/index.ts'
import type { WorkerRunEvent } from '../threads/page-worker.ts'
import { SimulatedRun, type SimulatingPage } from './simulated-run.ts'

const config = parseRunConfig({ workers: 3, steps: 12 })
const backend: BackendChoice = {
  name: 'wasm',
  reason: 'test',
  adapter: null,
  hardware: false,
  selfTest: null,
}
const checksums = { shards: 1, weights: 2 }
const facts = {
  browser: 'Chrome 156',
  backend,
  parameters: 10,
  shards: [[1], [1], [1]],
  shardSize: 1,
  checksums,
}
const finished = (rank: number) => finishedEvent(rank, 12)

const worker: SimulatingPage['trainingThread'] = {
  post: (order) => orders.push(order),
  subscribeToRun: (id, take) => followers.set(id, take),
  unsubscribeFromRun: (id) => followers.delete(id),
}

let orders: WorkerCommand[]
let busy: boolean[]
let shown: (RunState | null)[]
let run: SimulatedRun
let followers: Map<string, (news: WorkerRunEvent) => void>
const types = () => orders.map(({ type }) => type)
/** Sends news of the current run, whose id is added here. */
const tell = (
  news: WorkerRunEvent extends infer T
    ? T extends WorkerRunEvent
      ? Omit<T, 'run'>
      : never
    : never,
) =>
  followers.get(run.getState()?.id ?? '')?.({ ...news, run: run.getState()?.id } as WorkerRunEvent)

beforeEach(() => {
  orders = []
  followers = new Map()
  busy = []
  shown = []
  run = new SimulatedRun({
    trainingThread: worker,
    datasetsUrl: '/datasets/',
    setBusy: (now) => busy.push(now),
  })
  run.listen({ onState: (state) => shown.push(state), onMetrics: () => {}, onInsight: () => {} })
})

describe('a simulated run', () => {
  it('is prepared, trains when the workers are ready, and is finished when all of them are', () => {
    run.start(config)
    expect(run.getState()).toMatchObject({
      phase: 'preparing',
      simulation: { backend: null, preparing: null },
    })
    expect(run.getState()?.workers.map(({ name }) => name)).toEqual([
      'Worker 0',
      'Worker 1',
      'Worker 2',
    ])
    tell({ type: 'progress', stage: 'data', fraction: 0.5 })
    expect(run.getState()?.simulation?.preparing).toEqual({ stage: 'data', fraction: 0.5 })
    tell({ type: 'ready', ...facts })
    expect(run.getState()).toMatchObject({
      phase: 'running',
      shards: facts.shards,
      simulation: { backend, preparing: null },
    })
    expect(types()).toEqual(['simulate', 'go'])
    tell({ type: 'metrics', events: [2, 0].map(finished) })
    expect(run.getState()?.phase).toBe('running')
    expect(busy).toEqual([true])
    tell({ type: 'metrics', events: [finished(1)] })
    expect(run.getState()?.phase).toBe('finished')
    expect(busy).toEqual([true, false])
    expect(shown.at(-1)?.phase).toBe('finished')
  })

  it('is paused once however often that is asked, and goes on for one round or for good', () => {
    run.start(config)
    tell({ type: 'ready', ...facts })
    run.pause()
    run.pause()
    expect(orders.slice(2)).toEqual([{ type: 'runUntil', step: 0 }])
    tell({ type: 'paused', step: 4 })
    expect(run.getState()?.phase).toBe('paused')
    run.pause()
    run.stepRound()
    expect(run.getState()?.phase).toBe('running')
    tell({ type: 'paused', step: 5 })
    run.resume()
    expect(orders.slice(3)).toEqual([
      { type: 'runUntil', step: 0 },
      { type: 'runUntil', step: null },
    ])
    expect(run.getState()?.phase).toBe('running')
  })

  it('is saved while its workers wait, and then goes on unless it was paused', async () => {
    run.start(config)
    tell({ type: 'ready', ...facts })
    const written: number[] = []
    const write = async ({ length }: unknown[]) => void written.push(length)
    const saved = run.save(write)
    expect(() => run.resume()).toThrow('The run is being saved')
    tell({ type: 'paused', step: 4 })
    expect(run.getState()?.phase).toBe('running')
    tell({ type: 'saved', workers: [] })
    await saved
    expect(orders.slice(2)).toEqual([
      { type: 'runUntil', step: 0 },
      { type: 'save' },
      { type: 'runUntil', step: null },
    ])

    run.pause()
    const again = run.save(write)
    tell({ type: 'paused', step: 5 })
    expect(run.getState()?.phase).toBe('paused')
    tell({ type: 'saved', workers: [] })
    await again
    expect(orders.slice(5)).toEqual([{ type: 'runUntil', step: 0 }, { type: 'save' }])

    const late = run.save(write)
    run.stop()
    tell({ type: 'saved', workers: null })
    await expect(late).rejects.toThrow('over before it could be saved')
    expect(written).toEqual([0, 0])
  })

  it('cannot be controlled before it trains or after it is over', () => {
    expect(() => run.resume()).toThrow(/no run to steer/)
    run.start(config)
    expect(() => run.pause()).toThrow(/still being prepared/)
    run.stop()
    expect(() => run.stepRound()).toThrow(/no run to steer/)
    expect(types()).toEqual(['simulate', 'stop'])
  })

  it('stays stopped, whatever the training thread reports later', () => {
    run.start(config)
    run.stop()
    tell({ type: 'ready', ...facts })
    tell({ type: 'failed', message: 'aborted' })
    expect(run.getState()).toMatchObject({
      phase: 'stopped',
      message: '',
      simulation: { preparing: null },
    })
    expect(types()).not.toContain('go')
    run.forget()
    expect(run.getState()).toBeNull()
  })

  it('ends only if the training worker has begun another run', () => {
    run.start(config)
    run.forget()
    expect(run.getState()?.phase).toBe('preparing')
    run.forget(true)
    expect(run.getState()).toBeNull()
    expect(busy).toEqual([true, false])
    expect(followers.size).toBe(0)
  })

  it('reports why it failed, and ignores the events of another run', () => {
    run.start(config)
    tell({ type: 'failed', message: 'no such data' })
    expect(run.getState()).toMatchObject({ phase: 'failed', message: 'no such data' })
    run.start(config)
    expect(run.getState()?.phase).toBe('preparing')
    expect([...followers.keys()]).toEqual([run.getState()?.id])
  })

  it('reports what happens while it trains', () => {
    run.start(config)
    tell({ type: 'ready', ...facts })
    tell({
      type: 'metrics',
      events: [
        {
          type: 'view',
          rank: 0,
          step: 3,
          view: 2,
          members: 3,
          message: 'worker 1 has another device',
        },
      ],
    })
    expect(run.getState()).toMatchObject({
      phase: 'running',
      message: 'worker 1 has another device',
    })
  })

  it('is refused while the tab is in another run', () => {
    run.start(config)
    expect(() => run.start(config)).toThrow('A run is under way. Stop it first.')
    const taken = new SimulatedRun({
      trainingThread: worker,
      datasetsUrl: '',
      setBusy: () => {
        throw new Error('takes part in a run of the room')
      },
    })
    expect(() => taken.start(config)).toThrow('takes part in a run of the room')
    expect(taken.getState()).toBeNull()
    expect(types()).toEqual(['simulate'])
  })
})
