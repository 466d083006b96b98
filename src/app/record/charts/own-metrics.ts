/* The chart of the numbers that a program's `onEvaluation` has returned. */

import { formatAxisValue, formatNumber } from '../../base/format.ts'
import { getWorkerColor } from '../../base/theme.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Chart } from './chart.ts'
import { locateStep } from './rows.ts'

/** Returns the own metrics by ascending step. All workers have the same. */
function listOwnMetrics(metrics: MetricsStore): [number, Record<string, number>][] {
  const evaluations = metrics.evaluationEvents()
  const byStep = new Map(
    evaluations.flatMap(({ step, own }) => (own ? [[step, own] as const] : [])),
  )
  return [...byStep].sort(([a], [b]) => a - b)
}

export const hasOwnMetrics = (metrics: MetricsStore): boolean =>
  metrics.listWorkers().some(({ classAccuracies }) => classAccuracies.some(({ own }) => own))

const toKey = (name: string) => `own ${name}`

export const ownMetricsChart: Chart = {
  name: 'own',
  title: 'Own metrics',
  help: 'The numbers that the program’s onEvaluation has returned.',
  y: { label: '', format: formatNumber, formatTick: formatAxisValue },
  redrawsOn: 'evaluations',
  buildRows: (metrics, axis) =>
    listOwnMetrics(metrics).map(([step, own]) => ({
      ...Object.fromEntries(Object.entries(own).map(([name, value]) => [toKey(name), value])),
      x: locateStep(metrics, axis, step),
      step,
    })),
  listLines(_, metrics) {
    const names = new Set(metrics && listOwnMetrics(metrics).flatMap(([, own]) => Object.keys(own)))
    return [...names].map((name, i) => ({
      key: toKey(name),
      name,
      color: getWorkerColor(i),
      sparse: true,
    }))
  },
}
