import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  evaluationEvent,
  finishedEvent,
  stepEvent,
} from '../../../cluster/results/events.fixture.ts'
import type { MetricEvent, StepEvent } from '../../../engine/index.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { accuracyChart, testBitsChart } from '../charts/accuracy.ts'
import { communicationChart } from '../charts/bytes.ts'
import { consensusChart } from '../charts/consensus.ts'
import { trainingLossChart } from '../charts/loss.ts'
import { MAX_POINTS_PER_LINE } from '../charts/rows.ts'
import { ColumnTable } from './column-table.ts'
import { downsampleLine } from './downsample.ts'
import { findLatestClassAccuracies, findLatestResult } from './latest.ts'
import { MAX_STORED_STEPS, MetricsStore } from './metrics-store.ts'
import { createMetricsStore } from './store.fixture.ts'

const config = parseRunConfig({})

describe('ColumnTable', () => {
  it('grows, finds rows in an ascending column, and returns them', () => {
    const table = new ColumnTable<'a' | 'b'>(['a', 'b'])
    for (let i = 0; i < 1_000; i++) table.push({ a: 2 * i, b: -i })
    expect(table.findRow('a', 998)).toBe(499)
    expect(table.findRow('a', 999)).toBe(-1)
    expect(table.row(999)).toEqual({ a: 1_998, b: -999 })
  })
})

it('a store returns the copy of the data set with the event of the first step', () => {
  const datasetCopy = { source: 'a local copy', orderChecksum: 7 }
  const events = [stepEvent(0, 1, { datasetCopy }), stepEvent(0, 2)]
  expect([...createMetricsStore(events).events()]).toEqual(events)
})

describe('downsampleLine', () => {
  it('keeps all points of a short line, and otherwise at most the limit, in order and with both ends', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.double(), { minLength: 1, maxLength: 900 }),
        fc.integer({ min: 3, max: 500 }),
        (y, limit) => {
          const x = y.map((_, i) => i)
          const kept = downsampleLine(x, y, limit)
          expect(kept.length).toBe(Math.min(limit, y.length))
          expect(kept[0]).toBe(0)
          expect(kept.at(-1)).toBe(y.length - 1)
          for (let i = 1; i < kept.length; i++) expect(kept[i]).toBeGreaterThan(kept[i - 1])
        },
      ),
    )
  })

  it('keeps a lone spike', () => {
    const y = Array.from({ length: 5_000 }, (_, i) => (i === 3_217 ? 100 : 0))
    expect(
      downsampleLine(
        y.map((_, i) => i),
        y,
        300,
      ),
    ).toContain(3_217)
  })
})

