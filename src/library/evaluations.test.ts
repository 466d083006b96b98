import { expect, it } from 'vitest'
import { evaluationEvent, stepEvent } from '../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../engine/index.ts'
import { EvaluationReporter } from './evaluations.ts'

it('gives one row for each evaluation in order, although tabs lag and one is lost', () => {
  const reporter = new EvaluationReporter(parseRunConfig({ workers: 3 }), {}, () => {})
  const evaluate = (rank: number, step: number) =>
    reporter.add(evaluationEvent(rank, step, { payloadBytes: 30 * step, framingBytes: 0 }))
  reporter.add(stepEvent(0, 10, { loss: 2, payloadBytes: 0 }))
  evaluate(0, 10)
  reporter.add(stepEvent(0, 11, { loss: 4, payloadBytes: 0 }))
  evaluate(0, 20)
  evaluate(1, 10)
  expect(reporter.rows).toEqual([])
  evaluate(2, 10)
  evaluate(1, 20)
  reporter.add({ type: 'view', rank: 0, step: 20, view: 2, members: 2, message: 'Tab 3 is gone' })
  evaluate(1, 30)
  evaluate(0, 30)
  expect(reporter.rows).toMatchObject([
    { step: 10, workers: 3, trainingLoss: 2, uploadPerWorker: 300 },
    { step: 20, workers: 2, trainingLoss: 4, uploadPerWorker: 500 },
    { step: 30, workers: 2, uploadPerWorker: 700 },
  ])
  expect(reporter.rows.flatMap(Object.values).every(Number.isFinite)).toBe(true)
})
