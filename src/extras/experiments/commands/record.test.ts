// @module-tag long

import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { labScript, projectFolder } from '../../../cli/system/paths.ts'
import { TASK } from '../leaderboard/tables.ts'
import { formatLeaderboard } from './records.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-record-'))
const at = (...names: string[]) => path.join(folder, ...names)
const lab = (...args: string[]) =>
  spawnSync(process.execPath, [labScript, ...args], { encoding: 'utf8' })
const check = (file: string) => lab('record', file, '--out', at('checks'), '--threads', '2')

let run: string
let made: ReturnType<typeof lab>
beforeAll(() => {
  lab(
    'simulate',
    ...'--workers 4 --steps 4 --batch-size 4 --train-images 80 --test-images 20 --threads 1 --out'.split(
      ' ',
    ),
    at('runs'),
  )
  run = at('runs', readdirSync(at('runs'))[0])
  made = lab('record', run, '--by', 'A test', '--out', at('record.json'))
}, 300_000)
afterAll(() => rmSync(folder, { recursive: true }))

/** Writes the record with other figures or settings. */
function changed(name: string, { by = 'A test', result = {}, config = {} }): string {
  const json = JSON.parse(readFileSync(at('record.json'), 'utf8'))
  writeFileSync(
    at(name),
    JSON.stringify({
      ...json,
      by,
      result: { ...json.result, ...result },
      config: { ...json.config, ...config },
    }),
  )
  return at(name)
}

it('makes a record from the folder of a run, which verifies with another number of threads', () => {
  expect(made).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('workers: got 4; allowed: 16'),
  })
  expect(check(at('record.json'))).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^A test: .* 64 images\n.*The record holds/s),
    stderr: expect.stringContaining('step 4 of 4'),
  })
})

it('exits with 2 if the settings do not reproduce the result', () => {
  expect(check(changed('other-rate.json', { config: { learningRate: 0.02 } }))).toMatchObject({
    status: 2,
    stdout: expect.stringMatching(/does not hold.*parametersSha256: the record says/s),
  })
})

it('exits with 1 for a file that is not a record, and says what it is', () => {
  const refusals = [
    [
      check(path.join(run, 'summary.json')),
      'schema: got "tabswarm/summary/1"; allowed: tabswarm/record/1',
    ],
    [check(at('missing.json')), 'missing.json cannot be read'],
    [lab('record', run), '--by: got nothing'],
    [lab('record', at('runs'), '--by', 'A test'), 'is not the folder of a run'],
  ] as const
  for (const [ended, message] of refusals)
    expect(ended).toMatchObject({ status: 1, stderr: expect.stringContaining(message) })
})

it('sorts each ranking by its own figure, keeps markup out of the table, and takes no record that breaks the rules', async () => {
  mkdirSync(at('entries'))
  const entry = (name: string, by: string, steps: number, bytes: number) =>
    changed(`entries/${name}.json`, {
      by,
      config: { ...TASK, steps },
      result: { accuracy: 0.8, steps, images: 64 * steps, bytes },
    })
  entry('a', 'short', 1, 9e6)
  entry('b', '<b>|quiet', 2, 1e6)
  const rows = [
    ...(await formatLeaderboard(at('entries'))).matchAll(
      /^\| (\d) \| (\d) \| (\d) \|.* (\S+) \|$/gm,
    ),
  ].map((row) => row.slice(1))
  expect(rows).toEqual([
    ['1', '1', '2', '&#60;b&#62;&#124;quiet'],
    ['2', '2', '1', 'short'],
  ])
  changed('entries/c.json', {})
  await expect(formatLeaderboard(at('entries'))).rejects.toThrow(
    'c.json: dataset: got "shapes10"; allowed: "cifar10"',
  )
})

it('has written records/README.md from the records of the project', async () => {
  expect(readFileSync(path.join(projectFolder, 'records/README.md'), 'utf8')).toContain(
    await formatLeaderboard(path.join(projectFolder, 'records')),
  )
})
