// @module-tag long
/*
 * A whole class on a slow network. Its workers compute nothing, but exchange real frames, so a run
 * only goes on while the class is together.
 */

import { expect, it } from 'vitest'
import { Exchange, MAX_MESSAGE_BYTES, type PeerId } from '../../p2p/index.ts'
import { InterruptedRound, ringMatrix } from '../../p2p/memory/swarm.fixture.ts'
import { config, freshWorld, type Page } from './coordinator-world.fixture.ts'

const world = freshWorld()

const STEPS = 14
const COMPUTE_MS = 1_500
/** With 1, 17 and 35, a pupil hears from the new host before it hears the teacher's goodbye. */
const SEEDS = [...Array.from({ length: 20 }, (_, i) => i + 1), 35]

/**
 * Gives a page a worker that follows its orders, and mixes a vector with its neighbors in each
 * step.
 */
function withWorker(page: Page): Page {
  const { room, coordinator } = page
  let exchange: Exchange | null = null
  let receive = (_from: PeerId, _message: ArrayBuffer) => {}
  room.setReceiver('frame', {
    allowedBytes: (from) => (coordinator.isWorker(from) ? MAX_MESSAGE_BYTES : 0),
    onArrival: (from, message) => receive(from, message),
  })
  const train = async (own: Exchange) => {
    while (exchange === own && page.step < STEPS)
      try {
        if (!own.settled) page.step = await own.settle(page.step)
        await new Promise((resolve) => setTimeout(resolve, COMPUTE_MS))
        await own.mixVectors([
          { kind: 'model', message: { kind: 'dense', size: 1, values: new Float32Array(1) } },
        ])
        page.train(1)
      } catch (error) {
        if (exchange === own && !(error instanceof InterruptedRound)) throw error
      }
    if (exchange === own) page.finish()
  }
  page.onOrder = (order) => {
    if (order.type === 'roster') exchange?.changeRoster(order.roster)
    if (order.type === 'go' && exchange) void train(exchange)
    if (order.type === 'stop') exchange = null
    if (order.type !== 'prepare') return
    exchange = new Exchange({
      ...order,
      mixing: ringMatrix,
      transport: {
        send: (to, message) => room.sendData(to, 'frame', message),
        onMessage(handler) {
          receive = handler
        },
      },
      createRosterChangedError: (number) => new InterruptedRound(number),
      onStalled: (stall) => coordinator.onWorkerEvent({ type: 'stalled', run: order.run, stall }),
    })
    setTimeout(() => page.ready(), 500)
  }
  return page
}

it.each(SEEDS)(
  'a locked class trains to the end while a pupil comes late and the teacher reloads (seed %i)',
  async (seed) => {
    const [teacher, ...pupils] = (await world.slowRoom(8, seed)).map(withWorker)
    teacher.room.setLocked(true)
    await teacher.coordinator.start({ ...config, steps: STEPS })
    await world.settle(9_000)
    expect(pupils[0].step).toBeGreaterThan(0)

    // This times the pupil's own steps. Its charts get only a sample of them in a run of this size.
    let [steppedAtMs, standstillMs] = [performance.now(), 0]
    const train = pupils[0].train.bind(pupils[0])
    pupils[0].train = (steps) => {
      standstillMs = Math.max(standstillMs, performance.now() - steppedAtMs)
      steppedAtMs = performance.now()
      train(steps)
    }
    // The last pupil comes between 3 s before the reload and 3 s after it. The page takes 0.1 to
    // 2.5 s to load.
    let again = teacher
    setTimeout(() => pupils.push(withWorker(world.enter())), 300 * seed)
    setTimeout(() => void world.leave(teacher), 3_000)
    setTimeout(() => (again = withWorker(world.enter(teacher.storage))), 3_100 + 600 * (seed % 5))
    for (let s = 0; s < 120 && again.state.phase !== 'finished'; s++) await world.settle(1_000)
    await world.settle(1_000)

    const all = [again, ...pupils]
    expect(world.rooms.offenses.flat()).toEqual([])
    expect(world.rooms.losses.flat()).toEqual(['Tab 1 is gone: it left the room.'])
    for (const { room, state } of all) {
      expect(room.getState()).toMatchObject({
        hostId: again.id,
        locked: true,
        isInterimHost: false,
        errors: [],
      })
      expect(state.phase).toBe('finished')
      expect(state.roster?.members.toSorted()).toEqual(all.map(({ id }) => id).sort())
    }
    expect(standstillMs).toBeLessThan(10_000)
  },
)
