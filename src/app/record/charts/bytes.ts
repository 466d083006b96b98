import { formatNumber } from '../../base/format.ts'
import type { Chart } from './chart.ts'
import { stepRows } from './rows.ts'

/** What each worker has sent. */
export const bytes: Chart = {
  name: 'bytes',
  aboutWorkers: true,
  title: 'Bytes sent',
  unit: 'MB per worker',
  help: 'What each worker has sent for training so far. Membership, metrics and evaluations are counted separately, in the results.',
  format: (megabytes) => `${megabytes < 10 ? megabytes.toFixed(2) : megabytes.toFixed(1)} MB`,
  formatTick: formatNumber,
  fromZero: true,
  follows: 'steps',
  rows: (metrics, axis) =>
    stepRows(metrics, axis, 'off', { columns: ['payloadBytes', 'framingBytes'], factor: 1e-6 }),
  lines: (workers) => workers,
  summary: 'mean',
}
