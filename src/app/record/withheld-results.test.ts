/* What a tab shows when a protection keeps the results of other workers in their tabs. */

import { expect, it } from 'vitest'
import { evaluationEvent, stepEvent } from '../../cluster/results/events.fixture.ts'
import { type MetricEvent, parseRunConfig, toSharedEvent } from '../../engine/index.ts'
import { describeAveragedResult } from './averaged-result.ts'
import { accuracyChart } from './charts/accuracy.ts'
import { trainingLossChart } from './charts/loss.ts'
import { findLatestResult } from './metrics/latest.ts'
import { MetricsStore } from './metrics/metrics-store.ts'

const ownImages = parseRunConfig({
  dataset: 'own',
  classNames: ['a', 'b'],
  algorithm: { id: 'fedavg' },
})

/** Returns the run as worker 1 of three sees it. */
function watch(
  id: 'none' | 'secure-aggregation' | 'dp',
  createEvents: (rank: number) => MetricEvent[],
) {
  const config = parseRunConfig({ ...ownImages, privacy: { id } })
  const metrics = new MetricsStore()
  for (const event of [0, 1, 2].flatMap(createEvents)) {
    const seenEvent = event.rank === 1 ? event : toSharedEvent(config, event)
    if (seenEvent) metrics.add(seenEvent)
  }
  const result = findLatestResult(metrics, config) ?? expect.fail('there is no result')
  return { metrics, result, sentence: describeAveragedResult(config, result) }
}

it('with secure aggregation, no figure of one worker passes as that of all', () => {
  const { metrics, result, sentence } = watch('secure-aggregation', (rank) => [
    stepEvent(rank, 1),
    stepEvent(rank, 2),
    evaluationEvent(rank, 2, { examples: 10, averagedExamples: 30, meanTrainingLoss: 2.5 }),
  ])
  expect(trainingLossChart.buildRows(metrics, 'steps', 'off')).toEqual([
    { x: 1, step: 1, w1: 3 },
    { x: 2, step: 2, w1: 3, mean: 2.5 },
  ])
  expect(accuracyChart.buildRows(metrics, 'steps', 'off')).toMatchObject([
    { w1: 40, averaged: 60, mean: undefined, worst: undefined },
  ])
  expect(result.accuracy).toEqual({ mean: Number.NaN, worst: Number.NaN, averaged: 0.6 })
  expect(sentence).toBe('The averaged model has an accuracy of 60.0 % on 30 test images.')
})

it('with differential privacy, the accuracy says whose test examples it is about', () => {
  const { sentence } = watch('dp', (rank) => [
    evaluationEvent(rank, 2, { examples: 10, averagedExamples: 10, averagedTestedBy: rank }),
  ])
  expect(sentence).toBe(
    'The averaged model has an accuracy of 60.0 % on 10 test images of worker 1 only.',
  )
})

it('a room reports its local models only by their personalized accuracy, unless that is masked', () => {
  const createEvents = (rank: number) => [
    evaluationEvent(rank, 2, { accuracy: Number.NaN, personalizedAccuracy: 0.5 + rank / 4 }),
  ]
  const { result } = watch('none', createEvents)
  expect(result.accuracy.mean).toBeNaN()
  expect(result.personalizedAccuracy).toEqual({ mean: 0.75, worst: 0.5 })
  expect(watch('secure-aggregation', createEvents).result.personalizedAccuracy).toBeNull()
})
