// @ts-check
// The programs that `npm test` runs.
import { inProject } from '../../setup/files.mjs'
import { configFlags } from '../../setup/pages.mjs'

/**
 * @typedef {object} Stage
 * @property {string} id names its files among the reports
 * @property {string} group what `--only` calls it
 * @property {string} name
 * @property {string[]} command arguments for Node
 */

const vitestFilters = { short: ['--tags-filter=!long'], long: ['--tags-filter=long'], all: [] }

/** @param {string} file */
const inPackages = (file) => inProject('node_modules', file)

/**
 * Returns the suite's stages in batches. Those of a batch run at the same time, because a single
 * one does not keep two cores busy.
 * @param {import('./suites.mjs').Suite} suite
 * @returns {Stage[][]}
 */
export function listBatches({ groups, length, scenarios }) {
  const vitestReporters = ['--reporter=default', '--reporter=./scripts/test/vitest-report.mjs']
  const vitest = [
    inPackages('vitest/vitest.mjs'),
    'run',
    ...configFlags(),
    ...vitestReporters,
    ...vitestFilters[length],
  ]
  const playwrightReporters = '--reporter=list,./scripts/test/playwright-report.mjs'
  const playwright = [inPackages('@playwright/test/cli.js'), 'test', playwrightReporters]
  if (scenarios) playwright.push(scenarios)
  const biome = [inPackages('@biomejs/biome/bin/biome'), 'check', '--error-on-warnings', '.']
  const typeScript = [inPackages('typescript/bin/tsc'), '--noEmit']
  const dependencyCruiser = [
    inPackages('dependency-cruiser/bin/dependency-cruiser.mjs'),
    'src',
    'e2e',
    'scripts',
    'setup',
  ]
  const batches = [
    [
      {
        id: 'node',
        group: 'node',
        name: 'unit tests in Node',
        command: [...vitest, '--project=node'],
      },
      {
        id: 'browser',
        group: 'browser',
        name: 'unit tests in Chromium',
        command: [...vitest, '--project=browser'],
      },
    ],
    [
      { id: 'e2e', group: 'e2e', name: 'whole product in Chromium', command: playwright },
      { id: 'lint', group: 'checks', name: 'format and lint', command: biome },
      { id: 'types', group: 'checks', name: 'types', command: typeScript },
      { id: 'imports', group: 'checks', name: 'imports', command: dependencyCruiser },
      {
        id: 'unused',
        group: 'checks',
        name: 'unused code',
        command: [inPackages('knip/bin/knip.js')],
      },
    ],
  ]
  return batches.map((batch) => batch.filter(({ group }) => groups.includes(group)))
}
