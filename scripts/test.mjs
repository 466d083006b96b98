// `npm test`: runs set-up, and then checks and tests in named stages. The last line is `N passed, N failed`, followed by `, N skipped` if there
// are any. What went wrong stands right above it.
// `npm test -- --only node|browser|e2e|checks` runs some of the stages. `--quick` and `--full` choose another suite (test/suites.mjs), and
// `--rest`, `--medium` or `--slow` a part of the full one.
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs, stripVTControlCharacters } from 'node:util'
import { remove } from './setup/files.mjs'
import { allToolsets } from './setup/packages.mjs'
import { canWrite, configFlags, projectFolder, runScript, SetupError, seconds, setUp } from './setup.mjs'
import { suites } from './test/suites.mjs'

const { groups } = suites.full
const usualReports = path.join(projectFolder, '.cache/test-reports')
const reports = canWrite(usualReports) ? usualReports : mkdtempSync(path.join(tmpdir(), 'tabswarm-reports-'))
const MAX_PROBLEMS = 50
const bin = (place) => path.join(projectFolder, 'node_modules', place)

const stages = [
  { group: 'checks', name: 'format and lint', command: [bin('@biomejs/biome/bin/biome'), 'check', '--error-on-warnings', '.'] },
  // TypeScript 7 is seven times as fast as version 5, which is installed too, because dependency-cruiser needs its API.
  { group: 'checks', name: 'types', command: [bin('typescript-7/bin/tsc'), '--noEmit'] },
  { group: 'checks', name: 'imports', command: [bin('dependency-cruiser/bin/dependency-cruise.mjs'), 'src', 'e2e', 'scripts'] },
  { group: 'node', name: 'unit tests in Node', needs: { speeches: true }, report: 'node', command: vitest('node') },
  { group: 'browser', name: 'unit tests in Chromium', needs: { chromium: true }, report: 'browser', command: vitest('browser') },
  {
    group: 'e2e',
    name: 'whole product in Chromium',
    needs: { chromium: true, build: true, speeches: true },
    report: 'e2e',
    command: [bin('@playwright/test/cli.js'), 'test', '--reporter', 'list,./scripts/test/playwright-report.mjs'],
  },
]

function vitest(project) {
  return [
    bin('vitest/vitest.mjs'),
    'run',
    ...configFlags(),
    '--project',
    project,
    '--reporter=default',
    '--reporter=./scripts/test/vitest-report.mjs',
  ]
}

const reportFile = (name) => path.join(reports, `${name}.json`)

/** @returns the runner's report; null if there is none */
function readReport(name) {
  try {
    return JSON.parse(readFileSync(reportFile(name), 'utf8'))
  } catch {
    return null
  }
}

await runScript(async () => {
  const { only, suite } = options()
  const filters = { node: suite.unitFilter, browser: suite.unitFilter, e2e: suite.e2eFilter }
  const wanted = stages
    .filter(({ group }) => (only === undefined || group === only) && suite.groups.includes(group))
    .map((stage) => ({ ...stage, command: [...stage.command, ...(filters[stage.group] ?? [])] }))
  // vitest.config.ts reads this variable.
  process.env.TABSWARM_TESTS_WITHOUT = suite.without.join(' ')
  if (!only) process.stdout.write(`${suite.announced}\n`)
  await remove(reports)
  mkdirSync(reports, { recursive: true })

  const total = { passed: 0, skipped: 0, problems: [] }
  const lines = []
  const tell = async (stage, ending) => {
    const startedAt = performance.now()
    const result = await ending
    total.passed += result.passed
    total.skipped += result.skipped
    total.problems.push(...result.problems.map((problem) => `${stage.name}: ${problem}`))
    lines.push(`${result.problems.length > 0 ? 'FAILED' : 'ok    '}  ${stage.name}: ${shown(result)}, ${seconds(startedAt)}`)
    process.stdout.write(`== ${lines.at(-1)}\n`)
  }
  // The stages of a group run at the same time, because a single one does not keep two cores busy.
  for (const groups of [['checks'], ['node', 'browser'], ['e2e']]) {
    const together = wanted.filter(({ group }) => groups.includes(group))
    if (together.length === 0) continue
    process.stdout.write(`\n== ${together.map(({ name }) => name).join('; ')}\n`)
    const ready = makeReady(Object.assign({}, ...together.map(({ needs }) => needs)))
    await Promise.all(together.map((stage) => tell(stage, runStage(stage, ready))))
  }
  const problems = total.problems.slice(0, MAX_PROBLEMS).map((problem) => `FAILED  ${inOneLine(problem)}\n`)
  process.stdout.write(`\n${lines.join('\n')}\n${problems.join('')}${shown(total)}\n`)
  process.exitCode = total.problems.length > 0 || total.passed === 0 ? 1 : 0
})

/** Prepares what stages need. @returns false if that failed, which the user has then been told */
async function makeReady(needs) {
  try {
    const { chromium } = await setUp({ ...needs, toolsets: allToolsets })
    if (chromium) process.env.TABSWARM_CHROMIUM = chromium
    return true
  } catch (error) {
    if (!(error instanceof SetupError)) throw error
    process.stderr.write(`${error.message}\n`)
    return false
  }
}

async function runStage(stage, ready) {
  if (!(await ready)) return { passed: 0, skipped: 0, problems: ['set-up failed'] }
  return judge(stage, await run(stage))
}

/** A static check counts as one test. If a runner crashes or runs no tests, that is a problem, too. */
function judge({ report }, exitCode) {
  const ended = `ended with ${exitCode}`
  if (!report) return exitCode === 0 ? { passed: 1, skipped: 0, problems: [] } : { passed: 0, skipped: 0, problems: [ended] }
  const result = readReport(report) ?? { passed: 0, skipped: 0, problems: ['left no report'] }
  if (result.problems.length === 0 && (exitCode !== 0 || result.passed === 0)) result.problems.push(exitCode === 0 ? 'nothing ran' : ended)
  return result
}

function run({ command, report }) {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, command, {
      cwd: projectFolder,
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, TABSWARM_TEST_REPORT: reportFile(report) },
    })
    child.on('error', () => resolve(1))
    child.on('exit', (code, signal) => resolve(signal ?? code))
  })
}

function options() {
  let values
  try {
    const flag = { type: 'boolean' }
    values = parseArgs({ options: { only: { type: 'string' }, quick: flag, full: flag, rest: flag, medium: flag, slow: flag } }).values
  } catch (error) {
    throw new SetupError(`npm test: ${error.message}; allowed: --only ${groups.join('|')}, --quick, --full, --rest, --medium, --slow`)
  }
  const { only, quick, full } = values
  const [part, second] = ['rest', 'medium', 'slow'].filter((name) => values[name])
  if (part && !full) throw new SetupError(`npm test: got --${part} alone; allowed: with --full`)
  if (second) throw new SetupError(`npm test: got --${part} and --${second}; allowed: one of them`)
  if (quick && full) throw new SetupError('npm test: got --quick and --full; allowed: one of them')
  if (only !== undefined && !groups.includes(only)) throw new SetupError(`npm test: --only got "${only}"; allowed: ${groups.join(', ')}`)
  return { only, suite: suites[part ?? (full ? 'full' : quick ? 'quick' : 'core')] }
}

function inOneLine(text) {
  return stripVTControlCharacters(text).replace(/\s+/g, ' ').slice(0, 400)
}

function shown({ passed, skipped, problems }) {
  return `${passed} passed, ${problems.length} failed${skipped ? `, ${skipped} skipped` : ''}`
}
