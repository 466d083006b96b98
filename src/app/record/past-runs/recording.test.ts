import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  evaluationEvent,
  finishedEvent,
  stepEvent,
} from '../../../cluster/results/events.fixture.ts'
import type { MetricEvent } from '../../../engine/index.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import { createMetricsStore } from '../metrics/store.fixture.ts'
import { Recording, ReplayCursor } from './recording.ts'

/**
 * Two workers, the second of them half a second behind. The events of one follow after those of the
 * other, as in the file of a simulation.
 */
const events: MetricEvent[] = [0, 1].flatMap((rank): MetricEvent[] => [
  ...[1, 2, 3, 4].map((step) => stepEvent(rank, step, { seconds: step + rank / 2 })),
  { type: 'view', rank, step: 4, view: 2, members: 2, message: 'again' },
  evaluationEvent(rank, 4, { seconds: 5 + rank / 2 }),
  finishedEvent(rank, 4),
])
const timeOf = (event: MetricEvent) => ('seconds' in event ? event.seconds : 4 + event.rank / 2)
const nameOf = (event: MetricEvent) =>
  `${event.type} of ${event.rank} after ${event.type === 'finished' ? event.steps : event.step}`
const namesIn = (cursor: ReplayCursor) => cursor.metrics.events().map(nameOf).sort()

/** What a store computes from its events. */
function sumsOf(metrics: MetricsStore) {
  const means = metrics.stepMeans()
  return {
    counts: [metrics.stepCount, metrics.evaluationCount, metrics.notes.length],
    means: Array.from({ length: means.length }, (_, row) => [
      means.count(row),
      means.mean(row, 'loss'),
      means.mean(row, 'seconds'),
    ]),
    workers: metrics.listWorkers().map(({ rank, step, classAccuracies, finished }) => ({
      rank,
      step,
      evaluations: classAccuracies.length,
      finished,
    })),
  }
}

it('contains exactly the events up to the sought time, wherever the cursor was before', async () => {
  const whole = createMetricsStore(events)
  await fc.assert(
    fc.property(
      fc.array(fc.double({ min: -1, max: 7, noNaN: true }), { minLength: 1, maxLength: 8 }),
      (places) => {
        const cursor = new ReplayCursor(new Recording(whole))
        for (const place of places) cursor.seek(place)
        const until = places.at(-1) ?? 0
        // A worker finishes at the time of its last evaluation, even if its event has an earlier
        // time.
        const expected = events.filter(
          (event) => (event.type === 'finished' ? 5 + event.rank / 2 : timeOf(event)) <= until,
        )
        expect(namesIn(cursor)).toEqual(expected.map(nameOf).sort())
        expect(sumsOf(cursor.metrics)).toEqual(sumsOf(createMetricsStore(expected)))
      },
    ),
  )
})

it('begins at the end, adds to the same store when it moves forward, and never changes the recorded metrics', () => {
  const whole = createMetricsStore(events)
  const cursor = new ReplayCursor(new Recording(whole))
  expect(cursor.metrics).toBe(whole)
  cursor.seek(1)
  const { metrics } = cursor
  cursor.seek(2)
  expect(cursor.metrics).toBe(metrics)
  expect(metrics.stepCount).toBe(3)
  cursor.seek(1.2)
  expect(cursor.metrics).not.toBe(metrics)
  expect(cursor.metrics.stepCount).toBe(1)
  expect(whole.eventCount).toBe(events.length)
})

it('lasts until the last event', () => {
  expect(new Recording(createMetricsStore(events)).duration).toBe(5.5)
  expect(new Recording(createMetricsStore([])).duration).toBe(0)
})
