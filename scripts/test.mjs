// @ts-check
// `npm test`: sets everything up, runs Vitest, Playwright and `npm run check`, and adds up their
// reports. A unit test says that it is long with the tag `long`. Nearly all of Playwright's
// scenarios are long, so there the short ones are tagged, with `@core`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { inProject, readTextOrNull, remove } from '../setup/files.mjs'
import { projectFolder, runScript, SetupError, setUp } from '../setup/index.mjs'
import { allToolsets } from '../setup/packages.mjs'
import { configFlags } from '../setup/pages.mjs'
import { addCounts, countPlaywright, countVitest, formatCounts } from './test/counts.mjs'

const GROUPS = ['node', 'browser', 'e2e', 'checks']
const filters = {
  short: { vitest: ['--tags-filter=!long'], playwright: ['--grep=@core'] },
  long: { vitest: ['--tags-filter=long'], playwright: ['--grep-invert=@core'] },
  all: { vitest: [], playwright: [] },
}

/** @typedef {keyof typeof filters} Length */

// If the set-up fails, the last line counts that as one failure.
let total = { passed: 0, failed: 1, skipped: 0 }
await runScript(async () => {
  total = await runTests(readFlags())
})
process.stdout.write(`\n${formatCounts(total)}\n`)
process.exitCode = total.failed > 0 ? 1 : 0

/** @param {ReturnType<typeof readFlags>} flags */
async function runTests({ groups, length }) {
  const build = groups.includes('e2e')
  const { chromium } = await setUp({
    toolsets: allToolsets,
    build,
    chromium: build || groups.includes('browser'),
    speeches: build || groups.includes('node'),
  })
  if (chromium) process.env.TABSWARM_CHROMIUM = chromium
  process.env.TABSWARM_TEST_LENGTH = length

  const reports = mkdtempSync(path.join(tmpdir(), 'tabswarm-reports-'))
  /** @param {string} group */
  const run = (group) => runGroup(group, length, path.join(reports, `${group}.json`))
  const counts = []
  // Two programs run at a time, because one does not keep two cores busy.
  for (const pair of [GROUPS.slice(0, 2), GROUPS.slice(2)])
    counts.push(...(await Promise.all(pair.filter((group) => groups.includes(group)).map(run))))
  await remove(reports)
  return addCounts(counts)
}

function parseFlags() {
  const flag = /** @type {const} */ ({ type: 'boolean' })
  try {
    return parseArgs({ options: { only: { type: 'string' }, quick: flag, full: flag, rest: flag } })
  } catch (error) {
    const { message } = /** @type {Error} */ (error)
    throw new SetupError(`npm test: ${message}; allowed: --only GROUP, --quick, --full, --rest`)
  }
}

/** @returns {{ groups: string[], length: Length }} */
function readFlags() {
  const { only, quick, full, rest } = parseFlags().values
  if (only !== undefined && !GROUPS.includes(only))
    throw new SetupError(`npm test: --only got "${only}"; allowed: ${GROUPS.join(', ')}`)
  if (quick && (full || rest))
    throw new SetupError('npm test: got --quick with --full or --rest; allowed: one of them')
  let groups = GROUPS
  if (rest) groups = ['node', 'browser', 'e2e']
  if (quick) groups = ['node', 'checks']
  if (only) groups = [only]
  if (rest) return { groups, length: 'long' }
  return { groups, length: full ? 'all' : 'short' }
}

/**
 * @param {string} group
 * @param {Length} length
 * @param {string} reportFile
 */
async function runGroup(group, length, reportFile) {
  const readReport = () => JSON.parse(readTextOrNull(reportFile) ?? '{}')
  if (group === 'checks') {
    const hasPassed = await runNode(['--run', 'check'])
    return { passed: Number(hasPassed), failed: Number(!hasPassed), skipped: 0 }
  }
  if (group === 'e2e') {
    const playwright = inProject('node_modules/@playwright/test/cli.js')
    const args = [playwright, 'test', '--reporter=list,json', ...filters[length].playwright]
    const hasPassed = await runNode(args, { PLAYWRIGHT_JSON_OUTPUT_FILE: reportFile })
    return countPlaywright(readReport(), hasPassed)
  }
  const hasPassed = await runNode([
    inProject('node_modules/vitest/vitest.mjs'),
    'run',
    ...configFlags(),
    `--project=${group}`,
    ...filters[length].vitest,
    '--silent=passed-only',
    '--reporter=dot',
    '--reporter=json',
    `--outputFile=${reportFile}`,
  ])
  return countVitest(readReport(), hasPassed, length)
}

/**
 * The output goes through a pipe, because two programs that redraw a terminal would garble it.
 * @param {string[]} args
 * @returns {Promise<boolean>} whether the program has succeeded
 */
async function runNode(args, variables = {}) {
  const env = { ...process.env, ...variables }
  const child = spawn(process.execPath, args, { cwd: projectFolder, env })
  child.stdout.pipe(process.stdout, { end: false })
  child.stderr.pipe(process.stdout, { end: false })
  const [code] = await once(child, 'close')
  return code === 0
}
