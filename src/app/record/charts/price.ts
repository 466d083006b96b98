import { accuracy, rSquared, testBits } from './accuracy.ts'
import { type Chart, overall } from './chart.ts'
import { leaderboardFor } from './leaderboard.ts'

/** What accuracy costs: a chart of test results over the megabytes that were sent for them. */
const priceOf = (
  results: Chart,
  texts: Pick<Chart, 'name' | 'title' | 'help' | 'referencesFor'>,
): Chart => ({
  ...results,
  ...texts,
  aboutWorkers: true,
  logX: true,
  // A single worker sends nothing, so its accuracy has no price.
  rows: (metrics, axis, smoothing) =>
    metrics.workers.size > 1 ? results.rows(metrics, axis, smoothing) : [],
  lines: (workers) => (workers.length > 1 ? overall(workers) : workers),
  axis: 'megabytes',
  summary: undefined,
  summaryOf: results.name,
  whyEmpty: ({ workers, simulation }) =>
    workers.length > 1
      ? null
      : `A single worker sends nothing. ${simulation ? 'Choose more workers and start again' : 'Open another tab and start again'}`,
})

export const price = priceOf(accuracy, {
  name: 'price',
  title: 'Accuracy against MB',
  help: 'What accuracy costs: accuracy against the megabytes that each worker has sent, on a logarithmic axis.',
  referencesFor: leaderboardFor,
})

export const priceInBits = priceOf(testBits, {
  name: 'priceInBits',
  title: 'Bits against MB',
  help: 'What better predictions cost: bits for each character against the megabytes that each worker has sent.',
})

export const priceInRSquared = priceOf(rSquared, {
  name: 'price',
  title: 'R² against MB',
  help: 'What better predictions cost: R² against the megabytes that each worker has sent.',
})
