/*
 * Turns the curves of a *race*, in which competing runs train side by side, into a chart
 * and a sentence.
 */

import { findStepsToLoss, smoothLosses } from '../../cluster/index.ts'
import type { LineChart } from '../../library/index.ts'
import { formatCount, formatPercent } from '../base/format.ts'
import { accuracyChart, percentAxis } from '../record/charts/accuracy.ts'
import type { Race } from './findings.ts'
import type { RacePoint } from './race.ts'
import { paperTexts } from './texts.ts'

const texts = paperTexts.race

/** For each run of the race, its evaluations so far. */
export type RaceCurves = readonly (readonly RacePoint[])[]

/** A race to a target loss shows the loss and that target, and any other the accuracy. */
export function describeRaceChart({ runs, targetLoss }: Race, curves: RaceCurves): LineChart {
  const lines = curves.map((curve, runIndex) => ({
    name: runs[runIndex].name,
    width: 2.5,
    points:
      targetLoss === undefined
        ? curve.map(({ step, accuracy }) => ({ x: step, step, y: 100 * accuracy }))
        : smoothLosses(curve).map(({ step, loss }) => ({ x: step, step, y: loss })),
  }))
  if (targetLoss === undefined) {
    const x = { label: texts.steps, end: runs[0].config.steps }
    return { title: accuracyChart.title, x, y: percentAxis, lines }
  }
  const lastStep = Math.max(0, ...lines.map(({ points }) => points.at(-1)?.x ?? 0))
  const targetLine = {
    name: texts.target,
    color: 'var(--dim)',
    width: 1,
    dash: '4 3',
    points: lastStep > 0 ? [0, lastStep].map((x) => ({ x, y: targetLoss })) : [],
  }
  return {
    title: texts.loss,
    x: { label: texts.steps },
    y: { label: '', format: (loss) => loss.toFixed(2) },
    lines: [...lines, targetLine],
  }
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