describe('MetricsStore', () => {
  it('returns every event in the order of arrival, or sorted by step and rank', () => {
    const ofRank = (rank: number): MetricEvent[] => [
      stepEvent(rank, 1),
      { type: 'view', rank, step: 1, view: 1, members: 2, message: 'Tab 3 is gone' },
      stepEvent(rank, 2),
      evaluationEvent(rank, 2),
      finishedEvent(rank, 2),
    ]
    const arrived = [...ofRank(1), ...ofRank(0)]
    const store = createMetricsStore([...arrived, ...arrived])
    expect(store.eventCount).toBe(10)
    expect(store.events()).toEqual(arrived)
    expect(store.events(8)).toEqual(arrived.slice(8))
    const [one, zero] = [ofRank(1), ofRank(0)]
    expect(store.sortedEvents()).toEqual(zero.flatMap((event, i) => [event, one[i]]))
  })

  it('merges the events from before this page joined', () => {
    const steps = (from: number, to: number) =>
      Array.from({ length: to - from }, (_, i) => [
        stepEvent(0, from + i),
        stepEvent(1, from + i),
      ]).flat()
    const whole = createMetricsStore([...steps(20, 30), evaluationEvent(0, 25)]).mergeEarlierEvents(
      [...steps(1, 22), evaluationEvent(0, 10), finishedEvent(1, 21)],
    )
    expect(whole.workers.get(1)?.steps.length).toBe(29)
    expect(whole.workers.get(0)?.evaluations.length).toBe(2)
    expect(whole.stepMeans().mean(0, 'loss')).toBe(2.5)
    expect(whole.workers.get(1)?.finished?.steps).toBe(21)
  })

  it('ignores duplicate events, and impossible ranks and steps', () => {
    const store = createMetricsStore([
      stepEvent(0, 1),
      stepEvent(0, 1),
      stepEvent(-1, 1),
      stepEvent(0.5, 2),
      stepEvent(0, 1e12),
      stepEvent(99_999, 1),
      stepEvent(0, 1.5),
    ])
    expect(store.events()).toEqual([stepEvent(0, 1)])
  })

  it('thins a long run to the same steps for all workers, and loses no event for a script that polls in time', {
    tags: 'long',
  }, () => {
    const [store, ranks, steps] = [new MetricsStore(), [0, 1, 2, 3], 80_000]
    // This worker left early.
    store.add(stepEvent(4, 1))
    let taken = 0
    const lastSteps = [0, 0, 0, 0, 0]
    for (let step = 1; step <= steps; step++) {
      for (const rank of ranks) store.add(stepEvent(rank, step))
      if (step % 20_000 === 0) for (const rank of ranks) store.add(evaluationEvent(rank, step))
      if (step % 2_000 > 0) continue
      const news = store.eventsAfter(taken)
      taken += news.length
      for (const event of news)
        if (event.type === 'step' && event.step === lastSteps[event.rank] + 1)
          lastSteps[event.rank]++
    }
    expect(lastSteps).toEqual([...ranks.map(() => steps), 1])
    expect(store.receivedEventCount).toBe(1 + 4 * (steps + 4))
    expect(store.eventCount).toBeLessThanOrEqual(MAX_STORED_STEPS + 17)

    const [one, ...others] = store.listWorkers()
    expect(others.pop()?.step).toBe(1)
    expect(one.evaluations.column('step')).toEqual(Float64Array.of(20_000, 40_000, 60_000, 80_000))
    for (const { steps } of others) expect(steps.column('step')).toEqual(one.steps.column('step'))
    expect(one.steps.length).toBeGreaterThan(MAX_STORED_STEPS / 16)
    expect(
      store.events().filter((event) => event.type === 'step' && event.rank === 2),
    ).toHaveLength(one.steps.length)
    for (const row of trainingLossChart.buildRows(store, 'steps', 'off'))
      expect(row).toMatchObject({ w0: 2, w1: 3, w2: 4, w3: 5, mean: 3.5 })
  })

  it('averages loss, epochs and seconds over the workers that reported a step', () => {
    const means = createMetricsStore([
      stepEvent(0, 1),
      stepEvent(1, 1),
      stepEvent(0, 2),
    ]).stepMeans()
    expect(means.count(0)).toBe(2)
    expect(means.mean(0, 'loss')).toBe(2.5)
    expect(means.mean(1, 'loss')).toBe(2)
    expect(means.mean(1, 'seconds')).toBe(1)
  })

  it('returns the bytes that a worker has sent so far, by kind', () => {
    const worker = createMetricsStore([
      stepEvent(0, 1),
      stepEvent(0, 4, { framingBytes: 8 }),
    ]).workers.get(0)
    expect(worker?.sentBytes).toBe(4e6 + 8)
    expect(
      (['model', 'momentum', 'tracker', 'framingBytes'] as const).map((part) =>
        worker?.getSentBytes(part),
      ),
    ).toEqual([3e6, 1e6, 0, 8])
    expect(
      createMetricsStore([evaluationEvent(0, 1)])
        .workers.get(0)
        ?.getSentBytes('model'),
    ).toBe(0)
  })

  it('measures speed over the last steps', () => {
    const store = createMetricsStore([stepEvent(0, 1), stepEvent(0, 2), stepEvent(0, 3)])
    expect(store.workers.get(0)?.measureImagesPerSecond(32)).toBe(64)
    expect(
      createMetricsStore([stepEvent(0, 1)])
        .workers.get(0)
        ?.measureImagesPerSecond(32),
    ).toBeNull()
  })

  it('stores null, which JSON makes of NaN, as NaN', () => {
    const store = createMetricsStore([
      JSON.parse(JSON.stringify(stepEvent(0, 1, { loss: Number.NaN }))) as StepEvent,
    ])
    expect(store.workers.get(0)?.steps.at(0, 'loss')).toBeNaN()
    expect(trainingLossChart.buildRows(store, 'steps', 'off')).toEqual([{ x: 1, step: 1 }])
  })
})

describe('findLatestClassAccuracies', () => {
  it('includes only the workers that took part in the last evaluation', () => {
    const store = createMetricsStore([
      evaluationEvent(0, 10, { classAccuracy: [0.5, 0.5] }),
      evaluationEvent(1, 10),
      evaluationEvent(0, 20, { classAccuracy: [0.9, 0.1], averagedClassAccuracy: [0.6, 0.7] }),
      evaluationEvent(2, 20, { classAccuracy: [0.2, 0.8], averagedClassAccuracy: [0.6, 0.7] }),
    ])
    expect(findLatestClassAccuracies(store)).toEqual({
      step: 20,
      workers: [
        { rank: 0, accuracies: [0.9, 0.1] },
        { rank: 2, accuracies: [0.2, 0.8] },
      ],
      averaged: [0.6, 0.7],
    })
    expect(findLatestClassAccuracies(createMetricsStore([stepEvent(0, 1)]))).toBeNull()
  })
})

