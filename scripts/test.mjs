// @ts-check
// `npm test`: sets everything up, and runs the stages of a suite (test/suites.mjs). A stage's own
// output goes to a log, which is printed only if it fails. The last line is `N passed, N failed`,
// followed by `, N skipped` if there are any.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { inProject, remove } from '../setup/files.mjs'
import { canWrite, projectFolder, runScript, SetupError, seconds, setUp } from '../setup/index.mjs'
import { allToolsets } from '../setup/packages.mjs'
import {
  addRunnerFailure,
  createFailure,
  formatCounts,
  formatFailures,
  formatSlowest,
  hasFailed,
  readResults,
} from './test/results.mjs'
import { listBatches } from './test/stages.mjs'
import { chooseSuite } from './test/suites.mjs'

/** @import { TestResult } from './test/results.mjs' */
/** @import { Stage } from './test/stages.mjs' */
/** @import { Suite } from './test/suites.mjs' */

const MAX_LOG_LINES_SHOWN = 300
const usualFolder = inProject('.cache/test-reports')
const reportsFolder = canWrite(usualFolder)
  ? usualFolder
  : mkdtempSync(path.join(tmpdir(), 'tabswarm-reports-'))

await runScript(async () => {
  const suite = chooseSuite(process.argv.slice(2))
  if (suite.announcement) print(suite.announcement)
  const setUpFailure = await setUpFor(suite)
  const results = setUpFailure ? [setUpFailure] : await runSuite(suite)
  print(...formatFailures(results), formatCounts(results))
  process.exitCode = results.some(hasFailed) ? 1 : 0
})

/**
 * @param {Suite} suite
 * @returns {Promise<TestResult | null>} the failure, if there is one
 */
async function setUpFor({ groups }) {
  const build = groups.includes('e2e')
  const needs = {
    build,
    chromium: build || groups.includes('browser'),
    speeches: build || groups.includes('node'),
  }
  try {
    const { chromium } = await setUp({ ...needs, toolsets: allToolsets })
    if (chromium) process.env.TABSWARM_CHROMIUM = chromium
    return null
  } catch (error) {
    if (!(error instanceof SetupError)) throw error
    print(error.message)
    return createFailure('set-up', 'see above')
  }
}

/** @param {Suite} suite */
async function runSuite(suite) {
  await remove(reportsFolder)
  mkdirSync(reportsFolder, { recursive: true })
  const startedAt = performance.now()
  const batches = listBatches(suite)
  const progress = setInterval(
    () => showProgress(batches.flat(), startedAt),
    chooseProgressInterval(suite),
  )
  const results = []
  for (const batch of batches) {
    const resultsByStage = await Promise.all(batch.map((stage) => runStage(stage, suite)))
    results.push(...resultsByStage.flat())
  }
  clearInterval(progress)
  const testResults = readResultsOf(batches.flat())
  if (testResults.length > 0) print('The slowest tests:', ...formatSlowest(testResults))
  print(
    `${seconds(startedAt)} after set-up. Logs, durations and the names of skipped tests are in ${reportsFolder}`,
  )
  return results
}

/**
 * @param {Stage} stage
 * @param {Suite} suite
 */
async function runStage({ id, group, name, command }, { length }) {
  const startedAt = performance.now()
  const logFile = path.join(reportsFolder, `${id}.log`)
  const log = openSync(logFile, 'w')
  const env = {
    ...process.env,
    TABSWARM_TEST_REPORT: findResultsFile(id),
    TABSWARM_TEST_LENGTH: length,
  }
  const [code, signal] = await once(
    spawn(process.execPath, command, { cwd: projectFolder, stdio: ['ignore', log, log], env }),
    'exit',
  )
  closeSync(log)

  const reported = readResults(findResultsFile(id))
  // A static check counts as one test.
  if (group === 'checks' && code === 0) reported.push({ name, state: 'passed', seconds: 0 })
  const results = addRunnerFailure(reported, { name, exitCode: signal ?? code })
  const isFailure = results.some(hasFailed)
  if (isFailure) print(...readFileSync(logFile, 'utf8').split('\n').slice(-MAX_LOG_LINES_SHOWN))
  print(
    `${isFailure ? 'FAILED' : 'ok    '}  ${name}: ${formatCounts(results)}, ${seconds(startedAt)}`,
  )
  return results
}

/** @param {string} stageId */
function findResultsFile(stageId) {
  return path.join(reportsFolder, `${stageId}.jsonl`)
}

/** @param {Stage[]} stages */
function readResultsOf(stages) {
  return stages.flatMap(({ id }) => readResults(findResultsFile(id)))
}

/**
 * In a terminal, each line of progress replaces the one before. A log keeps them all, so it gets
 * few.
 * @param {Suite} suite
 */
function chooseProgressInterval({ length }) {
  if (process.stdout.isTTY) return 2_000
  return length === 'short' ? 60_000 : 240_000
}

/**
 * @param {Stage[]} stages
 * @param {number} startedAt
 */
function showProgress(stages, startedAt) {
  const line = `        after ${seconds(startedAt)}: ${formatCounts(readResultsOf(stages))} so far`
  if (process.stdout.isTTY) process.stdout.write(`${line}\r`)
  else print(line)
}

/** @param {string[]} lines */
function print(...lines) {
  if (process.stdout.isTTY) process.stdout.clearLine(0)
  process.stdout.write(`${lines.join('\n')}\n`)
}
