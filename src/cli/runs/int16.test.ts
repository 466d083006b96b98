// @module-tag long

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { RunSummary } from '../../cluster/index.ts'
import { labScript } from '../system/paths.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-int16-'))
afterAll(() => rmSync(folder, { recursive: true }))
const lab = (words: string) =>
  spawnSync(process.execPath, [labScript, ...words.split(' ')], { encoding: 'utf8', cwd: folder })
const SMALL =
  '--workers 2 --steps 2 --batch-size 4 --train-images 80 --test-images 10 --threads 1 --out runs'
/** Simulates a small run, whose flags give way to these. */
function simulate(flags: string) {
  const smallFlags = SMALL.split(/ (?=--)/).filter((flag) => !flags.includes(flag.split(' ')[0]))
  return lab(`simulate ${smallFlags.join(' ')} ${flags} --json`)
}
const summaryOf = (flags: string): RunSummary => JSON.parse(simulate(flags).stdout)
const patient = { timeout: 240_000 }

it(
  'auto takes int16 for the ViT, but not for ResNet20 or in settings of version 5',
  patient,
  () => {
    writeFileSync(path.join(folder, 'old.json'), JSON.stringify({ version: 5, model: 'vit' }))
    const backends = ['--model vit', '--model resnet20-bn', '--config old.json'].map(
      (flags) => summaryOf(flags).workers[0].backend,
    )
    expect(backends).toEqual(['int16', 'simd', 'simd'])
  },
)

it.each(['vit', 'resnet20-bn'])(
  '%s has the same hash if threads share its batch',
  patient,
  (model) => {
    const flags = `--model ${model} --backend int16 --workers 1 --batch-size 17 --algorithm fedavg --optimizer muon`
    const [alone, shared] = [1, 3].map(
      (threads) => summaryOf(`${flags} --threads ${threads}`).parametersSha256,
    )
    expect(shared).toBe(alone)
    expect(alone).toMatchSnapshot()
  },
)

it('makes a leaderboard entry that can be verified', patient, () => {
  summaryOf('--model fast-narrow-bn --out recorded')
  lab(
    `record recorded/${readdirSync(path.join(folder, 'recorded'))[0]} --by Test --out record.json`,
  )
  expect(JSON.parse(readFileSync(path.join(folder, 'record.json'), 'utf8')).config.backend).toBe(
    'int16',
  )
  expect(lab('record record.json --out runs').stdout).toContain('The record holds')
})

it.each(['vit', 'fast-narrow-bn'])('says when %s diverges', patient, (model) => {
  const { status, stderr } = simulate(
    `--model ${model} --steps 80 --learning-rate 10 --weight-decay 1 --clip-norm 0 --schedule constant`,
  )
  expect(status).not.toBe(0)
  expect(stderr).toMatch(/diverged/)
})
