import { partnersOf } from '../../../engine/index.ts'
import { formatNumber, formatPlace } from '../../base/format.ts'
import { isAgreement } from '../metrics/latest.ts'
import type { Chart } from './chart.ts'
import { sharedRows } from './rows.ts'

/** How far the models are from each other. */
export const consensus: Chart = {
  name: 'consensus',
  aboutWorkers: true,
  title: 'Consensus distance',
  unit: 'log axis',
  help: 'How far the workers’ models are from their mean. Different data pull them apart; gossip brings them back together. Measured whenever the averaged model is evaluated.',
  format: formatNumber,
  formatTick: (value) => ((value > 0 && value < 1e-3) || value >= 1e4 ? value.toExponential() : formatPlace(value)),
  log: true,
  follows: 'evaluations',
  rows: (metrics, axis) => {
    // 0 where the models differ only by rounding. If they always do, there is nothing to draw.
    const rows = sharedRows(metrics, axis, 'consensusDistance', 'distance').map((row) =>
      isAgreement(row.distance) ? { ...row, distance: 0 } : row,
    )
    return rows.some(({ distance }) => distance > 0) ? rows : rows.map((row) => ({ ...row, distance: undefined }))
  },
  lines: () => [{ key: 'distance', name: 'distance to the mean model', rank: null, color: 'var(--accent)', width: 2 }],
  summary: 'distance',
  whyEmpty: ({ workers, config }, metrics) => {
    if (workers.length === 1) return 'A single worker has no one to differ from'
    if (metrics.evaluationCount === 0) return null
    if (metrics.ranked().every(({ evaluations }) => evaluations.lastWith('consensusDistance') < 0))
      return 'Measured once training has sent enough to afford it, and at the end'
    return partnersOf(config) === 'neighbors'
      ? 'All models are equal after each round, because every worker is a neighbor of every other. With four workers on a ring they differ.'
      : 'All models are equal after each round, because this algorithm averages over all workers.'
  },
}
