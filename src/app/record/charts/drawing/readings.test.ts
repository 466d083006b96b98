import { expect, it } from 'vitest'
import { describeReadings, listCursorPositions, listReadings } from './readings.ts'

const toPoints = (values) => Object.entries(values).map(([x, y]) => ({ x: Number(x), y }))
const chart = {
  y: { format: (value) => `${value} %` },
  lines: [
    { name: 'mean', points: toPoints({ 2: 20, 4: Number.NaN, 6: 60 }) },
    { name: 'worker', rank: 0, points: toPoints({ 2: 21, 4: 41 }) },
    { name: 'earlier', letter: 'A', points: toPoints({ 3: 33, 9: 99 }) },
  ],
}

it('snaps to the run on screen, and to earlier runs only beyond its end', () => {
  expect(listCursorPositions(chart)).toEqual([2, 4, 6, 9])
})

it('reads exact values of the run on screen, and the last ones of earlier runs', () => {
  const read = (x) => describeReadings(chart, listReadings(chart, x))
  expect([2, 4, 9].map(read)).toEqual([
    'mean 20 %, worker 21 %',
    'worker 41 %, earlier 33 %',
    'earlier 99 %',
  ])
})
