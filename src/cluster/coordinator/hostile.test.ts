// @module-tag long

import { describe, expect, it } from 'vitest'
import type { MetricEvent } from '../../engine/index.ts'
import type { Room } from '../../p2p/index.ts'
import type { Forger } from '../../p2p/room/room-world.fixture.ts'
import { evaluationEvent, stepEvent } from '../results/events.fixture.ts'
import { config, facts, freshWorld, type Page, phases } from './coordinator-world.fixture.ts'
import { initialAbout, readRoomPlan } from './plan.ts'

type Message = Parameters<Forger['send']>[1]

const world = freshWorld()

/** The attacker's relation to the room. */
type Place = 'a stranger' | 'a watcher' | 'a worker' | 'one who was removed'

/** A message that is valid in form but false in content, and its receiver. */
interface Attack {
  name: string
  to: 'host' | 'tab'
  /** Attackers that may send this message without harm, and so are not reported. */
  harmless?: Place[]
  message(host: Page, other: Page, self: string): Message
}

const documentOf = (forger: Forger, host: Room) =>
  forger.receivedMessages.get(host.selfId)?.findLast((message) => message.type === 'document')

const tab = { name: 'Mallory', hidden: false, about: null }
const plan = (host: Page) => host.room.getState().plan as { run: { message: string } }
const stopped = (host: Page) => ({ ...plan(host), run: { ...plan(host).run, phase: 'stopped' } })

const attacks: Attack[] = [
  {
    name: 'a document that stops the run',
    to: 'tab',
    message: (host, _, self) => ({
      type: 'document',
      document: {
        term: 99,
        number: 1,
        host: self,
        formerHost: null,
        givenUp: [],
        tabs: { [self]: { ...tab, away: false }, [host.id]: { ...tab, away: false } },
        locked: false,
        dismissed: [],
        claim: '',
        plan: stopped(host),
      },
    }),
  },
  {
    name: 'changes that stop the run',
    to: 'tab',
    message: (host) => ({
      type: 'changes',
      changes: { number: 1e9, gone: [], tabs: {}, plan: stopped(host) },
    }),
  },
  {
    name: 'changes that stop the run',
    to: 'host',
    message: (host) => ({
      type: 'changes',
      changes: { number: 1, gone: [], tabs: {}, plan: stopped(host) },
    }),
  },
  {
    name: 'that a tab is removed',
    to: 'tab',
    message: () => ({ type: 'removed', reason: 'Go away.', final: true }),
  },
  {
    name: 'that it is removed',
    to: 'host',
    message: () => ({ type: 'removed', reason: 'Go away.', final: true }),
  },
  {
    name: 'that the room has moved',
    to: 'tab',
    message: (_, __, self) => ({ type: 'moved', to: self }),
  },
  {
    name: 'that the room has moved',
    to: 'host',
    message: (_, __, self) => ({ type: 'moved', to: self }),
  },
  {
    name: 'that it brings a larger room',
    to: 'host',
    harmless: ['a stranger', 'a watcher', 'a worker', 'one who was removed'],
    message: () => ({
      type: 'join',
      tab,
      report: null,
      term: 0,
      tabs: 60,
      claim: 'f'.repeat(32),
      former: null,
      called: '',
    }),
  },
  {
    name: "another worker's metrics",
    to: 'host',
    harmless: ['a stranger', 'one who was removed'],
    message: (host) => ({
      type: 'app',
      body: { type: 'metrics', run: host.run, events: [stepEvent(0, 1)] },
    }),
  },
  {
    name: 'metrics of a step that is not',
    to: 'host',
    harmless: ['a stranger', 'one who was removed'],
    message: (host) => ({
      type: 'app',
      body: { type: 'metrics', run: host.run, events: [stepEvent(2, 2 ** 53 - 1)] },
    }),
  },
  {
    name: 'nonsense about runs',
    to: 'host',
    harmless: ['a stranger', 'one who was removed'],
    message: () => ({ type: 'app', body: { type: 'metrics', run: 7, events: 'many' } }),
  },
  {
    name: 'metrics',
    to: 'tab',
    message: (host) => ({ type: 'app', body: { type: 'metrics', run: host.run, events: [] } }),
  },
  {
    name: 'goodbye',
    to: 'tab',
    harmless: ['a stranger', 'a watcher', 'a worker', 'one who was removed'],
    message: () => ({ type: 'bye' }),
  },
]

