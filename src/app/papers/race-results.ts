/* What the curves of a race say, as the rows of a chart and in a sentence. */

import { findStepsToLoss, smoothLosses } from '../../cluster/index.ts'
import { formatCount, formatPercent } from '../base/format.ts'
import type { ChartRow } from '../record/charts/rows.ts'
import type { Race } from './findings.ts'
import type { RacePoint } from './race.ts'

/** For each run of the race, its evaluations so far. */
export type RaceCurves = readonly (readonly RacePoint[])[]

export const TARGET_KEY = 'target'

/** Each run has its index as its key. */
export function listRaceRows({ targetLoss }: Race, curves: RaceCurves): ChartRow[] {
  const rows = curves.flatMap((curve, run): ChartRow[] =>
    targetLoss === undefined
      ? curve.map(({ step, accuracy }) => ({ x: step, step, [run]: 100 * accuracy }))
      : smoothLosses(curve).map(({ step, loss }) => ({ x: step, step, [run]: loss })),
  )
  rows.sort((a, b) => a.x - b.x)
  const last = rows.at(-1)
  if (targetLoss === undefined || !last) return rows
  const targetAt = (step: number) => ({ x: step, step, [TARGET_KEY]: targetLoss })
  return [targetAt(0), ...rows, targetAt(last.x)]
}

export function describeRace({ runs, targetLoss }: Race, curves: RaceCurves): string {
  if (targetLoss === undefined) {
    const results = runs.map(
      ({ name }, run) => `${name} ${formatPercent(curves[run].at(-1)?.accuracy ?? 0)}`,
    )
    return `Test accuracy: ${results.join(', ')}.`
  }
  const [ofOneWorker, ...ofOthers] = curves.map((curve) => findStepsToLoss(curve, targetLoss))
  const results = [ofOneWorker, ...ofOthers].map((steps, run) => {
    const { name } = runs[run]
    if (steps === null) return `${name} did not get there`
    const speedup =
      run > 0 && ofOneWorker ? ` (a speedup of ${(ofOneWorker / steps).toFixed(1)})` : ''
    return `${name} ${formatCount(steps)}${speedup}`
  })
  return `Steps to a loss of ${targetLoss}: ${results.join('; ')}.`
}
