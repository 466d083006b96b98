import { Command } from 'commander'
import { expect, it } from 'vitest'
import { applyHelpStyle, truncateLongLines } from './help-style.ts'

it('truncates a very long word, and keeps the rest of the message', () => {
  const folder = `/home/ann/${'pictures/'.repeat(15)}`
  expect(truncateLongLines(`${folder} cannot be read\n${'x'.repeat(20_000_000)} neither`)).toBe(
    `${folder} cannot be read\n${'x'.repeat(79)}… neither`,
  )
  const words = truncateLongLines(`got ${'a b '.repeat(100_000)}; allowed: c`)
  expect(words.length).toBeLessThan(1_010)
  expect(words).toMatch(/^got a b .*; allowed: c$/)
})

it('also truncates the errors of the argument parser', () => {
  const output: string[] = []
  const command = applyHelpStyle(new Command('lab')).exitOverride()
  command.configureOutput({ ...command.configureOutput(), writeErr: (text) => output.push(text) })
  expect(() => command.parse([`--${'x'.repeat(100_000)}`], { from: 'user' })).toThrow()
  expect(output[0]).toMatch(/^error: unknown option '--x+…/)
  expect(output.join('').length).toBeLessThan(200)
})
