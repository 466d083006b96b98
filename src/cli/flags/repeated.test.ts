/* Settings that are given twice, as flags or as keys of a JSON file. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { commandExtras } from '../../extras/commands.ts'
import { createLabProgram } from '../program.ts'
import { resolveFlags } from './config-flags.ts'
import { parseSettingsJson } from './repeated-keys.ts'

const root = mkdtempSync(path.join(tmpdir(), 'tabswarm-repeated-'))
afterAll(() => rmSync(root, { recursive: true }))

function parseFlags(line: string) {
  const [name, ...args] = line.split(' ')
  const command = createLabProgram(commandExtras).commands.find((other) => other.name() === name)
  command?.parseOptions(args)
  return command?.opts()
}

it.each([
  ['simulate --ignore a --ignore b,c', { ignore: 'a,b,c' }],
  ['simulate --missing=-9 --missing ?', { missing: '-9,?' }],
  ['simulate --class-names a --class-names b', { classNames: 'a,b' }],
  ['attacks --aggregators median --aggregators none', { aggregators: ['median', 'none'] }],
  ['simulate --seed 1 --json --seed 1 --json', { seed: '1', json: true }],
])('merges %s', (line, flags) => {
  expect(parseFlags(line)).toMatchObject(flags)
})

it.each([
  ['simulate --seed 1 --seed 2', '--seed: is given twice, as "1" and as "2"; allowed: one value'],
  ['simulate --augment false --augment', '--augment: is given twice, as "false" and as "true"'],
])('refuses %s', (line, message) => {
  expect(() => parseFlags(line)).toThrow(message)
})

it('merges the lists of a repeated key, and accepts a repeated value', () => {
  const text =
    '{\n\t"classNames": ["a"], // two\n\t"seed": 1e3, "classNames": ["b"], "seed": 1e3,\n}'
  expect(parseSettingsJson(text)).toEqual({ classNames: ['a', 'b'], seed: 1000 })
})

it.each([
  ['{ "alpha": 1, "seed": 2, "alpha": 0.5 }', 'alpha: is given twice, as 1 and as 0.5'],
  ['{ "algorithm": { "id": "d-sum", "beta": 0.1, "beta": 0.2 } }', 'beta: is given twice'],
])('refuses the configuration %s', async (text, message) => {
  const config = path.join(root, 'config.json')
  writeFileSync(config, text)
  await expect(resolveFlags({ config, dryRun: true })).rejects.toThrow(message)
})
