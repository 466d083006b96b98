import { expect, it } from 'vitest'
import { evaluationEvent, stepEvent } from '../../../cluster/results/events.fixture.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { accuracyChart, testBitsChart } from '../charts/accuracy.ts'
import { consensusChart } from '../charts/consensus.ts'
import { trainingLossChart } from '../charts/loss.ts'
import { type ChartRow, rawKey, type XAxis, xAxes } from '../charts/rows.ts'
import { MetricsStore } from '../metrics/metrics-store.ts'
import { createMetricsStore } from '../metrics/store.fixture.ts'
import { addPinnedRun, addPreviousRun, type EarlierRun, getSummaryCurve } from './earlier-runs.ts'
import { createFinishedRun } from './finished-run.fixture.ts'

const evaluated = () =>
  createMetricsStore([
    evaluationEvent(0, 10, { consensusDistance: 0.1, payloadBytes: 0, seconds: 1 }),
  ])

const ids = (earlier: readonly EarlierRun[]) => earlier.map(({ id }) => id).join('')

it('keeps the last six runs, each with a line style of its own that never changes', () => {
  let earlier: readonly EarlierRun[] = []
  const letters = new Map<string, string>()
  for (const id of 'abcdefgh') {
    earlier = addPreviousRun(earlier, createFinishedRun(id), evaluated())
    for (const run of earlier)
      expect(letters.get(run.id) ?? run.lineStyle.letter).toBe(run.lineStyle.letter)
    for (const run of earlier) letters.set(run.id, run.lineStyle.letter)
    for (const part of ['letter', 'color', 'dash'] as const)
      expect(new Set(earlier.map(({ lineStyle }) => lineStyle[part])).size).toBe(earlier.length)
  }
  expect(ids(earlier)).toBe('hgfedc')
  expect(ids(addPreviousRun(earlier, createFinishedRun('e'), evaluated()))).toBe('hgfedc')
})

it('never evicts a pinned run, and refuses to pin a seventh', () => {
  let earlier: readonly EarlierRun[] = []
  for (const id of 'abcde') earlier = addPinnedRun(earlier, createFinishedRun(id), evaluated())
  earlier = addPreviousRun(earlier, createFinishedRun('f'), evaluated())
  expect(() => addPinnedRun(earlier, createFinishedRun('g'), evaluated())).toThrow(
    'You can compare up to six runs',
  )
  earlier = addPreviousRun(earlier, createFinishedRun('g'), evaluated())
  expect(ids(earlier)).toBe('gedcba')
  earlier = addPinnedRun(earlier.slice(1), createFinishedRun('h'), evaluated())
  expect(addPreviousRun(earlier, createFinishedRun('i'), evaluated())).toBe(earlier)
})

it('adds a run only once, even if a double click pins it twice', () => {
  const once = addPinnedRun([], createFinishedRun('a'), evaluated())
  expect(ids(addPinnedRun(once, createFinishedRun('a'), evaluated()))).toBe('a')
})

it('keeps the summary line of each chart for every x axis', () => {
  const [run] = addPreviousRun([], createFinishedRun('a'), evaluated())
  const accuracyOver = (axis: XAxis) => getSummaryCurve(run, accuracyChart, axis, 'off')
  expect(xAxes.map(accuracyOver)).toEqual([
    [{ x: 10, y: 60 }],
    [{ x: 1, y: 60 }],
    [{ x: 0, y: 60 }],
    [{ x: 1, y: 60 }],
  ])
  expect(getSummaryCurve(run, consensusChart, 'steps', 'off')).toEqual([{ x: 10, y: 0.1 }])
  expect(getSummaryCurve(run, trainingLossChart, 'steps', 'off')).toEqual([])
  const [text] = addPreviousRun(
    [],
    createFinishedRun('b', parseRunConfig({ dataset: 'speeches' })),
    evaluated(),
  )
  expect(getSummaryCurve(text, testBitsChart, 'steps', 'off')).toHaveLength(1)
  expect(getSummaryCurve(text, consensusChart, 'steps', 'off')).toEqual([{ x: 10, y: 0.1 }])
})

it('keeps the raw values beside the smoothed line, which equals that of the run on screen', () => {
  const metrics = createMetricsStore(
    Array.from({ length: 500 }, (_, i) => [
      stepEvent(0, i + 1, { loss: i % 2, seconds: i * i }),
      evaluationEvent(0, i + 1, { averagedAccuracy: (i % 3) / 4, seconds: i * i }),
    ]).flat(),
  )
  const [run] = addPreviousRun([], createFinishedRun('a'), metrics)
  const drawn = (rows: ChartRow[], key: string) =>
    rows.map((row) => ({ x: row.x, y: row[key], raw: row[rawKey(key)] }))
  expect(getSummaryCurve(run, trainingLossChart, 'seconds', 'strong')).toEqual(
    drawn(trainingLossChart.buildRows(metrics, 'seconds', 'strong'), 'mean'),
  )
  expect(getSummaryCurve(run, accuracyChart, 'seconds', 'moderate')).toEqual(
    drawn(accuracyChart.buildRows(metrics, 'seconds', 'moderate'), 'averaged'),
  )
})

it('leaves out a run that was never evaluated', () => {
  expect(addPreviousRun([], createFinishedRun('a'), new MetricsStore())).toEqual([])
})
