import { describe, expect, it } from 'vitest'
import {
  backend,
  config,
  facts,
  freshWorld,
  type Page,
  phases,
} from './coordinator-world.fixture.ts'

const world = freshWorld()

describe('starting', () => {
  it('is asked for by anybody, and begins when all are ready', async () => {
    const [a, b, c] = await world.join(3)
    const started = b.coordinator.start({ ...config, workers: 17 })
    await world.settle()
    await started
    expect(phases(world.pages)).toEqual(['preparing', 'preparing', 'preparing'])
    const prepare = {
      type: 'prepare',
      run: a.run,
      config: expect.objectContaining({ workers: 3, steps: 20 }),
      roster: { number: 1, members: [a.id, b.id, c.id] },
      members: [0, 1, 2],
    }
    for (const page of world.pages)
      expect(page.orders).toEqual([
        { ...prepare, self: page.id, worker: page.rank, joins: false, restored: false },
      ])
    expect(a.run).toMatch(/^[0-9a-f]{32}$/)
    b.ready()
    c.ready()
    await world.settle()
    expect(a.types()).toEqual(['prepare'])
    a.ready()
    await world.settle()
    expect(phases(world.pages)).toEqual(['running', 'running', 'running'])
    for (const page of world.pages) expect(page.types()).toEqual(['prepare', 'go'])
    expect(c.state).toMatchObject({ participates: true, shards: facts.shards, pauseAtStep: null })
    expect([...c.state.tabs.values()]).toEqual(
      [1, 2, 3].map(() => ({
        backend,
        busy: false,
        before: null,
        preparing: null,
        headless: false,
        browser: null,
        keepsTo: null,
        device: expect.objectContaining({ canMask: true }),
        terms: {},
        declined: null,
      })),
    )
  })

  it('with saved workers needs as many tabs, and each waits for its state', async () => {
    const [a, b] = await world.join(2)
    expect(() => b.coordinator.startFromCheckpoint(config, 2)).toThrow(
      'Only the host can open a checkpoint',
    )
    expect(() => a.coordinator.startFromCheckpoint(config, 3)).toThrow(
      'The checkpoint has 3 workers, and 2 of the tabs here would train.',
    )
    a.coordinator.startFromCheckpoint(config, 2)
    await world.settle()
    for (const page of [a, b])
      expect(page.orders).toMatchObject([{ type: 'prepare', joins: false, restored: true }])
  })

  it('from a checkpoint with a worker that has joined keeps the shards of the first ones', async () => {
    const pages = await world.join(3)
    pages[0].coordinator.startFromCheckpoint({ ...config, workers: 2 }, 3)
    await world.settle()
    for (const page of pages)
      expect(page.orders).toMatchObject([{ joins: false, restored: true, config: { workers: 2 } }])
  })

  it('works alone', async () => {
    const [a] = await world.running(1)
    expect(a.types()).toEqual(['prepare', 'go'])
    expect(a.state.config?.workers).toBe(1)
  })

  it('names what is wrong with a configuration', async () => {
    const [, b] = await world.join(2)
    const refused = expect(b.coordinator.start({ ...config, alpha: -1 })).rejects.toThrow(
      /alpha: got -1/,
    )
    await world.settle()
    await refused
    expect(phases(world.pages)).toEqual(['idle', 'idle'])
  })

  it('is refused while a run is under way', async () => {
    const [a, b] = await world.running(2)
    await expect(a.coordinator.start(config)).rejects.toThrow('A run is under way. Stop it first.')
    const refused = expect(b.coordinator.start(config)).rejects.toThrow('A run is under way')
    await world.settle()
    await refused
  })

  it('tells who failed to prepare, and stops the others', async () => {
    const [a, b, c] = await world.prepared(3)
    a.ready()
    b.coordinator.onWorkerEvent({
      type: 'failed',
      run: b.run,
      message: 'the data set cifar10 is not there',
    })
    await world.settle()
    expect(phases(world.pages)).toEqual(['failed', 'failed', 'failed'])
    expect(c.state.message).toBe('Tab 2: the data set cifar10 is not there')
    expect(a.types()).toEqual(['prepare', 'stop'])
    c.ready()
    await world.settle()
    expect(phases(world.pages)).toEqual(['failed', 'failed', 'failed'])
  })

  it.each([
    ['shards', { shards: 7, weights: 2 }],
    ['starting weights', { shards: 1, weights: 7 }],
  ])('is refused while one browser works out different %s', async (what, checksums) => {
    const [a, b, c] = await world.prepared(3)
    b.ready(checksums, 'Firefox 128')
    a.ready()
    c.ready()
    await world.settle()
    expect(phases(world.pages)).toEqual(['failed', 'failed', 'failed'])
    expect(c.state.message).toBe(
      `Tab 2 (Firefox 128) works out different ${what} than the others. Update that browser, reload its tab, then start again.`,
    )
    for (const page of world.pages) expect(page.types()).toEqual(['prepare', 'stop'])
  })

  it('is refused if two tabs have different copies of the data set', async () => {
    const pages = await world.prepared(3)
    for (const [i, datasetOrder] of [undefined, 5, 6].entries())
      pages[i].ready({ shards: 1, weights: 2, datasetOrder })
    await world.settle()
    expect(pages[0].state).toMatchObject({
      phase: 'failed',
      message: expect.stringMatching(/^Tab 3 has another copy of the data set than Tab 2/),
    })
  })

  it('takes a worker that does not report its copy, but no latecomer with another one', async () => {
    const [a, b] = await world.prepared(2)
    a.ready({ shards: 1, weights: 2, datasetOrder: 5 })
    b.ready()
    await world.settle()
    const late = await world.comeLate()
    late.ready({ shards: 1, weights: 2, datasetOrder: 6 })
    await world.settle(2_000)
    expect(a.state).toMatchObject({
      phase: 'running',
      message: expect.stringContaining('cannot take part: it has another copy'),
    })
  })

  it('names both browsers where there are only two', async () => {
    const [a, b] = await world.prepared(2)
    a.ready()
    b.ready({ shards: 7, weights: 7 }, 'Firefox 128')
    await world.settle()
    expect(a.state.message).toMatch(
      /^Tab 2 \(Firefox 128\) works out different shards than Tab 1 \(Chrome 156\)\. Update the older browser/,
    )
  })

  it('shows progress, and names those who make none', async () => {
    const [a, b] = await world.prepared(3)
    b.coordinator.onWorkerEvent({ type: 'progress', run: b.run, stage: 'data', fraction: 0.5 })
    await world.settle()
    expect(a.state.tabs.get(b.id)?.preparing).toEqual({ stage: 'data', fraction: 0.5 })
    a.ready()
    await world.settle(50_000)
    b.coordinator.onWorkerEvent({ type: 'progress', run: b.run, stage: 'data', fraction: 0.6 })
    await world.settle(11_000)
    expect(phases(world.pages)).toEqual(['failed', 'failed', 'failed'])
    expect(b.state.message).toMatch(/^Not ready, and no progress for 60 s: Tab 3\./)
  })

  it('waits until all partners are linked', async () => {
    const [a, b, c, d] = await world.join(4)
    world.rooms.network.cut(c.id, d.id)
    await world.start(a)
    for (const page of world.pages) page.ready()
    await world.settle(2_000)
    expect(phases(world.pages)).toEqual(['preparing', 'preparing', 'preparing', 'preparing'])
    world.rooms.network.undoCuts()
    await world.settle(10_000)
    expect(phases([a, b, c, d])).toEqual(['running', 'running', 'running', 'running'])
  })

  it('is refused by a locked room unless its host asks', async () => {
    const [a, b] = await world.join(2)
    a.room.setLocked(true)
    await world.settle()
    const refused = expect(b.coordinator.start(config)).rejects.toThrow(
      'The room is locked: only its host (Tab 1) can start, pause or stop runs.',
    )
    await world.settle()
    await refused
    await world.start(a)
    expect(b.state.phase).toBe('preparing')
    const alsoRefused = expect(b.coordinator.stop()).rejects.toThrow(/locked/)
    await world.settle()
    await alsoRefused
  })

  it('is refused in a locked room to the tab that stands in for its host, which gets everything back', async () => {
    const [a, b, c] = await world.join(3)
    a.room.setLocked(true)
    await world.settle()
    await world.leave(a)
    expect(b.room.isHost).toBe(true)
    await expect(b.coordinator.start(config)).rejects.toThrow(
      'The room is locked: only whoever locked it, and is away, can start',
    )
    expect(() => b.coordinator.changePlan({ latecomers: false })).toThrow(
      'Only the host can decide this',
    )
    const refused = expect(c.coordinator.pause()).rejects.toThrow(
      'is away, can start, pause or stop',
    )
    await world.settle()
    await refused
    const back = await world.comeLate(a.storage)
    expect(back.room.isHost).toBe(true)
    await world.start(back)
    expect(phases([b, c, back])).toEqual(['preparing', 'preparing', 'preparing'])
  })

  it('says so when the host does not answer', async () => {
    const [, b] = await world.join(2)
    world.rooms.vanish(0)
    const unanswered = expect(b.coordinator.start(config)).rejects.toThrow(
      'Tab 1 does not answer. Try again.',
    )
    await world.settle(11_000)
    await unanswered
  })
})

