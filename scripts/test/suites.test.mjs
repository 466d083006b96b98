import { expect, it } from 'vitest'
import { listBatches } from './stages.mjs'
import { chooseSuite } from './suites.mjs'

/** Each stage that these flags run, with its filter. */
function listFilteredStages(...flags) {
  const stages = listBatches(chooseSuite(flags)).flat()
  return stages.map(({ id, command }) =>
    [id, ...command.filter((word) => /^--(tags|grep)/.test(word))].join(' '),
  )
}

it('the full suite runs every stage without a filter', () => {
  expect(listFilteredStages('--full')).toEqual([
    'node',
    'browser',
    'e2e',
    'lint',
    'types',
    'imports',
    'unused',
  ])
})

it('the rest is what `npm test` leaves out', () => {
  const rest = listFilteredStages('--full', '--rest')
  expect(listFilteredStages().slice(0, 3)).toEqual([
    'node --tags-filter=!long',
    'browser --tags-filter=!long',
    'e2e --grep=@core',
  ])
  expect(rest).toEqual([
    'node --tags-filter=long',
    'browser --tags-filter=long',
    'e2e --grep-invert=@core',
  ])
})

it.each([
  ['--only gpu', '--only got "gpu"; allowed: checks, node, browser, e2e'],
  ['--rest', 'got --rest alone; allowed: with --full'],
  ['--quick --full', 'got --quick and --full'],
  ['--fast', /--fast.*allowed: --only/],
])('refuses %s', (flags, message) => {
  expect(() => chooseSuite(flags.split(' '))).toThrow(message)
})
