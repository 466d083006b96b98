import { expect, it } from 'vitest'
import { buildRunFileName } from './download.ts'

it('builds file names from the run name that every operating system allows', () => {
  const noon = new Date(2026, 11, 20, 12).getTime()
  expect(buildRunFileName('D-SUM, ring, 6 workers, Shapes-10, α 0.5', noon)).toBe(
    'tabswarm D-SUM ring 6 workers Shapes-10 alpha 0.5 2026-12-20',
  )
  expect(buildRunFileName('Erste <b>Prüfung</b>: 1/2? "a\\b"', noon)).toBe(
    'tabswarm Erste b Prüfung b 1 2 a b 2026-12-20',
  )
  expect(buildRunFileName('///', noon)).toBe('tabswarm 2026-12-20')
  expect(new TextEncoder().encode(buildRunFileName('𝔸'.repeat(120), noon)).length).toBeLessThan(235)
})