describe('a page whose user is doing something else', () => {
  it('is left out of what others start, even in a locked room, but not of its own run', async () => {
    const [a, b, c] = await world.join(3)
    for (const page of world.pages) page.coordinator.onWorkerEvent({ type: 'hello', backend })
    b.coordinator.updateAbout({ keepsTo: 'itself' })
    c.coordinator.updateAbout({ keepsTo: 'pictures' })
    a.room.setLocked(true)
    await world.settle()
    await world.start(a)
    a.ready()
    await world.settle()
    expect(a.state, 'nor does it come late').toMatchObject({
      phase: 'running',
      roster: { members: [a.id] },
      workers: [{ id: a.id }],
    })
    await a.coordinator.stop()
    a.room.setLocked(false)
    await world.start(b)
    expect(a.state.roster?.members).toEqual([a.id, b.id])
  })

  it('refuses runs of others while it is host', async () => {
    const [a, b] = await world.join(2)
    a.coordinator.updateAbout({ keepsTo: 'itself' })
    const refused = expect(b.coordinator.start(config)).rejects.toThrow(
      'Tab 1, the host of this room, is doing something else.',
    )
    await world.settle()
    await refused
  })
})

describe('a busy page', () => {
  const hello = (page: Page) => page.coordinator.onWorkerEvent({ type: 'hello', backend })

  it('takes part all the same if another tab has locked the room', async () => {
    const [a, b] = await world.join(2)
    b.coordinator.setBusy(true)
    await world.settle()
    expect(a.state.tabs.get(b.id)?.busy).toBe(true)
    a.room.setLocked(true)
    await world.settle()
    expect(a.state.tabs.get(b.id)?.busy).toBe(false)
    await world.start(a)
    expect(b.state).toMatchObject({ phase: 'preparing', participates: true })
    expect(b.types()).toEqual(['prepare'])
  })

  it('is left out of a start, gets no orders, and takes part again when it is free', async () => {
    const [a, b, c] = await world.join(3)
    for (const page of world.pages) hello(page)
    b.coordinator.setBusy(true)
    const [d] = await world.join(1)
    await world.settle()
    for (const page of [a, c, d]) expect(page.state.tabs.get(b.id)?.busy).toBe(true)
    await world.start(c)
    expect(a.state.roster?.members).toEqual([a.id, c.id, d.id])
    expect(b.state).toMatchObject({ phase: 'preparing', participates: false })
    expect(b.orders).toEqual([])
    for (const page of [a, c, d]) page.ready()
    await world.settle()
    expect(phases(world.pages)).toEqual(['running', 'running', 'running', 'running'])

    const stopped = c.coordinator.stop()
    await world.settle()
    await stopped
    b.coordinator.setBusy(false)
    await world.settle()
    await world.start(c)
    expect(a.state.roster?.members).toEqual([a.id, b.id, c.id, d.id])
  })

  it('has left its last run behind: that gives no order any more', async () => {
    const [a, b] = await world.running(2)
    for (const page of [a, b]) {
      page.train(20)
      page.finish()
    }
    await world.settle()
    expect(phases(world.pages)).toEqual(['finished', 'finished'])
    b.coordinator.setBusy(true)
    await world.settle()
    const orders = b.types()
    expect(orders.at(-1)).toBe('stop')
    await world.start(a)
    expect(b.types()).toEqual(orders)
  })

  it('that is host starts nothing, and says why', async () => {
    const [a, b] = await world.join(2)
    a.coordinator.setBusy(true)
    const refused = expect(b.coordinator.start(config)).rejects.toThrow(
      'Tab 1, the host of this room, is busy with simulated workers. Stop them there, or wait until they are done.',
    )
    await world.settle()
    await refused
  })

  it('refuses a run that began before the others could know', async () => {
    const [a, b] = await world.join(2)
    const started = a.coordinator.start(config)
    b.coordinator.setBusy(true)
    await world.settle()
    await started
    expect(a.state).toMatchObject({
      phase: 'failed',
      message: expect.stringContaining('Tab 2: it has just become busy'),
    })
    expect(b.orders).toEqual([])
  })

  it('cannot be one that trains in a run of the room', async () => {
    const [a] = await world.running(2)
    expect(() => a.coordinator.setBusy(true)).toThrow(
      'This tab takes part in a run of the room. Stop that first.',
    )
    expect(a.types()).toEqual(['prepare', 'go'])
  })
})

