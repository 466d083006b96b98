// @module-tag long

import { expect, it, vi } from 'vitest'
import type { MetricEvent } from '../../engine/index.ts'
import { evaluationEvent, stepEvent } from '../results/events.fixture.ts'
import { freshWorld } from './coordinator-world.fixture.ts'
import { decodeHistory, encodeHistory } from './history-relay.ts'
import { RunHistory } from './run-history.ts'

const world = freshWorld()

const stepsOf = (events: MetricEvent[], rank = 0) =>
  events.flatMap((event) => (event.type === 'step' && event.rank === rank ? [event.step] : []))

it('keeps no more of a long run than of a short one, from the first step to the last, and of each step all workers', () => {
  for (const [workers, steps] of [
    [3, 100_000],
    [40, 5_000],
  ]) {
    const history = new RunHistory()
    for (let step = 1; step <= steps; step++)
      for (let rank = 0; rank < workers; rank++) {
        history.add(
          stepEvent(rank, step, {
            loss: Math.sqrt(step),
            computeMs: 100 / 7,
            exchangeMs: 100 / 3,
            seconds: step / 7,
          }),
        )
        if (step % 10 === 0) history.add(evaluationEvent(rank, step))
      }
    const events = history.events()
    expect(events.length).toBeLessThanOrEqual(3_000)
    expect(events.length).toBeGreaterThan(1_400)
    const kept = stepsOf(events)
    expect(kept[0]).toBe(1)
    const gaps = kept.slice(1).map((step, i) => step - kept[i])
    expect(steps - (kept.at(-1) ?? 0)).toBeLessThanOrEqual(Math.max(...gaps))
    expect(Math.max(...gaps)).toBeLessThanOrEqual(2 * Math.min(...gaps) + 1)
    expect(stepsOf(events, workers - 1)).toEqual(kept)
    expect(encodeHistory(events).length).toBeLessThan(600_000)
  }
})

it('sends a field that only the first step has', () => {
  const datasetCopy = { source: 'a local copy', orderChecksum: 7 }
  const events = [stepEvent(0, 1, { datasetCopy }), stepEvent(0, 2)]
  expect(decodeHistory(encodeHistory(events))).toStrictEqual(events)
})

it('a tab that comes into a run hears what was measured before, a part at a time', async () => {
  const [first, second] = await world.running(2)
  first.train(15)
  second.train(15)
  await world.settle()
  const late = await world.comeLate()
  await world.settle(3_000)
  for (const rank of [0, 1])
    expect(stepsOf(late.earlier, rank)).toEqual(Array.from({ length: 15 }, (_, i) => i + 1))
  expect(late.earlier[0]).toMatchObject({ loss: 2, payloadByKind: { model: 0.75e6 } })
})

it('so does a host that is loaded anew, from who was host meanwhile', async () => {
  const [first, second] = await world.running(2)
  first.train(5)
  second.train(5)
  await world.settle()
  await world.leave(first)
  const again = await world.comeLate(first.storage)
  expect(again.room.isHost).toBe(true)
  await world.settle(3_000)
  for (const rank of [0, 1]) expect(stepsOf(again.earlier, rank)).toEqual([1, 2, 3, 4, 5])
  // The host passes the history on to later tabs.
  const late = await world.comeLate()
  await world.settle(3_000)
  expect(stepsOf(late.earlier, 1)).toEqual([1, 2, 3, 4, 5])
})

it.each([
  ['an event of a newer release is ignored', { fields: ['type'], rows: [['battery']] }, 0],
  ['a step without its fields gets its sender removed', { fields: ['type'], rows: [['step']] }, 1],
  ['what is no table gets its sender removed', 'steps', 1],
])('in a history, %s', async (_, table, banCount) => {
  const [host] = await world.running(2)
  vi.spyOn(host.coordinator.history, 'answer').mockReturnValue({
    bytes: new TextEncoder().encode(JSON.stringify([table])),
  })
  const late = world.enter()
  const banPeer = vi.spyOn(late.room, 'banPeer').mockImplementation(() => {})
  await world.settle(8_000)
  expect(host.coordinator.history.answer).toHaveBeenCalled()
  expect(banPeer).toHaveBeenCalledTimes(banCount)
  expect(late.earlier).toEqual([])
})

it('who was there from the start asks for nothing', async () => {
  const pages = await world.running(3)
  for (const page of pages) page.train(3)
  await world.settle(10_000)
  for (const page of pages) expect(page.earlier).toEqual([])
})
