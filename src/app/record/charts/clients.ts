import { differentialPrivacyOf } from '../../../engine/index.ts'
import { formatPercent } from '../../base/format.ts'
import type { Chart } from './chart.ts'
import { sharedRows } from './rows.ts'

const lines = [
  { key: 'clientsHigh', name: '90th percentile', faint: true },
  { key: 'clientsMedian', name: 'median', faint: false },
  { key: 'clientsLow', name: '10th percentile', faint: true },
] as const

/** How well the global model serves the clients, which have different images. */
export const clients: Chart = {
  name: 'clients',
  of: 'clients',
  title: 'Accuracy of the clients',
  unit: 'of their own images',
  help: 'The accuracy of the global model on each client’s own images. A tenth of the clients are below the 10th percentile, and half are below the median. Where the lines are far apart, some people are served worse than others.',
  format: formatPercent,
  formatTick: (value) => `${Math.round(100 * value)} %`,
  fromZero: true,
  follows: 'evaluations',
  rows: (metrics, axis) => {
    const [all, ...others] = lines.map(({ key }) => sharedRows(metrics, axis, key, key))
    return all.map((row, i) => Object.assign({}, row, ...others.map((rows) => rows[i])))
  },
  lines: () =>
    lines.map((line) => ({
      ...line,
      rank: null,
      color: 'var(--accent)',
      width: line.faint ? 1 : 2,
    })),
  summary: 'clientsMedian',
  whyEmpty: ({ config }) =>
    differentialPrivacyOf(config)
      ? 'Not shown with differential privacy: it would reveal something about the clients'
      : null,
}
