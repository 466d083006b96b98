// @module-tag long

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { config, facts, freshWorld, phases } from './coordinator-world.fixture.ts'

const world = freshWorld()

describe('losing tabs', () => {
  it('ends the run on a page that the host has sent away, and goes on without it', async () => {
    const [a, b, c] = await world.running(3)
    a.room.dismiss(b.id)
    await world.settle()
    expect(b.state).toMatchObject({ phase: 'stopped', message: 'This tab has left the room.' })
    expect(b.types()).toEqual(['prepare', 'go', 'stop'])
    for (const page of [a, c])
      expect(page.state).toMatchObject({
        phase: 'running',
        roster: { number: 2, members: [a.id, c.id] },
      })
  })

  it('goes on with the rest, and keeps their numbers', async () => {
    const [a, b, c] = await world.running(3)
    await world.leave(b)
    expect(a.orders.at(-1)).toEqual({
      type: 'roster',
      roster: { number: 2, members: [a.id, c.id] },
      members: [0, 2],
      message: 'Tab 2 is gone: it left the room. The run goes on with 2 workers.',
    })
    expect(c.orders.at(-1)).toEqual(a.orders.at(-1))
    expect(a.state.workers.map(({ lost }) => lost)).toEqual([false, true, false])
    c.train(1)
    await world.settle()
    expect(a.heard).toEqual(['step 2'])
    a.finish()
    c.finish()
    await world.settle()
    expect(phases([a, c])).toEqual(['finished', 'finished'])
  })

  it('finishes when only the lost one was missing, and pauses so too', async () => {
    const [a, b, c] = await world.running(3)
    await a.coordinator.pause()
    await world.settle()
    a.trainToLimit()
    b.trainToLimit()
    await world.leave(c)
    expect(phases([a, b])).toEqual(['paused', 'paused'])
    a.finish()
    await world.leave(b)
    expect(a.state.phase).toBe('finished')
  })

  it('fails a run that is being prepared, with the reason, also when the host goes', async () => {
    const [a, b, c, d] = await world.prepared(4)
    await world.leave(b)
    expect(phases([a, c, d])).toEqual(['failed', 'failed', 'failed'])
    expect(c.state.message).toBe(
      'Tab 2 is gone: it left the room. The run was still being prepared: start it again.',
    )
    expect(c.types().at(-1)).toBe('stop')
    await world.start(d)
    await world.leave(a)
    expect(phases([c, d])).toEqual(['failed', 'failed'])
    expect(d.state.message).toMatch(/^Tab 1 is gone/)
    await world.start(d)
    expect(c.state.roster?.members).toEqual([c.id, d.id])
  })

  it.each(['leave', 'close'] as const)(
    'has the next tab take over when the host goes (%s)',
    async (how) => {
      const [a, b, c, d] = await world.running(4)
      await world.leave(a, how)
      for (const page of [b, c, d]) {
        expect(page.state).toMatchObject({
          phase: 'running',
          roster: { number: 2, members: [b.id, c.id, d.id] },
        })
        expect(page.orders.filter((o) => o.type === 'roster')).toHaveLength(1)
      }
      expect(b.room.isHost).toBe(true)
      const paused = d.coordinator.pause()
      await world.settle()
      await paused
      for (const page of [b, c, d]) page.trainToLimit()
      await world.settle()
      expect(phases([b, c, d])).toEqual(['paused', 'paused', 'paused'])
    },
  )

  it('knows what was reported to the host before', async () => {
    const [a, b, c] = await world.running(3)
    b.finish()
    c.train(2)
    await world.settle()
    await world.leave(a)
    expect(b.state.phase).toBe('running')
    c.finish()
    await world.settle()
    expect(phases([b, c])).toEqual(['finished', 'finished'])
  })

  it('is no matter of the host role: that can be handed over in a run', async () => {
    const [a, b, c] = await world.running(3)
    a.room.handOver(c.id)
    await world.settle(1_000)
    const paused = b.coordinator.pause()
    await world.settle()
    await paused
    for (const page of [a, b, c]) page.trainToLimit()
    await world.settle()
    expect(phases([a, b, c])).toEqual(['paused', 'paused', 'paused'])
    expect(a.orders.filter((o) => o.type === 'roster')).toEqual([])
  })
})

it('blames nobody who was host until now for passing on what others have measured', async () => {
  const [a, b, c] = await world.running(3)
  c.train(1)
  c.coordinator.tick()
  await world.settle(20)
  a.room.handOver(b.id)
  a.coordinator.tick()
  await world.settle(1_000)
  for (const page of [a, b, c])
    expect(page.state).toMatchObject({
      phase: 'running',
      roster: { number: 1, members: [a.id, b.id, c.id] },
    })
})

