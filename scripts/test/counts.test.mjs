import { expect, it } from 'vitest'
import { addCounts, countPlaywright, countVitest, formatCounts } from './counts.mjs'

const reportOf = (...tests) => ({
  testResults: [{ assertionResults: tests.map(([status, ...tags]) => ({ status, tags })) }],
})

it('counts as skipped only what cannot run, and not what belongs to the other suite', () => {
  const report = reportOf(['passed'], ['skipped'], ['skipped', 'long'], ['passed', 'long'])
  expect(formatCounts(countVitest(report, true, 'short'))).toBe('1 passed, 0 failed, 1 skipped')
  expect(formatCounts(countVitest(report, true, 'all'))).toBe('2 passed, 0 failed, 2 skipped')
})

it('fails if a runner crashes, fails outside of its tests, or runs none', () => {
  expect(countVitest({}, false, 'all').failed).toBe(1)
  expect(countVitest(reportOf(['passed']), false, 'all').failed).toBe(1)
  expect(countPlaywright({ stats: { skipped: 3 } }, true).failed).toBe(1)
})

it('adds up the reports, and counts a flaky test as failed', () => {
  const counts = [
    countVitest(reportOf(['passed'], ['failed']), false, 'all'),
    countPlaywright({ stats: { expected: 2, flaky: 1 } }, true),
  ]
  expect(formatCounts(addCounts(counts))).toBe('3 passed, 2 failed')
})