describe('findLatestResult', () => {
  it('covers only the workers that took part in the last evaluation', () => {
    const store = createMetricsStore([
      evaluationEvent(0, 10),
      evaluationEvent(1, 10),
      evaluationEvent(2, 10),
      evaluationEvent(1, 20),
      evaluationEvent(2, 20),
    ])
    const latest = findLatestResult(store, config)
    expect(latest).toMatchObject({
      step: 20,
      averagedStep: 20,
      accuracy: { worst: 0.3, averaged: 0.6 },
      consensusDistance: 0.25,
      // Worker 0 has left, and counts with what it had sent.
      sentBytes: (10e6 + 20e6 + 20e6) / 3,
    })
    expect(latest?.accuracy.mean).toBeCloseTo(0.35)
    expect(findLatestResult(createMetricsStore([stepEvent(0, 1)]), config)).toBeNull()
  })

  it('reports the last evaluation of the averaged model, and charts omit the values that were not measured', () => {
    const without = {
      averagedAccuracy: null,
      averagedLoss: null,
      averagedClassAccuracy: null,
      consensusDistance: null,
    }
    const store = createMetricsStore([evaluationEvent(0, 10), evaluationEvent(0, 20, without)])
    expect(store.events().at(-1)).toEqual(evaluationEvent(0, 20, without))
    expect(findLatestResult(store, config)).toMatchObject({
      step: 20,
      averagedStep: 10,
      accuracy: { mean: 0.5, averaged: 0.6 },
    })
    expect(accuracyChart.buildRows(store, 'steps', 'off').map(({ averaged }) => averaged)).toEqual([
      60,
      undefined,
    ])
    expect(consensusChart.buildRows(store, 'steps', 'off').map(({ step }) => step)).toEqual([10])
  })
})

describe('rows of charts', () => {
  it('have a line for each worker and the mean, with gaps for steps that a worker has not reported', () => {
    const store = createMetricsStore([stepEvent(0, 1), stepEvent(1, 1), stepEvent(0, 2)])
    expect(trainingLossChart.buildRows(store, 'steps', 'off')).toEqual([
      { x: 1, step: 1, w0: 2, w1: 3, mean: 2.5 },
      { x: 2, step: 2, w0: 2, mean: 2 },
    ])
    expect(trainingLossChart.buildRows(store, 'epochs', 'off').map((row) => row.x)).toEqual([
      0.1, 0.2,
    ])
    // Worker 1 counts with what it has sent so far.
    expect(trainingLossChart.buildRows(store, 'megabytes', 'off').map((row) => row.x)).toEqual([
      1, 1.5,
    ])
    expect(trainingLossChart.buildRows(store, 'seconds', 'off').map((row) => row.x)).toEqual([
      0.5, 1,
    ])
  })

  it('draw bytes against steps when the axis is bytes', () => {
    expect(
      communicationChart.buildRows(
        createMetricsStore([stepEvent(0, 1), stepEvent(0, 2)]),
        'megabytes',
        'off',
      ),
    ).toMatchObject([
      { x: 1, mean: 1 },
      { x: 2, mean: 2 },
    ])
  })

  it('give the losses of text in bits, of which the worst is the highest', () => {
    const store = createMetricsStore(
      [0, 1].map((rank) =>
        evaluationEvent(rank, 10, { loss: (2 + rank) * Math.LN2, averagedLoss: Math.LN2 }),
      ),
    )
    const [{ w0, w1, mean, worst, averaged }] = testBitsChart.buildRows(store, 'steps', 'off')
    for (const [value, bits] of [
      [w0, 2],
      [w1, 3],
      [mean, 2.5],
      [worst, 3],
      [averaged, 1],
    ] as const)
      expect(value).toBeCloseTo(bits, 10)
  })

  it('give accuracy in percent with mean, worst and the averaged model', () => {
    const store = createMetricsStore([evaluationEvent(0, 10), evaluationEvent(1, 10)])
    expect(accuracyChart.buildRows(store, 'megabytes', 'off')).toEqual([
      { x: 10, step: 10, w0: 50, w1: 40, mean: 45, worst: 40, averaged: 60 },
    ])
  })

  it('leave a distance of zero off the log axis', () => {
    const store = createMetricsStore([
      evaluationEvent(0, 1, { consensusDistance: 0 }),
      evaluationEvent(0, 2),
    ])
    expect(consensusChart.buildRows(store, 'steps', 'off').map((row) => row.distance)).toEqual([
      0, 0.25,
    ])
  })

  it('never exceed the maximum number of points of a line', () => {
    const events = Array.from({ length: 3_000 }, (_, i) => [
      stepEvent(0, i + 1),
      evaluationEvent(0, i + 1),
    ]).flat()
    const store = createMetricsStore(events)
    for (const rows of [
      trainingLossChart.buildRows(store, 'steps', 'off'),
      accuracyChart.buildRows(store, 'seconds', 'off'),
    ])
      expect(rows.length).toBe(MAX_POINTS_PER_LINE)
    expect(MAX_POINTS_PER_LINE).toBeLessThanOrEqual(500)
  })
})
