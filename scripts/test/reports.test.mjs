import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeEach, expect, it, vi } from 'vitest'
import PlaywrightReport from './playwright-report.mjs'
import {
  addRunnerFailure,
  formatCounts,
  formatFailures,
  formatSlowest,
  readResults,
} from './results.mjs'
import VitestReport from './vitest-report.mjs'

beforeEach(() => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-results-'))
  vi.stubEnv('TABSWARM_TEST_REPORT', path.join(folder, 'results.jsonl'))
  vi.stubEnv('TABSWARM_TEST_LENGTH', 'short')
  return () => {
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  }
})

const readReported = () => readResults(process.env.TABSWARM_TEST_REPORT)

const vitestTest = (fullName, state, { errors, tags = [] } = {}) => ({
  id: fullName,
  fullName,
  tags,
  module: { relativeModuleId: 'sums.test.ts' },
  result: () => ({ state, errors }),
  diagnostic: () => ({ duration: 5 }),
})

it('a file or hook that fails, a test that never ends, and an error outside of tests are failures', () => {
  const module = (relativeModuleId, messages, tests, suites = []) => ({
    relativeModuleId,
    errors: () => messages.map((message) => ({ message })),
    children: { allTests: () => tests, allSuites: () => suites },
  })
  const broken = module('broken.test.ts', ['does not load'], [])
  const hook = { errors: () => [{ message: 'hook failed' }] }
  const tests = [
    vitestTest('adds', 'passed'),
    vitestTest('waits', 'pending'),
    vitestTest('lacks its data', 'skipped'),
    vitestTest('is in the other suite', 'skipped', { tags: ['long'] }),
    vitestTest('divides', 'failed', { errors: [{ message: 'is 2' }] }),
  ]
  const report = new VitestReport()
  report.onTestCaseResult(tests[0])
  report.onTestRunEnd(
    [broken, module('sums.test.ts', [], tests, [hook])],
    [
      {
        message: 'nobody caught this',
        stack: 'Error: nobody\n at node_modules/src/a.js:1\n at f (/lab/src/engine/x.ts:3:9)',
      },
    ],
  )
  expect(formatCounts(readReported())).toBe('1 passed, 5 failed, 1 skipped')
  expect(formatFailures(readReported())).toEqual([
    'FAILED  outside of tests: nobody caught this (src/engine/x.ts:3:9)',
    'FAILED  broken.test.ts: does not load',
    'FAILED  sums.test.ts: hook failed',
    'FAILED  sums.test.ts: waits: did not end',
    'FAILED  sums.test.ts: divides: is 2',
  ])
})

it('a test that passes only the second time is a failure, and the slowest attempt is listed first', () => {
  const test = { titlePath: () => ['', 'chromium', 'door.spec.ts', 'closes'] }
  const report = new PlaywrightReport()
  report.onError({ message: 'no browser' })
  report.onTestEnd(test, { status: 'timedOut', duration: 9_000, error: { message: 'too late' } })
  report.onTestEnd(test, { status: 'passed', duration: 1_000 })
  expect(formatFailures(readReported())).toEqual([
    'FAILED  outside of tests: no browser',
    'FAILED  e2e/door.spec.ts: closes: too late',
  ])
  expect(formatSlowest(readReported())[0]).toBe('   9.0 s  e2e/door.spec.ts: closes')
})

it('a runner that crashes or runs nothing has failed', () => {
  const failuresAfter = (state, exitCode) =>
    formatFailures(addRunnerFailure([{ state }], { name: 'Node', exitCode }))
  expect(failuresAfter('passed', 0)).toEqual([])
  expect(failuresAfter('passed', 'SIGKILL')).toEqual(['FAILED  Node: ended with SIGKILL'])
  expect(failuresAfter('skipped', 0)).toEqual(['FAILED  Node: nothing ran'])
})
