import { describe, expect, it, vi } from 'vitest'
import { evaluationEvent } from '../results/events.fixture.ts'
import { config, freshWorld, phases } from './coordinator-world.fixture.ts'

const world = freshWorld()

describe('pausing', () => {
  it('is aligned to the end of a round, wherever the workers are', async () => {
    const [a, b, c] = await world.running(3)
    a.train(4)
    b.train(5)
    c.train(3)
    await world.settle()
    const paused = c.coordinator.pause()
    await world.settle()
    await paused
    expect(world.pages.map((page) => page.limit)).toEqual([8, 8, 8])
    expect(a.state).toMatchObject({ phase: 'running', pauseAtStep: 8 })
    a.trainToLimit()
    b.trainToLimit()
    await world.settle()
    expect(a.state.phase).toBe('running')
    c.trainToLimit()
    await world.settle()
    expect(phases(world.pages)).toEqual(['paused', 'paused', 'paused'])
  })

  it('comes after all measurements, however much has been evaluated since the last message', async () => {
    const [a, b] = await world.running(2)
    const classAccuracy = Array.from({ length: 100 }, (_, i) => i / 300)
    const many = Array.from({ length: 400 }, () =>
      evaluationEvent(1, 4, { classAccuracy, averagedClassAccuracy: classAccuracy }),
    )
    for (const [rank, page] of [a, b].entries()) {
      page.train(4)
      const events = many.map((event) => ({ ...event, rank }))
      page.coordinator.onWorkerEvent({ type: 'metrics', run: page.run, events })
    }
    await a.coordinator.pause()
    await world.settle()
    expect(a.state.pauseAtStep).toBe(8)
    for (const page of [a, b])
      for (const rank of [0, 1])
        expect(page.heard.filter((event) => event === `evaluation ${rank}`)).toHaveLength(400)
  })

  it('is when the host may have every worker tell its state, and nobody comes in meanwhile', async () => {
    const [a, b] = await world.running(2)
    a.coordinator.setSaving({ isSaving: true })
    await a.coordinator.pause()
    await world.settle()
    for (const page of world.pages) page.trainToLimit()
    await world.settle()
    expect(b.types()).toEqual(['prepare', 'go', 'runUntil'])
    a.coordinator.setSaving({ isSaving: true })
    await world.settle()
    for (const page of [a, b]) expect(page.types().slice(3)).toEqual(['save'])
    const late = await world.comeLate()
    expect(late.types()).toEqual([])
    await a.coordinator.resume()
    await world.settle()
    for (const page of [a, b]) expect(page.types().slice(4)).toEqual(['runUntil'])
    expect(late.types()).toEqual(['prepare'])
  })

  it('trains one round, then pauses again; and resumes', async () => {
    const [a, b] = await world.running(2)
    await a.coordinator.pause()
    await world.settle()
    for (const page of world.pages) page.trainToLimit()
    await world.settle()
    const stepped = b.coordinator.stepRound()
    await world.settle()
    await stepped
    expect(phases(world.pages)).toEqual(['running', 'running'])
    expect(world.pages.map((page) => page.limit)).toEqual([8, 8])
    for (const page of world.pages) page.trainToLimit()
    await world.settle()
    expect(phases(world.pages)).toEqual(['paused', 'paused'])
    const resumed = b.coordinator.resume()
    await world.settle()
    await resumed
    expect(world.pages.map((page) => page.limit)).toEqual([null, null])
    expect(a.state).toMatchObject({ phase: 'running', pauseAtStep: null })
  })

  it('takes the others along when a worker is further already', async () => {
    const [a, b] = await world.running(2)
    b.train(6)
    const paused = a.coordinator.pause()
    await world.settle()
    await paused
    expect(world.pages.map((page) => page.limit)).toEqual([8, 8])
    for (const page of world.pages) page.trainToLimit()
    await world.settle()
    expect(phases(world.pages)).toEqual(['paused', 'paused'])
  })

  it('does so too when a worker has just begun the step after the pause', async () => {
    const [a, b] = await world.running(2)
    b.train(4)
    await a.coordinator.pause()
    await world.settle()
    a.trainToLimit()
    await world.settle()
    expect(world.pages.map((page) => page.limit)).toEqual([4, 4])
    await world.settle(1_100)
    expect(world.pages.map((page) => page.limit)).toEqual([8, 8])
  })

  it('is refused before the run runs, and when there is none', async () => {
    const [a] = await world.join(2)
    await expect(a.coordinator.pause()).rejects.toThrow(
      'There is no run to steer. Start one first.',
    )
    await a.coordinator.start(config)
    await expect(a.coordinator.pause()).rejects.toThrow('The run is still being prepared.')
  })
})

