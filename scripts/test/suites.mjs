// @ts-check
// Which tests each suite has. A unit test says itself that it is long, with `{ tags: 'long' }`, or
// for a whole file with Vitest's module tag. Nearly all scenarios of the whole product are long, so
// there the short ones are tagged, with `@core`.
import { parseArgs } from 'node:util'
import { SetupError } from '../../setup/project.mjs'

/**
 * @typedef {'short' | 'long' | 'all'} Length
 * @typedef {object} Suite
 * @property {string[]} groups of stages
 * @property {Length} length of its unit tests
 * @property {string} [scenarios] the flag with which Playwright chooses them; default: all
 * @property {string} announcement
 */

const testGroups = ['node', 'browser', 'e2e']
const allGroups = ['checks', ...testGroups]

/** @type {Record<string, Suite>} */
const suites = {
  quick: {
    groups: ['checks', 'node'],
    length: 'short',
    announcement:
      'These are the checks and the short tests in Node. `npm test` also has those in Chromium.',
  },
  core: {
    groups: allGroups,
    length: 'short',
    scenarios: '--grep=@core',
    announcement:
      'These tests cover every layer in about 5 minutes on two slow cores. `npm run test:full` has the long ones too.',
  },
  full: {
    groups: allGroups,
    length: 'all',
    announcement: 'All tests take about 75 minutes on two slow cores.',
  },
  rest: {
    groups: testGroups,
    length: 'long',
    scenarios: '--grep-invert=@core',
    announcement: 'These are the tests that `npm test` leaves out.',
  },
}

/**
 * @param {string[]} args the flags of `npm test`
 * @returns {Suite}
 */
export function chooseSuite(args) {
  const { only, quick, full, rest } = parseFlags(args)
  if (rest && !full) throw new SetupError('npm test: got --rest alone; allowed: with --full')
  if (quick && full) throw new SetupError('npm test: got --quick and --full; allowed: one of them')
  let suite = suites.core
  if (quick) suite = suites.quick
  if (full) suite = rest ? suites.rest : suites.full
  if (only === undefined) return suite
  if (!allGroups.includes(only))
    throw new SetupError(`npm test: --only got "${only}"; allowed: ${allGroups.join(', ')}`)
  return { ...suite, groups: [only], announcement: '' }
}

/** @param {string[]} args */
function parseFlags(args) {
  const flag = /** @type {const} */ ({ type: 'boolean' })
  try {
    return parseArgs({
      args,
      options: {
        only: { type: 'string' },
        quick: flag,
        full: flag,
        rest: flag,
      },
    }).values
  } catch (error) {
    const { message } = /** @type {Error} */ (error)
    throw new SetupError(
      `npm test: ${message}; allowed: --only ${allGroups.join('|')}, --quick, --full, --rest`,
    )
  }
}