/** Starts a run with three honest workers, and a forger in this place. */
async function scene(place: Place): Promise<{ pages: Page[]; forger: Forger }> {
  const pages = await world.join(3)
  const [host] = pages
  const forger = await world.rooms.addForger()
  if (place !== 'a stranger') await forger.join(host.room)
  if (place === 'a watcher')
    host.coordinator.changePlan({ assignment: { order: [], sitOut: [forger.registration.id] } })
  if (place === 'one who was removed') host.room.dismiss(forger.registration.id)
  await world.settle()
  await world.start(host)
  if (place === 'a worker') {
    const report = {
      run: host.run,
      facts,
      browser: 'Chrome 156',
      pausedAt: null,
      beyond: 0,
      finished: false,
      failure: null,
      renew: null,
      stalled: null,
      since: 1,
    }
    await forger.send(host.room, { type: 'tab', tab, report })
    // Its partners wait for a channel to it.
    for (const page of pages.slice(1)) await forger.dial(page.room)
  }
  await world.allReady(pages)
  return { pages, forger }
}

describe.each<Place>(['a stranger', 'a watcher', 'a worker', 'one who was removed'])(
  '%s',
  (place) => {
    it.each(attacks)(
      'that says $name to a $to changes nothing, and is named',
      async ({ to, harmless, message }) => {
        const { pages, forger } = await scene(place)
        const [host, second, third] = pages
        expect(phases(pages)).toEqual(['running', 'running', 'running'])
        if (place !== 'a stranger' && place !== 'one who was removed')
          expect(documentOf(forger, host.room)).toBeDefined()
        const target = to === 'host' ? host : third
        await forger.send(target.room, message(host, second, forger.registration.id))
        await world.settle(15_000)

        const offenses = world.rooms.offenses[pages.indexOf(target)]
        if (!harmless?.includes(place))
          expect(offenses).toEqual([expect.stringMatching(/ was cut off: it (has tried to|sent) /)])
        // All pages still train and follow the host.
        for (const page of pages)
          expect(page.room.getState()).toMatchObject({ phase: 'joined', hostId: host.id })
        expect(phases(pages)).toEqual(['running', 'running', 'running'])
        for (const page of pages) page.train(1)
        await world.settle()
        for (const rank of [0, 1, 2].map((i) => pages[i].rank))
          expect(host.heard).toContain(`step ${rank}`)
        await host.coordinator.stop()
        await world.settle()
        expect(phases(pages)).toEqual(['stopped', 'stopped', 'stopped'])
        host.coordinator.changePlan({ assignment: { order: [], sitOut: [forger.registration.id] } })
        await world.start(host)
        expect(phases(pages)).toEqual(['preparing', 'preparing', 'preparing'])
        forger.leave()
      },
    )
  },
)

it('a page with a newer version of the lab stays, and what only that version knows is ignored', async () => {
  const { pages, forger } = await scene('a worker')
  const [host] = pages
  const say = (body: unknown) => forger.send(host.room, { type: 'app', body })
  const rank = host.state.workers.findIndex(({ id }) => id === forger.registration.id)
  const newer = [
    { ...stepEvent(rank, 1), batteryLevel: 0.5 },
    { type: 'battery', rank, step: 1, level: 0.5 },
  ]
  await say({ type: 'metrics', run: host.run, events: newer, sentAt: 12 })
  await say({ type: 'wave', to: 'all' })
  await say({ type: 'ask', id: 1, ask: { type: 'fastForward', steps: 5 } })
  await forger.send(host.room, {
    type: 'tab',
    tab: { ...tab, about: { ...initialAbout, mood: 'good' } },
    report: null,
  })
  await world.settle()
  expect(world.rooms.offenses[0]).toEqual([])
  expect(host.heard).toEqual([`step ${rank}`])
  const answer = forger.receivedMessages
    .get(host.id)
    ?.findLast((message) => message.type === 'app' && 'error' in (message.body as object))
  expect(answer).toMatchObject({
    body: { type: 'answer', id: 1, error: expect.stringMatching(/^The host has an older version/) },
  })
  expect(host.state.tabs.get(forger.registration.id)).toEqual(initialAbout)

  await say({ type: 'ask', id: 2, ask: { kind: 'start' } })
  expect(world.rooms.offenses[0]).toEqual([
    expect.stringMatching(/it sent a message about runs that makes no sense/),
  ])
})

it('a worker that reports a pause beyond the end is left behind', async () => {
  const { pages, forger } = await scene('a worker')
  const report = {
    run: pages[0].run,
    facts,
    browser: 'Chrome 156',
    pausedAt: 2 ** 40,
    beyond: 2 ** 40,
    finished: false,
    failure: null,
    renew: null,
    stalled: null,
    since: 1,
  }
  await forger.send(pages[0].room, { type: 'tab', tab, report })
  await world.settle()
  expect(pages[0].state).toMatchObject({
    phase: 'running',
    message: 'Mallory: it reports what cannot be. The run goes on with 3 workers.',
  })
})

