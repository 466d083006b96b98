import { expect, it } from 'vitest'
import { readSweepSummary } from '../../sweep/sweep-summary.ts'
import { buildSweepCurves, buildSweepLines, sortItems } from '../results/curves.ts'
import { createRunningSweep } from './sweep.fixture.ts'

it('a curve is the mean over the seeds, with a band from the worst to the best; trials do not count', () => {
  const [dSum, gtDsum, cser] = buildSweepCurves(
    readSweepSummary(JSON.stringify(createRunningSweep)),
  )
  expect(dSum.points).toMatchObject([
    { step: 10, sentBytes: 1e6 / 4, mean: 0.4, low: 0.3, high: 0.5 },
    { step: 20, sentBytes: 2e6 / 4, mean: 0.6, low: 0.5, high: 0.7 },
  ])
  expect(gtDsum.points.at(-1)?.mean).toBeCloseTo(gtDsum.row.accuracy?.mean ?? 0)
  expect(cser.points).toEqual([])
})

it('leaves out steps at which a seed was not evaluated, and draws rows with steps of their own', () => {
  const runs = createRunningSweep.runs.map((run, i) => {
    if (i === 0) return { ...run, curve: run.curve.slice(1) }
    return i === 2 || i === 3
      ? { ...run, curve: run.curve.map((point) => ({ ...point, step: point.step + 5 })) }
      : run
  })
  const { lines } = buildSweepLines(buildSweepCurves({ ...createRunningSweep, runs }))
  expect(lines.map(({ points }) => points.map(({ step, y }) => [step, y]))).toEqual([
    [[20, 60]],
    [
      [15, expect.closeTo(30)],
      [25, expect.closeTo(70)],
    ],
  ])
  expect(lines.map(({ name }) => name)).toEqual(['D-SUM', 'GT-DSUM'])
})

it('sorts numbers by size, and what is missing last in both directions', () => {
  const values = [10, null, 9, 100]
  expect(sortItems(values, (value) => value, false)).toEqual([9, 10, 100, null])
  expect(sortItems(values, (value) => value, true)).toEqual([100, 10, 9, null])
})

it.each([
  ['', /^got an empty file; expected summary.json from the folder of a sweep/],
  [
    '{"schema":"tabswarm/summary/1"}',
    /^schema: got "tabswarm\/summary\/1"; expected .* "tabswarm\/sweep\/1"$/,
  ],
  [JSON.stringify({ ...createRunningSweep, runCount: -1 }), /^runCount: got -1; .*0/],
  [
    JSON.stringify({
      ...createRunningSweep,
      table: [{ ...createRunningSweep.table[0], accuracy: { mean: 60 } }],
    }),
    /^table.0.accuracy.mean: got 60; .*1/,
  ],
])('refuses a wrong file, and says what was expected: %.40s', (text, message) => {
  expect(() => readSweepSummary(text)).toThrow(message)
})
