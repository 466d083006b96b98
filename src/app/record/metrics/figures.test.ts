import { expect, test } from 'vitest'
import { findTargetResult, RunningSummary } from '../../../cluster/index.ts'
import {
  evaluationEvent,
  finishedEvent,
  stepEvent,
} from '../../../cluster/results/events.fixture.ts'
import { type MetricEvent, parseRunConfig, randomStream, sum } from '../../../engine/index.ts'
import { accuracyChart } from '../charts/accuracy.ts'
import { communicationChart } from '../charts/bytes.ts'
import { listDepartures } from '../departures.ts'
import { computeRunFigures, listAveragedEvaluations } from '../past-runs/stored-run.ts'
import { findLatestResult } from './latest.ts'
import { listWaitingTimes } from './step-times.ts'
import { createMetricsStore } from './store.fixture.ts'
import { countLinkBytes } from './traffic.ts'

const STEPS = 40
const FIRST_WORKERS = 4
const config = parseRunConfig({
  algorithm: 'd-psgd',
  workers: FIRST_WORKERS,
  steps: STEPS,
  targetAccuracy: 0.3,
  attack: 'sign-flip',
})

/** Workers 0 and 1 stay throughout. The others may leave, and further ones join, each at a step of its own. */
function createRun(seed: number) {
  const { integer } = randomStream(seed, 'roster')
  const stays = Array.from({ length: FIRST_WORKERS + integer(3) }, (_, rank) => ({
    first: rank < FIRST_WORKERS ? 1 : 2 * rank,
    last: rank < 2 || integer(2) ? STEPS : 12 + 4 * rank + integer(2),
  }))
  const countWorkers = (step: number) =>
    stays.filter(({ first, last }) => first <= step && step <= last).length
  const events: MetricEvent[] = []
  for (let step = 1; step <= STEPS; step++) {
    const members = countWorkers(step)
    if (step > 1 && members !== countWorkers(step - 1))
      events.push({
        type: 'view',
        rank: 0,
        step: step - 1,
        view: step,
        members,
        message: 'A change.',
      })
    for (const [rank, { first, last }] of stays.entries()) {
      if (step < first || step > last) continue
      const payloadBytes = 1e6 * (step - first + 1)
      const byKind = { ...stepEvent(rank, step).payloadByKind, model: payloadBytes, momentum: 0 }
      events.push(stepEvent(rank, step, { payloadBytes, payloadByKind: byKind }))
      if (step % 10 === 0)
        events.push(evaluationEvent(rank, step, { payloadBytes, averagedAccuracy: step / 100 }))
      const sentBytes = { payload: payloadBytes, framing: 0, control: 7, byKind }
      if (step === STEPS)
        events.push(finishedEvent(rank, step, { sentBytes, waitedFor: [{ rank: 0, ms: 73 }] }))
    }
  }
  const running = new RunningSummary({ run: 'a', simulated: false, config, backends: [] })
  for (const event of events) running.add(event)
  const run = { config, workerCount: stays.length, parameters: null }
  return { stays, run, metrics: createMetricsStore(events), summary: running.build('finished') }
}

test('dashboard, exports and summary agree when workers come and go', () => {
  for (let seed = 0; seed < 50; seed++) {
    const { stays, run, metrics, summary } = createRun(seed)
    const allBytes = 1e6 * sum(stays.map(({ first, last }) => last - first + 1))
    const lastOfChart = accuracyChart.buildRows(metrics, 'megabytes', 'off', run).at(-1)
    const storedFigures = computeRunFigures(metrics, config)
    const uploadsPerWorker = [
      summary.uploadPerWorker,
      findLatestResult(metrics, config)?.sentBytes,
      storedFigures.sentBytes,
      1e6 * communicationChart.buildRows(metrics, 'steps', 'off').at(-1).mean,
      1e6 * lastOfChart.x,
    ]
    for (const upload of uploadsPerWorker) expect(upload).toBeCloseTo(allBytes / stays.length)
    const uploadsOfAll = [
      summary.sentBytes.payload,
      listAveragedEvaluations(metrics, config).at(-1)?.sentBytes,
      sum(countLinkBytes(run, metrics).flat()),
    ]
    for (const upload of uploadsOfAll) expect(upload).toBeCloseTo(allBytes)

    expect(storedFigures.accuracy).toEqual(summary.accuracy)
    expect(lastOfChart.mean).toBeCloseTo(100 * summary.accuracy.mean)
    expect(lastOfChart.worst).toBeCloseTo(100 * summary.accuracy.worst)
    expect(
      findTargetResult(config, [...metrics.evaluationEvents(), ...metrics.lastSteps()]),
    ).toEqual(summary.target)
    expect(summary.target.reached.step).toBe(30)

    const workers = stays.map(({ last }, rank) => ({
      id: `${rank}`,
      name: `Tab ${rank}`,
      lost: last < STEPS,
    }))
    const departures = listDepartures({ config, workers, shards: null }, metrics)
    expect(departures.map(({ step }) => step)).toEqual(
      stays.flatMap(({ last }) => (last < STEPS ? last : [])),
    )
    for (const { step } of departures)
      expect(summary.warnings.join()).toContain(`changed at step ${step}:`)
    for (const { rank, waitedMs } of listWaitingTimes(metrics))
      if (!workers[rank].lost) expect(waitedMs).toBe(summary.workers[rank].waitedFor[0].ms)
  }
})
