/*
 * The chart of a cross-device run that shows three percentiles of the accuracy over its clients.
 */

import { findDifferentialPrivacy } from '../../../engine/index.ts'
import { formatPercent } from '../../base/format.ts'
import type { Chart } from './chart.ts'
import { buildSharedValueRows } from './rows.ts'

const percentileLines = [
  { key: 'clientsHigh', name: '90th percentile', faint: true },
  { key: 'clientsMedian', name: 'median', faint: false },
  { key: 'clientsLow', name: '10th percentile', faint: true },
] as const

export const clientAccuracyChart: Chart = {
  name: 'clients',
  appliesTo: 'clients',
  title: 'Accuracy of the clients',
  help: 'The accuracy of the global model on each client’s own images. A tenth of the clients are below the 10th percentile, and half are below the median. Where the lines are far apart, some people are served worse than others.',
  y: {
    label: 'of their own images',
    format: formatPercent,
    formatTick: (value) => `${Math.round(100 * value)} %`,
    fromZero: true,
  },
  redrawsOn: 'evaluations',
  buildRows: (metrics, axis) => {
    // A line's key is also the name of its column in the metrics.
    const rowsByLine = percentileLines.map(({ key }) =>
      buildSharedValueRows(metrics, axis, key, key),
    )
    // The lines have values at the same evaluations, so their rows can be merged by index.
    return rowsByLine[0].map((_, i) => Object.assign({}, ...rowsByLine.map((rows) => rows[i])))
  },
  listLines: () =>
    percentileLines.map((line) => ({
      ...line,
      color: 'var(--accent)',
      width: line.faint ? 1 : 2,
    })),
  summaryKey: 'clientsMedian',
  explainEmpty: ({ config }) =>
    findDifferentialPrivacy(config)
      ? 'Not shown with differential privacy: it would reveal something about the clients'
      : null,
}
