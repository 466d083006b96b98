import { existsSync } from 'node:fs'
import { expect, it } from 'vitest'
import { suites } from './suites.mjs'

it('every file that `npm test` leaves out exists, and the full suite leaves out nothing', () => {
  expect(suites.core.without.filter((file) => !existsSync(new URL(`../../${file}`, import.meta.url)))).toEqual([])
  expect(suites.full).toMatchObject({ without: [], groups: suites.core.groups })
  expect(Object.keys(suites.full)).toEqual(['groups', 'without', 'announced'])
})

it('the rest is everything that `npm test` leaves out', () => {
  expect(suites.rest.unitFilter).toEqual(expect.arrayContaining(suites.core.without))
  expect(suites.rest.unitFilter.filter((file) => !existsSync(new URL(`../../${file}`, import.meta.url)))).toEqual([])
  expect([suites.core.e2eFilter, suites.rest.e2eFilter]).toEqual([
    ['--grep', '@core'],
    ['--grep-invert', '@core'],
  ])
})

it('each test of the rest is either medium or slow', () => {
  const { rest, medium, slow } = suites
  expect([...medium.unitFilter, ...slow.unitFilter].sort()).toEqual([...new Set(rest.unitFilter)].sort())
  const chooses = ([flag, pattern], title) => new RegExp(pattern).test(title) === (flag === '--grep')
  const suitesOf = (title) => ['core', 'medium', 'slow'].filter((name) => chooses(suites[name].e2eFilter, title))
  expect(['trains @core', 'trains', 'trains @slow'].map(suitesOf)).toEqual([['core'], ['medium'], ['slow']])
})
