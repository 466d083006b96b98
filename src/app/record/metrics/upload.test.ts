import { expect, test } from 'vitest'
import { summarizeRun } from '../../../cluster/index.ts'
import { evaluationEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig, randomStream } from '../../../engine/index.ts'
import { communicationChart } from '../charts/bytes.ts'
import { computeRunFigures } from '../past-runs/stored-run.ts'
import { findLatestResult } from './latest.ts'
import { createMetricsStore } from './store.fixture.ts'

const STEPS = 40

/** Worker 0 stays throughout. The others join and leave at random steps. */
function createEvents(seed: number) {
  const { integer } = randomStream(seed, 'roster')
  const stays = Array.from({ length: 2 + integer(5) }, (_, rank) => {
    const first = rank === 0 || integer(2) ? 1 : 1 + integer(STEPS)
    return { first, last: rank === 0 || integer(2) ? STEPS : first + integer(STEPS - first + 1) }
  })
  return Array.from({ length: STEPS }, (_, i) => i + 1).flatMap((step) =>
    stays.flatMap(({ first, last }, rank) => {
      if (step < first || step > last) return []
      const payloadBytes = 1e6 * (step - first + 1)
      const payloadByKind = {
        ...stepEvent(rank, step).payloadByKind,
        model: payloadBytes,
        momentum: 0,
      }
      const evaluations = step % 10 === 0 ? [evaluationEvent(rank, step, { payloadBytes })] : []
      return [stepEvent(rank, step, { payloadBytes, payloadByKind }), ...evaluations]
    }),
  )
}

test('headline, list of runs, chart and summary agree on the upload when workers come and go', () => {
  for (let seed = 0; seed < 50; seed++) {
    const events = createEvents(seed)
    const metrics = createMetricsStore(events)
    const facts = { run: 'a', simulated: false, config: parseRunConfig({}), backends: [] }
    const { sentBytes, workers } = summarizeRun(facts, 'stopped', events)
    const expected = sentBytes.payload / workers.length
    expect(findLatestResult(metrics)?.sentBytes).toBeCloseTo(expected)
    expect(computeRunFigures(metrics).sentBytes).toBeCloseTo(expected)
    const chartRows = communicationChart.buildRows(metrics, 'step', 'none')
    expect(1e6 * chartRows.at(-1).mean).toBeCloseTo(expected)
  }
})
