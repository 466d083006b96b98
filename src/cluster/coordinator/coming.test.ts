import { describe, expect, it } from 'vitest'
import { backend, config, facts, freshWorld, phases } from './coordinator-world.fixture.ts'
import { type RunStatus, readRoomPlan } from './plan.ts'
import {
  advanceWorker,
  initialWorkerState,
  type WorkerMachineEvent,
  type WorkerOrder,
} from './worker-machine.ts'

const world = freshWorld()

describe('who comes into a run under way', () => {
  it('prepares alone, as the worker of somebody who is gone, and is let in when it is ready', async () => {
    const [a, b, c] = await world.running(3)
    await world.leave(b)
    const late = await world.comeLate()
    expect(late.state).toMatchObject({
      phase: 'running',
      participates: false,
      workers: [{}, { id: late.id, lost: true, coming: true }, {}],
    })
    expect(late.orders).toMatchObject([
      {
        type: 'prepare',
        run: a.run,
        worker: 1,
        joins: true,
        roster: { number: 2, members: [late.id] },
      },
    ])
    expect(a.types()).toEqual(['prepare', 'go', 'roster'])
    late.ready()
    await world.settle()
    const roster = { number: 3, members: [a.id, late.id, c.id] }
    const message = 'Tab 2 trains from now on. The run goes on with 3 workers.'
    const order = { type: 'roster', roster, members: [0, 1, 2], message }
    expect(late.orders.slice(1)).toEqual([order, { type: 'go' }])
    for (const page of [a, c]) expect(page.orders.at(-1)).toEqual(order)
    for (const page of [a, c, late]) page.finish()
    await world.settle()
    expect(phases([a, c, late])).toEqual(['finished', 'finished', 'finished'])
  })

  it('becomes a new worker where none is free, and everybody knows its shard', async () => {
    const [a] = await world.running(2)
    const late = await world.comeLate()
    expect(late.orders).toMatchObject([{ type: 'prepare', worker: 2, config: { workers: 2 } }])
    const shards = [...facts.shards, [3, 4]]
    late.coordinator.onWorkerEvent({
      type: 'ready',
      run: late.run,
      browser: '',
      backend: { name: 'simd', reason: '', adapter: null, hardware: false, selfTest: null },
      ...facts,
      shards,
    })
    await world.settle()
    expect(a.state).toMatchObject({
      roster: { number: 2 },
      shards,
      workers: [{ lost: false }, { lost: false }, { id: late.id, lost: false }],
    })
  })

  it('only watches where the host wants it so, until it changes its mind', async () => {
    const [a] = await world.running(2)
    a.coordinator.changePlan({ latecomers: false })
    const late = await world.comeLate()
    expect(late.orders).toEqual([])
    a.coordinator.changePlan({ latecomers: true })
    await world.settle()
    expect(late.types()).toEqual(['prepare'])
  })

  it('hears how far everybody is, also while nobody trains', async () => {
    const pages = await world.running(2)
    for (const page of pages) page.train(5)
    await world.settle(1_000)
    await pages[0].coordinator.pause()
    await world.settle()
    for (const page of pages) page.trainToLimit()
    await world.settle()
    const late = await world.comeLate()
    expect(late.state.phase).toBe('paused')
    expect(late.heard).toEqual(['step 0', 'step 1'])
  })

  it('is the same worker again when it was loaded anew, whoever else is gone', async () => {
    const [a, b, c] = await world.running(3)
    await world.leave(b)
    await world.leave(c)
    const again = await world.comeLate(c.storage)
    expect(again.orders).toMatchObject([{ type: 'prepare', worker: 2 }])
    again.ready()
    await world.settle()
    expect(a.state.workers.map(({ lost }) => lost)).toEqual([false, true, false])
  })

  it('is the same worker again also when it was killed, and nobody has noticed yet', async () => {
    const [a, b, c] = await world.running(3)
    await world.leave(b)
    world.kill(c)
    const again = await world.comeLate(c.storage)
    expect(again.orders).toEqual([])
    await world.settle(6_000)
    expect(again.orders).toMatchObject([{ type: 'prepare', worker: 2 }])
    again.ready()
    await world.settle()
    expect(a.state.workers.map(({ lost }) => lost)).toEqual([false, true, false])
  })

  it('holds up nobody when it goes again before it is ready, and does not come once somebody has finished', async () => {
    const [a, b] = await world.running(2)
    const late = await world.comeLate()
    await world.leave(late)
    expect(a.state).toMatchObject({ phase: 'running', roster: { number: 1 } })
    a.finish()
    await world.settle()
    const later = await world.comeLate()
    expect(later.orders).toEqual([])
    b.finish()
    await world.settle()
    expect(phases([a, b, later])).toEqual(['finished', 'finished', 'finished'])
    await world.start(a)
    expect(later.state.config).toMatchObject({ workers: 3, steps: config.steps })
  })

  it('hears of a pause when it is let in, not before its worker can know it', async () => {
    const [a, b] = await world.running(2)
    await a.coordinator.pause()
    await world.settle()
    for (const page of [a, b]) page.trainToLimit()
    await world.settle()
    const late = await world.comeLate()
    late.ready()
    await world.settle()
    expect(late.types()).toEqual(['prepare', 'runUntil', 'roster', 'go'])
    expect(late.limit).toBe(a.limit)
  })

  it('must work out the same shards', async () => {
    const [a] = await world.running(2)
    const late = await world.comeLate()
    late.ready({ shards: 7, weights: 2 }, 'Chrome 99')
    await world.settle(2_000)
    expect(a.state).toMatchObject({ phase: 'running', roster: { number: 1 } })
    expect(a.state.message).toBe(
      'Tab 3 (Chrome 99) cannot take part: it works out other shards or starting weights. Update its browser.',
    )
    expect(late.types()).toEqual(['prepare', 'stop'])
  })
})

