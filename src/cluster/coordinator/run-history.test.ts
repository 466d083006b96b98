// @module-tag long

import { expect, it } from 'vitest'
import type { MetricEvent } from '../../engine/index.ts'
import { evaluationEvent, stepEvent } from '../results/events.fixture.ts'
import { freshWorld } from './coordinator-world.fixture.ts'
import { RunHistory, splitHistory } from './history-relay.ts'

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
    const parts = splitHistory('a-long-run', events)
    const sizes = parts.map((part) => JSON.stringify(part).length)
    expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(600_000)
    expect(Math.max(...sizes)).toBeLessThan(60_000)
  }
})

it('sends evaluations of many classes in messages of the same size', () => {
  const classAccuracy = Array.from({ length: 100 }, (_, i) => i / 300)
  const evaluations = Array.from({ length: 1_000 }, (_, i) =>
    evaluationEvent(i % 4, 1 + Math.floor(i / 4), {
      classAccuracy,
      averagedClassAccuracy: classAccuracy,
    }),
  )
  const parts = splitHistory('cifar100', evaluations)
  expect(parts.flatMap(({ rows }) => rows)).toHaveLength(1_000)
  expect(Math.max(...parts.map((part) => JSON.stringify(part).length))).toBeLessThan(60_000)
})

it('sends a field that only the first step has', () => {
  const datasetCopy = { source: 'a local copy', orderChecksum: 7 }
  const events = [stepEvent(0, 1, { datasetCopy }), stepEvent(0, 2)]
  const received = splitHistory('a-run', events).flatMap(({ fields, rows }) =>
    rows.map((row) => Object.fromEntries(fields.map((field, i) => [field, row[i]]))),
  )
  expect(received).toStrictEqual(events)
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

it('who was there from the start asks for nothing', async () => {
  const pages = await world.running(3)
  for (const page of pages) page.train(3)
  await world.settle(10_000)
  for (const page of pages) expect(page.earlier).toEqual([])
})
