// @ts-check
// Counts the tests in the JSON reports of Vitest and Playwright, for the last line of `npm test`.

/** @typedef {{ passed: number, failed: number, skipped: number }} Counts */

/**
 * Vitest calls the tests that a filter leaves out skipped. Here, that word is kept for those that
 * cannot run on this machine.
 * @param {{ testResults?: { assertionResults: { status: string, tags: string[] }[] }[] }} report
 * @param {boolean} hasPassed
 * @param {'short' | 'long' | 'all'} length of the tests that were wanted
 */
export function countVitest({ testResults = [] }, hasPassed, length) {
  const tests = testResults
    .flatMap((file) => file.assertionResults)
    .filter(({ tags }) => length !== (tags.includes('long') ? 'short' : 'long'))
  const count = (/** @type {string} */ state) =>
    tests.filter(({ status }) => status === state).length
  const counts = { passed: count('passed'), failed: count('failed'), skipped: count('skipped') }
  return includeRunnerFailure(counts, hasPassed)
}

/**
 * A test that passes only the second time has failed.
 * @param {{ stats?: Partial<Record<'expected' | 'unexpected' | 'flaky' | 'skipped', number>> }} report
 * @param {boolean} hasPassed
 */
export function countPlaywright({ stats = {} }, hasPassed) {
  const { expected = 0, unexpected = 0, flaky = 0, skipped = 0 } = stats
  return includeRunnerFailure({ passed: expected, failed: unexpected + flaky, skipped }, hasPassed)
}

/**
 * A program that fails outside of its tests, or that runs none, counts as one failure.
 * @param {Counts} counts
 * @param {boolean} hasPassed
 * @returns {Counts}
 */
const includeRunnerFailure = (counts, hasPassed) =>
  hasPassed && counts.passed > 0 ? counts : { ...counts, failed: Math.max(1, counts.failed) }

/** @param {Counts[]} counts */
export const addCounts = (counts) =>
  counts.reduce((a, b) => ({
    passed: a.passed + b.passed,
    failed: a.failed + b.failed,
    skipped: a.skipped + b.skipped,
  }))

/** @param {Counts} counts */
export const formatCounts = ({ passed, failed, skipped }) =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`
