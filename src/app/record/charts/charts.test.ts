import { expect, it } from 'vitest'
import { evaluationEvent } from '../../../cluster/results/events.fixture.ts'
import { scores, type Task } from '../../../engine/index.ts'
import { storeOf } from '../metrics/store.fixture.ts'
import { accuracy } from './accuracy.ts'
import { axisFor, type Chart } from './chart.ts'
import { chartsFor, namedChartsFor } from './index.ts'

it('has no chart of single workers for runs with clients, whose workers only play them', () => {
  const namesOf = (...kind: Parameters<typeof chartsFor>) =>
    chartsFor(...kind).map(({ name }) => name)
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
    axisFor('megabytes', 'step'),
    axisFor('megabytes', 'round'),
    axisFor('seconds', 'round'),
  ]).toEqual(['megabytes', 'steps', 'seconds'])
})

it('lists every chart of this folder', () => {
  const files = import.meta.glob<Record<string, Partial<Chart>>>(['./*.ts', '!./*.test.ts'], {
    eager: true,
  })
  const written = Object.values(files).flatMap((file) =>
    Object.values(file).filter((value) => value?.rows && value.follows),
  )
  const listed = (Object.keys(scores) as Task[]).flatMap((task) => [
    ...namedChartsFor(task),
    ...chartsFor(task, true),
  ])
  expect(written.filter((chart) => !listed.includes(chart as Chart))).toEqual([])
})

it('plots the averaged model, and the mean and the worst of the local models, as three series', () => {
  const events = [0.25, 0.5].map((local, rank) =>
    evaluationEvent(rank, 10, { accuracy: local, averagedAccuracy: 0.75 }),
  )
  expect(accuracy.rows(storeOf(events), 'steps', 'off')).toMatchObject([
    { averaged: 75, mean: 37.5, worst: 25 },
  ])
})
