import { accuracyChart, rSquaredChart, testBitsChart } from './accuracy.ts'
import { type Chart, listAggregateLines } from './chart.ts'
import { listLeaderboardPoints } from './leaderboard.ts'

/** Derives a chart that plots the test results of `resultChart` against the megabytes sent. */
const createUploadCostChart = (
  resultChart: Chart,
  overrides: Pick<Chart, 'name' | 'title' | 'help' | 'listReferences'>,
): Chart => ({
  ...resultChart,
  ...overrides,
  comparesWorkers: true,
  logX: true,
  // A single worker sends nothing, so there is nothing to plot.
  buildRows: (metrics, axis, smoothing, run) =>
    metrics.workers.size > 1 ? resultChart.buildRows(metrics, axis, smoothing, run) : [],
  listLines: (workers) => (workers.length > 1 ? listAggregateLines(workers) : workers),
  fixedAxis: 'megabytes',
  summaryKey: undefined,
  summaryChartName: resultChart.name,
  explainEmpty: ({ workers, simulation }) =>
    workers.length > 1
      ? null
      : `A single worker sends nothing. ${simulation ? 'Choose more workers and start again' : 'Open another tab and start again'}`,
})

export const accuracyByUploadChart = createUploadCostChart(accuracyChart, {
  name: 'price',
  title: 'Accuracy against MB',
  help: 'What accuracy costs: accuracy against the upload per worker in megabytes, on a logarithmic axis.',
  listReferences: listLeaderboardPoints,
})

export const bitsByUploadChart = createUploadCostChart(testBitsChart, {
  name: 'priceInBits',
  title: 'Bits against MB',
  help: 'What better predictions cost: bits for each character against the upload per worker in megabytes.',
})

export const rSquaredByUploadChart = createUploadCostChart(rSquaredChart, {
  name: 'price',
  title: 'R² against MB',
  help: 'What better predictions cost: R² against the upload per worker in megabytes.',
})
