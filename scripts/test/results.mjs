// @ts-check
// The results of a stage's tests. Its reporter appends a line of JSON for each test that ends, so
// they can be read while it runs.
import { appendFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { readTextOrNull } from '../../setup/files.mjs'

/**
 * @typedef {object} TestResult
 * @property {string} name with its file
 * @property {'passed' | 'failed' | 'skipped'} state
 * @property {number} seconds
 * @property {string} [message] why it failed
 */

const SLOWEST_SHOWN = 20
const LINE_LENGTH = 120
const MAX_FAILURES_SHOWN = 50
const MAX_FAILURE_LENGTH = 400

/** @param {TestResult} result */
export function appendResult(result) {
  appendFileSync(String(process.env.TABSWARM_TEST_REPORT), `${JSON.stringify(result)}\n`)
}

/**
 * @param {string} file
 * @returns {TestResult[]}
 */
export function readResults(file) {
  // The last line is empty, or is just being written.
  const lines = (readTextOrNull(file) ?? '').split('\n').slice(0, -1)
  return lines.map((line) => JSON.parse(line))
}

/**
 * A failure that belongs to no single test.
 * @param {string} name
 * @param {string} message
 * @returns {TestResult}
 */
export const createFailure = (name, message) => ({ name, message, state: 'failed', seconds: 0 })

/** @param {TestResult} result */
export const hasFailed = ({ state }) => state === 'failed'

/**
 * Adds a failure if the runner has crashed or has run no test, unless a failed test explains that.
 * @param {TestResult[]} results
 * @param {{ name: string, exitCode: number | string }} runner
 */
export function addRunnerFailure(results, { name, exitCode }) {
  if (results.some(hasFailed)) return results
  if (exitCode !== 0) return [...results, createFailure(name, `ended with ${exitCode}`)]
  if (!results.some(({ state }) => state === 'passed'))
    return [...results, createFailure(name, 'nothing ran')]
  return results
}

/** @param {TestResult[]} results */
export function formatCounts(results) {
  const counts = { passed: 0, failed: 0, skipped: 0 }
  for (const { state } of results) counts[state]++
  const skipped = counts.skipped > 0 ? `, ${counts.skipped} skipped` : ''
  return `${counts.passed} passed, ${counts.failed} failed${skipped}`
}

/** @param {TestResult[]} results */
export function formatSlowest(results) {
  const slowest = results.toSorted((a, b) => b.seconds - a.seconds).slice(0, SLOWEST_SHOWN)
  return slowest.map(({ name, seconds }) =>
    `${seconds.toFixed(1).padStart(6)} s  ${toOneLine(name)}`.slice(0, LINE_LENGTH),
  )
}

/** @param {TestResult[]} results */
export function formatFailures(results) {
  const failures = results.filter(hasFailed).slice(0, MAX_FAILURES_SHOWN)
  return failures.map(({ name, message }) =>
    `FAILED  ${toOneLine(`${name}: ${message}`)}`.slice(0, MAX_FAILURE_LENGTH),
  )
}

/** @param {string} text */
const toOneLine = (text) => stripVTControlCharacters(text).replace(/\s+/g, ' ')
