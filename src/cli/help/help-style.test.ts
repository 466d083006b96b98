import { Command } from 'commander'
import { expect, it } from 'vitest'
import { shortLines, styled } from './help-style.ts'

it('leaves only the beginning of a very long name, and all that is said about it', () => {
  const folder = `/home/ann/${'pictures/'.repeat(15)}`
  expect(shortLines(`${folder} cannot be read\n${'x'.repeat(20_000_000)} neither`)).toBe(
    `${folder} cannot be read\n${'x'.repeat(79)}… neither`,
  )
  const words = shortLines(`got ${'a b '.repeat(100_000)}; allowed: c`)
  expect(words.length).toBeLessThan(1_010)
  expect(words).toMatch(/^got a b .*; allowed: c$/)
})

it('holds for what the command line itself complains about', () => {
  const output: string[] = []
  const command = styled(new Command('lab')).exitOverride()
  command.configureOutput({ ...command.configureOutput(), writeErr: (text) => output.push(text) })
  expect(() => command.parse([`--${'x'.repeat(100_000)}`], { from: 'user' })).toThrow()
  expect(output[0]).toMatch(/^error: unknown option '--x+…/)
  expect(output.join('').length).toBeLessThan(200)
})
