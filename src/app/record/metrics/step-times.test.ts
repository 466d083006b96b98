import { describe, expect, it } from 'vitest'
import { stepEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { MetricsStore } from './metrics-store.ts'
import { averageStepTimes, listWaitingTimes, measureStepCost } from './step-times.ts'
import { createMetricsStore } from './store.fixture.ts'

const withSteps = (
  ...steps: { computeMs: number; encodeMs: number; sendMs: number; waitMs: number }[]
) => {
  const metrics = new MetricsStore()
  steps.forEach((times, i) => {
    metrics.add(stepEvent(0, i + 1, { ...times, exchangeMs: 10 }))
  })
  return metrics.workers.get(0)
}

describe('averageStepTimes', () => {
  it('is the mean of the last steps', () => {
    const worker = withSteps(
      { computeMs: 100, encodeMs: 10, sendMs: 0, waitMs: 0 },
      { computeMs: 4, encodeMs: 2, sendMs: 1, waitMs: 7 },
      { computeMs: 8, encodeMs: 4, sendMs: 1, waitMs: 5 },
    )
    expect(worker && averageStepTimes(worker, 2)).toEqual({
      parts: { compute: 6, encode: 3, send: 1, wait: 6, exchange: 0 },
      totalMs: 16,
      stepCount: 2,
    })
    expect(worker && averageStepTimes(worker, 20)?.stepCount).toBe(3)
  })

  it('does not split an exchange time that was recorded as a total', () => {
    const unknown = { encodeMs: Number.NaN, sendMs: Number.NaN, waitMs: Number.NaN }
    const worker = withSteps({ computeMs: 4, ...unknown })
    expect(worker && averageStepTimes(worker, 2)).toEqual({
      parts: { compute: 4, encode: 0, send: 0, wait: 0, exchange: 10 },
      totalMs: 14,
      stepCount: 1,
    })
  })
})

const waited = (rank: number, step: number, waitedFor: number | null, waitedForMs: number | null) =>
  stepEvent(rank, step, { waitedFor, waitedForMs })

it('sums the waiting times between workers from the last running total of each pair', () => {
  const store = createMetricsStore([
    waited(0, 1, null, null),
    waited(0, 2, 2, 100),
    waited(0, 3, 1, 50),
    waited(0, 4, 2, 300),
    waited(1, 1, 2, 400),
    waited(1, 4, 2, 900),
    waited(2, 1, 0, 0),
  ])
  expect(listWaitingTimes(store)).toEqual([
    { rank: 0, waitedMs: 350, longestWait: { rank: 2, ms: 300 }, delayedOthersMs: 0 },
    { rank: 1, waitedMs: 900, longestWait: { rank: 2, ms: 900 }, delayedOthersMs: 50 },
    { rank: 2, waitedMs: 0, longestWait: null, delayedOthersMs: 1_200 },
  ])
})

it('returns no waiting times if none were recorded or nobody waited', () => {
  expect(listWaitingTimes(createMetricsStore([waited(0, 1, null, null)]))).toEqual([])
  expect(listWaitingTimes(createMetricsStore([waited(0, 1, 1, 0)]))).toEqual([])
})

describe('measureStepCost', () => {
  const config = parseRunConfig({ algorithm: { id: 'd-sum', localSteps: 8 } })
  const listSteps = (length: number) => Array.from({ length }, (_, i) => i + 1)

  it('averages whole rounds of the last steps, over the workers that are still present', () => {
    const events = listSteps(50).map((step) =>
      stepEvent(0, step, { computeMs: step < 20 ? 100 : 5, payloadBytes: 8e6 * (step >> 3) }),
    )
    const ofLostWorker = stepEvent(1, 1, { computeMs: 900 })
    expect(measureStepCost(createMetricsStore([ofLostWorker, ...events]), config)).toEqual({
      parts: [
        { part: 'compute', ms: 5 },
        { part: 'encode', ms: 0.5 },
        { part: 'wait', ms: expect.closeTo(0.5) },
      ],
      totalMs: 6,
      bytesPerSecond: 2e6,
    })
  })

  it('does not split the exchange time of an old recording', () => {
    const old = stepEvent(0, 1, { encodeMs: Number.NaN, sendMs: Number.NaN, waitMs: Number.NaN })
    expect(measureStepCost(createMetricsStore([old]), config)?.parts).toEqual([
      { part: 'compute', ms: 5 },
      { part: 'exchange', ms: 1 },
    ])
  })
})
