import { expect, it } from 'vitest'
import { evaluationEvent } from '../../../cluster/results/events.fixture.ts'
import { scores, type Task } from '../../../engine/index.ts'
import { createMetricsStore } from '../metrics/store.fixture.ts'
import { accuracyChart } from './accuracy.ts'
import { type Chart, resolveXAxis } from './chart.ts'
import { listCharts, listEmbeddableCharts } from './index.ts'
import { ownMetricsChart } from './own-metrics.ts'

it('omits the charts of single workers from cross-device runs', () => {
  const namesOf = (...kind: Parameters<typeof listCharts>) =>
    listCharts(...kind).map(({ name }) => name)
  expect(namesOf('classification')).toEqual([
    'accuracy',
    'price',
    'loss',
    'consensus',
    'angles',
    'bytes',
  ])
  expect(namesOf('classification', true)).toEqual(['accuracy', 'clients', 'loss'])
  expect(namesOf('language-modeling', true)).toEqual(['testBits', 'clients', 'trainingBits'])
  expect([
    resolveXAxis('megabytes', 'step'),
    resolveXAxis('megabytes', 'round'),
    resolveXAxis('seconds', 'round'),
  ]).toEqual(['megabytes', 'steps', 'seconds'])
})

it('lists every chart of this folder', () => {
  const files = import.meta.glob<Record<string, Partial<Chart>>>(['./*.ts', '!./*.test.ts'], {
    eager: true,
  })
  const written = Object.values(files).flatMap((file) =>
    Object.values(file).filter((value) => value?.buildRows && value.redrawsOn),
  )
  const listed = (Object.keys(scores) as Task[]).flatMap((task) => [
    ...listEmbeddableCharts(task),
    ...listCharts(task, true),
    // It is shown only for runs that have such metrics.
    ownMetricsChart,
  ])
  expect(written.filter((chart) => !listed.includes(chart as Chart))).toEqual([])
})

it('plots the averaged model, and the mean and the worst of the local models, as three series', () => {
  const events = [0.25, 0.5].map((local, rank) =>
    evaluationEvent(rank, 10, { accuracy: local, averagedAccuracy: 0.75 }),
  )
  expect(accuracyChart.buildRows(createMetricsStore(events), 'steps', 'off')).toMatchObject([
    { averaged: 75, mean: 37.5, worst: 25 },
  ])
})