describe('a new view of the same workers', () => {
  it.each([0, 1])(
    'is made when the device of one (%i) was lost, and everybody is told',
    async (which) => {
      const pages = await world.running(2)
      pages[which].coordinator.onWorkerEvent({
        type: 'renewRoster',
        run: pages[which].run,
        message: 'the device was lost.',
      })
      await world.settle()
      const message = `Tab ${which + 1}: the device was lost.`
      for (const page of pages) {
        expect(page.orders.filter(({ type }) => type === 'roster')).toEqual([
          {
            type: 'roster',
            members: [0, 1],
            roster: { number: 2, members: pages.map(({ id }) => id) },
            message,
          },
        ])
        expect(page.state).toMatchObject({ phase: 'running', message })
      }
    },
  )

  it('is not made in the next run for a partner that left after the last one', async () => {
    const [a, b, c] = await world.running(3)
    for (const page of [a, b, c]) page.finish()
    await world.settle()
    await world.leave(c)
    await world.start(a)
    await world.allReady([a, b])
    expect(a.state).toMatchObject({
      phase: 'running',
      roster: { number: 1, members: [a.id, b.id] },
    })
  })

  it('is made once for one death, however long the channels of the new graph take', async () => {
    // In a smaller room, all workers are partners anyway.
    const pages = await world.slowRoom(24, 1)
    const started = pages[0].coordinator.start({ ...config, topology: 'kautz' })
    await world.settle(30_000)
    await started
    await world.allReady(pages)
    await world.settle(5_000)
    await world.leave(pages[3])
    await world.settle(30_000)
    expect(pages[0].state).toMatchObject({ phase: 'running', roster: { number: 2 } })
  })

  it('is made when a connection between two was lost and is back: what was under way is lost', async () => {
    const [, b, c, d] = await world.running(4)
    world.rooms.network.sever(c.id, d.id)
    await world.settle(5_000)
    expect(b.state).toMatchObject({ phase: 'running', roster: { number: 2 } })
    expect(b.state.roster?.members).toHaveLength(4)
    expect(b.state.message).toMatch(
      /^Tab [34]: its connection to another worker was lost, and is back\.$/,
    )
  })
})

describe('watching', () => {
  it('tells who cannot train yet the state of the run and all metrics from then on, and has them in the next', async () => {
    const [a, b] = await world.running(2)
    a.train(2)
    await world.settle()
    const [late] = await world.join(1)
    expect(late.state).toMatchObject({
      phase: 'running',
      participates: false,
      shards: facts.shards,
    })
    expect(late.orders).toEqual([])
    a.train(1)
    await world.settle()
    expect(late.heard).toEqual(['step 0'])
    const paused = late.coordinator.pause()
    await world.settle()
    await paused
    expect(b.limit).toBe(4)
    await a.coordinator.stop()
    const next = late.coordinator.start(config)
    await world.settle()
    await next
    expect(late.state).toMatchObject({ participates: true, config: { workers: 3 } })
  })
})

describe('whoever goes', () => {
  it('leaves a run that all others bring to the same end', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 5 }),
        fc.array(fc.tuple(fc.nat(4), fc.constantFrom('leave' as const, 'close' as const)), {
          maxLength: 3,
        }),
        fc.boolean(),
        async (count, leavers, hostSitsOut) => {
          world.begin()
          let left = await world.join(count)
          left[0].coordinator.changePlan({
            assignment: {
              order: left.map(({ id }) => id).reverse(),
              sitOut: hostSitsOut ? [left[0].id] : [],
            },
          })
          await world.start(left[0])
          await world.allReady(left)
          const workersLeft = () => left.filter((page) => page.state.participates)
          for (const [leaver, how] of leavers) {
            if (workersLeft().length === 1) break
            const gone = left[leaver % left.length]
            left = left.filter((page) => page !== gone)
            for (const page of workersLeft()) page.train(1)
            await world.leave(gone, how)
          }
          const workers = workersLeft()
          const ids = workers.map(({ id }) => id).reverse()
          for (const page of left) expect(page.state.roster?.members).toEqual(ids)
          const paused = left[0].coordinator.pause()
          await world.settle()
          await paused
          for (const page of workers) page.trainToLimit()
          await world.settle(2_000)
          expect(new Set(phases(left))).toEqual(new Set(['paused']))
          for (const page of workers) page.finish()
          await world.settle()
          expect(new Set(phases(left))).toEqual(new Set(['finished']))
          world.end()
        },
      ),
      { numRuns: 25 },
    )
  })
})

it.each([1_990, 5_000])(
  'goes on without a worker whose error has %i characters',
  async (length) => {
    const [host, failing] = await world.running(2)
    failing.coordinator.onWorkerEvent({
      type: 'failed',
      run: failing.run,
      message: 'x'.repeat(length),
    })
    await world.settle()
    expect(host.state).toMatchObject({
      phase: 'running',
      roster: { members: [host.id] },
      message: expect.stringContaining('xxx'),
    })
  },
)