describe('ending', () => {
  it('is finished when every worker is', async () => {
    const [a, b] = await world.running(2)
    a.finish()
    await world.settle()
    expect(phases(world.pages)).toEqual(['running', 'running'])
    b.finish()
    await world.settle()
    expect(phases(world.pages)).toEqual(['finished', 'finished'])
    expect(b.heard).toEqual(['finished 0', 'finished 1'])
    b.coordinator.forgetEndedRun()
    expect(phases(world.pages)).toEqual(['finished', 'idle'])
    await world.start(a)
    expect(phases(world.pages)).toEqual(['preparing', 'preparing'])
  })

  it('stops when anybody asks, and tells who', async () => {
    const [a, b, c] = await world.running(3)
    a.coordinator.forgetEndedRun()
    expect(a.state.phase).toBe('running')
    const stopped = c.coordinator.stop()
    await world.settle()
    await stopped
    expect(phases(world.pages)).toEqual(['stopped', 'stopped', 'stopped'])
    expect(a.state.message).toBe('Stopped by Tab 3.')
    for (const page of [a, b, c]) expect(page.types().at(-1)).toBe('stop')
  })

  it('goes on without a worker that fails, and fails with the last one', async () => {
    const [a, b] = await world.running(2)
    const fail = async (page: typeof a) => {
      page.coordinator.onWorkerEvent({
        type: 'failed',
        run: page.run,
        message: 'the loss is NaN: training diverged',
      })
      await world.settle()
    }
    await fail(b)
    expect(a.state).toMatchObject({ phase: 'running', roster: { members: [a.id] } })
    expect(a.state.message).toBe(
      'Tab 2: the loss is NaN: training diverged. The run goes on with one worker.',
    )
    await fail(a)
    expect(phases(world.pages)).toEqual(['failed', 'failed'])
    expect(b.state.message).toBe('Tab 1: the loss is NaN: training diverged.')
  })
})

describe('metrics', () => {
  it('go to everybody, in their order and in batches, and are all there when the run is finished', async () => {
    const [a, b, c] = await world.running(3)
    const sent = vi.spyOn(a.room, 'broadcast')
    for (const page of [a, b, c]) {
      page.train(20)
      page.finish()
    }
    for (let ms = 0; phases(world.pages).some((phase) => phase !== 'finished') && ms < 1_000; ms++)
      await world.settle(1)
    const ofRank = (rank: number) => [
      ...Array.from({ length: 20 }, () => `step ${rank}`),
      `finished ${rank}`,
    ]
    for (const page of [a, b, c])
      for (const rank of [0, 1, 2])
        expect(page.heard.filter((event) => event.endsWith(` ${rank}`))).toEqual(ofRank(rank))
    expect(sent.mock.calls.length).toBeLessThan(6)
  })

  it('of a large run reach the host in full, and the others a few steps a second, each of all workers', async () => {
    const pages = await world.running(12)
    const [host, other] = pages
    const heardBy = (page: (typeof pages)[number]) => {
      const steps = pages.map((): number[] => [])
      page.coordinator.onMetrics((events) =>
        events.forEach((event) => event.type === 'step' && steps[event.rank].push(event.step)),
      )
      return steps
    }
    const [byHost, byOther] = [heardBy(host), heardBy(other)]
    const trainTo = async (last: number) => {
      while (host.step < last) {
        for (const page of pages) page.train(1)
        await world.settle(50)
      }
    }
    await trainTo(17)
    await world.settle()
    const [some] = byOther
    expect(some.length).toBeGreaterThan(1)
    expect(some.length).toBeLessThan(6)
    for (const steps of byOther) expect(steps).toEqual(some)

    // All pages know how far each worker is before a decision and at the end.
    const paused = host.coordinator.pause()
    await world.settle()
    await paused
    for (const steps of byOther) expect(steps.at(-1)).toBe(17)
    await trainTo(20)
    for (const page of pages) page.finish()
    await world.settle()
    expect(new Set(phases(pages))).toEqual(new Set(['finished']))
    for (const steps of byOther) expect(steps.at(-1)).toBe(20)
    for (const steps of byHost) expect(steps).toEqual(Array.from({ length: 20 }, (_, i) => i + 1))
    for (const page of pages)
      expect(page.heard.filter((event) => event.startsWith('finished'))).toHaveLength(12)
  })
})

it('a worker that never confirms a pause is left out a minute after the others have paused', async () => {
  const pages = await world.running(3)
  const [host, second, mute] = pages
  void host.coordinator.pause()
  await world.settle()
  for (const page of [host, second]) page.train(3)
  // A step that takes long for all is nobody's fault.
  await world.settle(120_000)
  for (const page of [host, second]) page.trainToLimit()
  await world.settle(55_000)
  expect(phases(pages)).toEqual(['running', 'running', 'running'])
  await world.settle(10_000)
  expect(phases(pages)).toEqual(['paused', 'paused', 'paused'])
  expect(host.state.message).toBe(
    'Tab 3 did not pause within 60 s. The run goes on with 2 workers.',
  )
  expect(mute.types()).toContain('stop')
})
