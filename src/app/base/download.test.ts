import { expect, it } from 'vitest'
import { fileNameOf } from './download.ts'

it('names files by what is in them, as every system allows it', () => {
  const noon = new Date(2026, 11, 20, 12).getTime()
  expect(fileNameOf('D-SUM, ring, 6 workers, Shapes-10, α 0.5', noon)).toBe(
    'tabswarm D-SUM ring 6 workers Shapes-10 alpha 0.5 2026-12-20',
  )
  expect(fileNameOf('Erste <b>Prüfung</b>: 1/2? "a\\b"', noon)).toBe(
    'tabswarm Erste b Prüfung b 1 2 a b 2026-12-20',
  )
  expect(fileNameOf('///', noon)).toBe('tabswarm 2026-12-20')
  expect(new TextEncoder().encode(fileNameOf('𝔸'.repeat(120), noon)).length).toBeLessThan(235)
})
