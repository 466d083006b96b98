/*
 * Turns the curves of a *race*, in which competing runs train side by side, into the rows of a
 * chart and a sentence.
 */

import { findStepsToLoss, smoothLosses } from '../../cluster/index.ts'
import { formatCount, formatPercent } from '../base/format.ts'
import type { ChartRow } from '../record/charts/rows.ts'
import type { Race } from './findings.ts'
import type { RacePoint } from './race.ts'

/** For each run of the race, its evaluations so far. */
export type RaceCurves = readonly (readonly RacePoint[])[]

export const TARGET_KEY = 'target'

/** Returns the rows of the chart, in which each run's values have its index as their key. */
export function listRaceRows({ targetLoss }: Race, curves: RaceCurves): ChartRow[] {
  const rows = curves.flatMap((curve, runIndex): ChartRow[] =>
    targetLoss === undefined
      ? curve.map(({ step, accuracy }) => ({ x: step, step, [runIndex]: 100 * accuracy }))
      : smoothLosses(curve).map(({ step, loss }) => ({ x: step, step, [runIndex]: loss })),
  )
  rows.sort((a, b) => a.x - b.x)
  const lastRow = rows.at(-1)
  if (targetLoss === undefined || !lastRow) return rows
  const createTargetRow = (step: number) => ({ x: step, step, [TARGET_KEY]: targetLoss })
  return [createTargetRow(0), ...rows, createTargetRow(lastRow.x)]
}

export function describeRace({ runs, targetLoss }: Race, curves: RaceCurves): string {
  if (targetLoss === undefined) {
    const results = runs.map(
      ({ name }, runIndex) => `${name} ${formatPercent(curves[runIndex].at(-1)?.accuracy ?? 0)}`,
    )
    return `Test accuracy: ${results.join(', ')}.`
  }
  const [singleWorkerSteps, ...otherSteps] = curves.map((curve) =>
    findStepsToLoss(curve, targetLoss),
  )
  const results = [singleWorkerSteps, ...otherSteps].map((steps, runIndex) => {
    const { name } = runs[runIndex]
    if (steps === null) return `${name} did not get there`
    const speedup =
      runIndex > 0 && singleWorkerSteps
        ? ` (a speedup of ${(singleWorkerSteps / steps).toFixed(1)})`
        : ''
    return `${name} ${formatCount(steps)}${speedup}`
  })
  return `Steps to a loss of ${targetLoss}: ${results.join('; ')}.`
}
