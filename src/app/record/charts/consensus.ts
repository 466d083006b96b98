import { findPartnerKind } from '../../../engine/index.ts'
import { formatNumber, formatPlace } from '../../base/format.ts'
import { averagesWithAll } from '../cluster-view.ts'
import { isAgreement, latestResult } from '../metrics/latest.ts'
import type { Chart } from './chart.ts'
import { type ChartRow, sharedRows, sketchRows } from './rows.ts'

/** How far the models are from each other. */
export const consensus: Chart = {
  name: 'consensus',
  aboutWorkers: true,
  title: 'Consensus distance',
  unit: 'log axis',
  help: 'How far the workers’ models are from their mean. Different data pull them apart; gossip brings them back together. It is exact at evaluations, which usually follow a round, and estimated from sketches before rounds.',
  format: formatNumber,
  formatTick: (value) =>
    (value > 0 && value < 1e-3) || value >= 1e4 ? value.toExponential() : formatPlace(value),
  log: true,
  follows: 'sketches',
  rows: (metrics, axis) => {
    // 0 where the models differ only by rounding. If they always do, there is nothing to draw.
    const byStep = new Map<number, ChartRow>()
    for (const { x, step, sketchedDistance = 0 } of sketchRows(metrics, axis))
      if (!isAgreement(sketchedDistance)) byStep.set(step, { x, step, sketchedDistance })
    const evaluated = sharedRows(metrics, axis, 'consensusDistance', 'distance').filter(
      ({ step }) => step > 0,
    )
    const differ = byStep.size > 0 || evaluated.some(({ distance }) => !isAgreement(distance))
    for (const { x, step, distance } of evaluated)
      byStep.set(step, {
        ...byStep.get(step),
        x,
        step,
        distance: differ ? (isAgreement(distance) ? 0 : distance) : undefined,
      })
    return [...byStep.values()].sort((a, b) => a.step - b.step)
  },
  lines: () => [
    {
      key: 'sketchedDistance',
      name: 'before a round',
      rank: null,
      color: 'var(--dim)',
      width: 1.25,
      sparse: true,
    },
    {
      key: 'distance',
      name: 'at evaluations',
      rank: null,
      color: 'var(--accent)',
      width: 2.5,
      sparse: true,
    },
  ],
  summary: 'distance',
  whyEmpty: ({ workers, config }, metrics) => {
    if (workers.length === 1) return 'A single worker has no one to differ from'
    if (!latestResult(metrics)?.step) return null
    if (metrics.ranked().every(({ evaluations }) => evaluations.lastWith('consensusDistance') < 0))
      return 'Measured once training has sent enough to afford it, and at the end'
    if (!averagesWithAll(config)) return 'The models are equal so far.'
    return findPartnerKind(config) === 'neighbors'
      ? 'All models are equal after each round, because every worker is a neighbor of every other. With four workers on a ring they differ.'
      : 'All models are equal after each round, because this algorithm averages over all workers.'
  },
}