describe('a changed worker on a slow network', () => {
  /** Starts a long run. The last worker is the changed one. */
  async function underWay(workers: number): Promise<{ pages: Page[]; changed: Page }> {
    const pages = await world.slowRoom(workers, 1)
    await pages[0].coordinator.start({ ...config, steps: 1_000 })
    await world.settle(1_000)
    await world.allReady(pages)
    await world.settle(8_000)
    expect(new Set(phases(pages))).toEqual(new Set(['running']))
    return { pages, changed: pages[workers - 1] }
  }

  async function trainFor(seconds: number, pages: Page[]): Promise<void> {
    for (let s = 0; s < seconds; s++) {
      for (const page of pages) page.train(1)
      await world.settle(1_000)
    }
  }

  const blame = ({ coordinator, run }: Page, { id }: Page, again = false) =>
    coordinator.onWorkerEvent({
      type: 'stalled',
      run,
      stall: { roster: 1, peers: [id], overdue: true, again },
    })

  it.each([2, 4])(
    'that reports the last step delays a pause by 20 s at most; workers: %i',
    async (workers) => {
      const { pages, changed } = await underWay(workers)
      changed.metric(stepEvent(changed.rank, 1_000))
      await trainFor(2, pages)
      await pages[0].coordinator.pause()
      await world.settle(2_000)
      expect(pages[0].limit).toBe(4)
      for (const page of pages.slice(0, -1)) page.trainToLimit()
      await world.settle(22_000)
      expect(pages[0].state).toMatchObject({
        phase: 'paused',
        pauseAtStep: 4,
        message: expect.stringContaining('did not pause within 20 s'),
      })
    },
  )

  it('that reports the last step does not freeze the charts of a large run', async () => {
    const { pages, changed } = await underWay(9)
    changed.metric(stepEvent(changed.rank, 1_000))
    await world.settle(2_000)
    await trainFor(4, pages)
    expect(pages[1].heard).toContain('step 0')
  })

  it.each([false, true])(
    'cannot have a worker removed that trains, or that has paused; again: %s',
    async (again) => {
      const { pages, changed } = await underWay(3)
      const [host, blamed] = pages
      await trainFor(2, pages)
      blame(changed, blamed, again)
      await trainFor(12, pages)
      await host.coordinator.pause()
      await world.settle(600)
      for (const page of pages) page.trainToLimit()
      await world.settle(30_000)
      expect(host.state.phase).toBe('paused')
      await host.coordinator.resume()
      await trainFor(3, pages)
      expect(host.state.roster).toEqual({ number: 1, members: expect.arrayContaining([blamed.id]) })
    },
  )

  it('is removed on the word of a single worker if the host hears nothing of it either', async () => {
    const { pages, changed } = await underWay(3)
    await trainFor(2, pages)
    await world.settle(10_000)
    blame(pages[1], changed)
    await world.settle(600)
    expect(pages[0].state.roster?.members).toHaveLength(2)
    expect(pages[0].state.roster?.members).not.toContain(changed.id)
  })

  it('fills no memory with more classes than the run has', async () => {
    const { pages, changed } = await underWay(3)
    const heard: MetricEvent[] = []
    for (const { coordinator } of pages.slice(0, 2))
      coordinator.onMetrics((events) => heard.push(...events))
    const many = new Array<number>(1_000).fill(0.5)
    changed.metric(
      evaluationEvent(changed.rank, 4, { classAccuracy: many, averagedClassAccuracy: many }),
    )
    await world.settle(2_000)
    const ten = { classAccuracy: many.slice(0, 10), averagedClassAccuracy: many.slice(0, 10) }
    expect(heard).toMatchObject([ten, ten])
  })

  it('that stands in as host keeps the run going, but shows no lesson and starts no other run', async () => {
    const { pages } = await underWay(3)
    const [teacher] = pages
    teacher.room.setLocked(true)
    await world.settle(1_000)
    await world.leave(teacher)
    await world.settle(4_000)
    const [standIn, other] = pages[1].room.isHost ? [pages[1], pages[2]] : [pages[2], pages[1]]
    expect(other.state).toMatchObject({ phase: 'running', roster: { number: 2 } })
    const plan = readRoomPlan(standIn.room.getState())
    standIn.room.setPlan({
      ...plan,
      lesson: { id: 'mischief', code: null, step: 0, trial: 0 },
      run: { ...plan.run, run: 'another-run' },
    })
    await world.settle(1_000)
    expect(other.state).toMatchObject({ lesson: null, phase: 'idle' })
  })
})
