import { expect, it } from 'vitest'
import { evaluationEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { accuracyChart, testBitsChart } from '../charts/accuracy.ts'
import { consensusChart } from '../charts/consensus.ts'
import { trainingLossChart } from '../charts/loss.ts'
import { type ChartRow, rawKey, type XAxis, xAxes } from '../charts/rows.ts'
import { MetricsStore } from '../metrics/metrics-store.ts'
import { createMetricsStore } from '../metrics/store.fixture.ts'
import { curveOf, type EarlierRun, withChosen, withPrevious } from './earlier-runs.ts'
import { finishedRun } from './finished-run.fixture.ts'

const evaluated = () =>
  createMetricsStore([
    evaluationEvent(0, 10, { consensusDistance: 0.1, payloadBytes: 0, seconds: 1 }),
  ])

const ids = (earlier: readonly EarlierRun[]) => earlier.map(({ id }) => id).join('')

it('keeps the last six runs, each with a look of its own that it never changes', () => {
  let earlier: readonly EarlierRun[] = []
  const letters = new Map<string, string>()
  for (const id of 'abcdefgh') {
    earlier = withPrevious(earlier, finishedRun(id), evaluated())
    for (const run of earlier) expect(letters.get(run.id) ?? run.look.letter).toBe(run.look.letter)
    for (const run of earlier) letters.set(run.id, run.look.letter)
    for (const part of ['letter', 'color', 'dash'] as const)
      expect(new Set(earlier.map(({ look }) => look[part])).size).toBe(earlier.length)
  }
  expect(ids(earlier)).toBe('hgfedc')
  expect(ids(withPrevious(earlier, finishedRun('e'), evaluated()))).toBe('hgfedc')
})

it('lets nothing go that was chosen, and refuses to choose a seventh', () => {
  let earlier: readonly EarlierRun[] = []
  for (const id of 'abcde') earlier = withChosen(earlier, finishedRun(id), evaluated())
  earlier = withPrevious(earlier, finishedRun('f'), evaluated())
  expect(() => withChosen(earlier, finishedRun('g'), evaluated())).toThrow(
    'You can compare up to six runs',
  )
  earlier = withPrevious(earlier, finishedRun('g'), evaluated())
  expect(ids(earlier)).toBe('gedcba')
  earlier = withChosen(earlier.slice(1), finishedRun('h'), evaluated())
  expect(withPrevious(earlier, finishedRun('i'), evaluated())).toBe(earlier)
})

it('has a run once, even if a double click chooses it twice', () => {
  const once = withChosen([], finishedRun('a'), evaluated())
  expect(ids(withChosen(once, finishedRun('a'), evaluated()))).toBe('a')
})

it('keeps the line of each chart that stands for the whole run, over every axis', () => {
  const [run] = withPrevious([], finishedRun('a'), evaluated())
  const accuracyOver = (axis: XAxis) => curveOf(run, accuracyChart, axis, 'off')
  expect(xAxes.map(accuracyOver)).toEqual([
    [{ x: 10, y: 60 }],
    [{ x: 1, y: 60 }],
    [{ x: 0, y: 60 }],
    [{ x: 1, y: 60 }],
  ])
  expect(curveOf(run, consensusChart, 'steps', 'off')).toEqual([{ x: 10, y: 0.1 }])
  expect(curveOf(run, trainingLossChart, 'steps', 'off')).toEqual([])
  const [text] = withPrevious(
    [],
    finishedRun('b', parseRunConfig({ dataset: 'speeches' })),
    evaluated(),
  )
  expect(curveOf(text, testBitsChart, 'steps', 'off')).toHaveLength(1)
  expect(curveOf(text, consensusChart, 'steps', 'off')).toEqual([{ x: 10, y: 0.1 }])
})

it('keeps what was measured beside the smoothed line, which is that of the run on screen', () => {
  const metrics = createMetricsStore(
    Array.from({ length: 500 }, (_, i) => [
      stepEvent(0, i + 1, { loss: i % 2, seconds: i * i }),
      evaluationEvent(0, i + 1, { averagedAccuracy: (i % 3) / 4, seconds: i * i }),
    ]).flat(),
  )
  const [run] = withPrevious([], finishedRun('a'), metrics)
  const drawn = (rows: ChartRow[], key: string) =>
    rows.map((row) => ({ x: row.x, y: row[key], raw: row[rawKey(key)] }))
  expect(curveOf(run, trainingLossChart, 'seconds', 'strong')).toEqual(
    drawn(trainingLossChart.buildRows(metrics, 'seconds', 'strong'), 'mean'),
  )
  expect(curveOf(run, accuracyChart, 'seconds', 'moderate')).toEqual(
    drawn(accuracyChart.buildRows(metrics, 'seconds', 'moderate'), 'averaged'),
  )
})

it('leaves out a run that was never evaluated', () => {
  expect(withPrevious([], finishedRun('a'), new MetricsStore())).toEqual([])
})