describe('who holds up the run', () => {
  it('leaves it, and may come back', async () => {
    const [a, b, c] = await world.running(3)
    c.coordinator.onWorkerEvent({
      type: 'hello',
      backend: { name: 'simd', reason: '', adapter: null, hardware: false, selfTest: null },
    })
    for (const page of [a, b])
      page.coordinator.onWorkerEvent({
        type: 'stalled',
        run: page.run,
        stall: { roster: 1, peers: [c.id], overdue: true, again: false },
      })
    await world.settle()
    expect(a.state.message).toBe(
      'The others have waited too long for Tab 3. The run goes on with 2 workers.',
    )
    expect(c.types()).toEqual(['prepare', 'go', 'stop', 'prepare'])
    for (const page of [a, b])
      page.coordinator.onWorkerEvent({ type: 'stalled', run: page.run, stall: null })
    c.ready()
    await world.settle()
    expect(a.state).toMatchObject({
      phase: 'running',
      roster: { number: 3, members: [a.id, b.id, c.id] },
    })
  })
})

it('begins again, and asks for a new roster, in a tab that has lost the room so briefly that it is still in the roster', async () => {
  const [a] = await world.running(2)
  const status = readRoomPlan(a.room.getState()).run as RunStatus
  const orders: WorkerOrder[] = []
  let state = initialWorkerState
  const dispatch = (event: WorkerMachineEvent) => {
    const transition = advanceWorker(state, event, { selfId: a.id, nowMs: 0 })
    state = transition.state
    orders.push(...transition.orders)
    return state.name
  }
  const follow = (status: RunStatus | null) =>
    dispatch({ type: 'planChanged', status, isBusy: false })
  const ready = () => {
    dispatch({ type: 'ready', run: status.run, browser: '', backend, ...facts })
    expect(dispatch({ type: 'check', isLinked: false, hasBrokenLink: false })).toBe('linking')
    expect(dispatch({ type: 'check', isLinked: true, hasBrokenLink: false })).toBe('ready')
  }
  expect(follow({ ...status, phase: 'preparing' })).toBe('preparing')
  ready()
  expect(follow(status)).toBe('training')
  expect(follow(null)).toBe('idle')
  expect(follow(status)).toBe('preparing')
  expect(orders).toMatchObject([
    { type: 'prepare' },
    { type: 'go' },
    { type: 'stop' },
    { type: 'prepare', worker: 0, joins: true },
  ])
  ready()
  expect(state.report?.renew).toEqual({
    roster: 1,
    message: 'it lost the room for a moment, and is back.',
  })
})

describe('a worker that takes the place of one that died', () => {
  it.each([1, 3])('goes on in a new view of the same members, of %i', async (count) => {
    const pages = await world.running(count)
    const [a] = pages
    a.coordinator.onWorkerReplaced()
    await world.settle()
    const since = { number: 1, members: [a.id] }
    expect(a.orders.slice(2)).toMatchObject([
      { type: 'prepare', run: a.run, worker: 0, joins: true, roster: since },
    ])
    a.ready()
    await world.settle()
    expect(a.types().slice(3)).toEqual(['roster', 'go'])
    const message = 'Tab 1: its training worker broke down, and another one goes on.'
    for (const page of pages)
      expect(page.state).toMatchObject({
        phase: 'running',
        roster: { number: 2, members: pages.map(({ id }) => id) },
        message,
      })
  })

  it('prepares with the others, or for coming in, where the dead one did', async () => {
    const [a, b] = await world.prepared(2)
    b.coordinator.onWorkerReplaced()
    expect(b.orders).toMatchObject([
      { joins: false },
      { joins: false, roster: { number: 1, members: [a.id, b.id] } },
    ])
    await world.allReady([a, b])
    const late = await world.comeLate()
    late.coordinator.onWorkerReplaced()
    expect(late.orders).toMatchObject([
      { joins: true },
      { joins: true, roster: { members: [late.id] } },
    ])
    late.ready()
    await world.settle()
    expect(a.state).toMatchObject({
      phase: 'running',
      roster: { number: 2, members: [a.id, b.id, late.id] },
    })
  })
})
