/* What the other tabs of a room get of a worker's metrics in a protected run. */

import { expect, it } from 'vitest'
import { config, freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { evaluationEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import type { MetricEvent, RunConfigInput } from '../../../engine/index.ts'
import { ownDataInRoom } from '../room/index.ts'

const world = freshWorld(ownDataInRoom)
const ownTexts: RunConfigInput = { dataset: 'own-texts', model: 'gpt-tiny' }

/** Returns what the host, a worker and a latecomer know of the host's step and evaluation. */
async function reportOnHost(settings: RunConfigInput) {
  const pages = await world.join(3)
  const [host] = pages
  for (const { coordinator } of pages) coordinator.updateAbout({ passages: 40 })
  await world.settle()
  const run = { ...config, algorithm: { id: 'fedavg' }, ...settings } as const
  await Promise.all([host.coordinator.start(run), world.settle()])
  await world.allReady(pages)
  const [own, other] = pages.map(({ coordinator }) => {
    const events: MetricEvent[] = []
    coordinator.onMetrics((newEvents) => events.push(...newEvents))
    return events
  })
  host.metric(stepEvent(0, 1))
  host.metric(evaluationEvent(0, 1))
  await world.settle()
  const latecomer = await world.comeLate()
  await world.settle(3_000)
  expect(own).toEqual([stepEvent(0, 1), evaluationEvent(0, 1)])
  return [other, latecomer.earlier]
}

it('with secure aggregation, a worker’s loss stays in its tab', async () => {
  for (const events of await reportOnHost({ privacy: { id: 'secure-aggregation' } }))
    expect(events).toEqual([stepEvent(0, 1, { loss: Number.NaN }), evaluationEvent(0, 1)])
})

it('with secure aggregation, so do its results on its own test examples', async () => {
  for (const events of await reportOnHost({ ...ownTexts, privacy: { id: 'secure-aggregation' } }))
    expect(events[1]).toMatchObject({
      accuracy: Number.NaN,
      loss: Number.NaN,
      classAccuracy: [],
      averagedAccuracy: 0.6,
    })
})

it('with differential privacy on own data, its whole evaluation stays in its tab', async () => {
  for (const events of await reportOnHost({ ...ownTexts, privacy: { id: 'dp' } }))
    expect(events.map(({ type }) => type)).toEqual(['step'])
})