describe('assigning the next run', () => {
  it('gives the ranks in that order; newcomers come last', async () => {
    const [a, b, c] = await world.join(3)
    a.coordinator.changePlan({ assignment: { order: [c.id, a.id, b.id], sitOut: [] } })
    const [d] = await world.join(1)
    await world.start(d)
    const ids = [c, a, b, d].map(({ id }) => id)
    for (const page of world.pages) {
      expect(page.state.assignment).toEqual({ order: ids.slice(0, 3), sitOut: [] })
      expect(page.state.roster).toEqual({ number: 1, members: ids })
      expect(page.state.workers.map(({ id }) => id)).toEqual(ids)
    }
    await world.allReady(world.pages)
    c.train(1)
    await world.settle()
    expect(a.heard).toEqual(['step 0'])
  })

  it('lets tabs sit out: they watch, also the host, which still decides', async () => {
    const [a, b, c] = await world.join(3)
    a.coordinator.changePlan({ assignment: { order: [a.id, b.id, c.id], sitOut: [a.id] } })
    await world.start(a)
    for (const page of world.pages)
      expect(page.state).toMatchObject({
        roster: { members: [b.id, c.id] },
        config: { workers: 2 },
      })
    expect(a.state.participates).toBe(false)
    expect(() => a.coordinator.setBusy(true)).toThrow(
      'This tab takes part in a run of the room. Stop that first.',
    )
    await world.allReady([b, c])
    const paused = c.coordinator.pause()
    await world.settle()
    await paused
    b.trainToLimit()
    c.trainToLimit()
    await world.settle()
    expect(phases(world.pages)).toEqual(['paused', 'paused', 'paused'])
    await a.coordinator.resume()
    await world.settle()
    for (const page of [b, c]) page.finish()
    await world.settle()
    expect(phases(world.pages)).toEqual(['finished', 'finished', 'finished'])
    expect(a.orders).toEqual([])
  })

  it('ends a run whose host sat out when its last worker is gone', async () => {
    const [a, b] = await world.join(2)
    a.coordinator.changePlan({ assignment: { order: [], sitOut: [a.id] } })
    await world.start(a)
    await world.allReady([b])
    await world.leave(b)
    expect(a.state).toMatchObject({
      phase: 'stopped',
      message: 'Tab 2 is gone: it left the room. No worker of the run is left.',
    })
    await expect(a.coordinator.start(config)).rejects.toThrow(
      'Nobody would train: every tab sits out the next run, or is busy.',
    )
    a.coordinator.changePlan({ assignment: { order: [], sitOut: [] } })
    await world.start(a)
    expect(a.state).toMatchObject({ phase: 'preparing', roster: { members: [a.id] } })
  })

  it('is for the host only', async () => {
    const [a, b] = await world.join(2)
    expect(() =>
      b.coordinator.changePlan({ assignment: { order: [b.id, a.id], sitOut: [] } }),
    ).toThrow('Only the host can decide what the room does')
  })
})
