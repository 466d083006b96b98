// @module-tag long

import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { projectFolder } from '../../../../cli/system/paths.ts'
import { planSweep } from '../../sweep/plan.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { runSweep } from '../sweep/run-sweep.ts'
import {
  parseRowFilter,
  planSelectedRuns,
  readKnownRuns,
  writeKnownSummary,
} from './chosen-runs.ts'
import { pflCifar10 } from './claims/cross-device.ts'
import { mainModels } from './claims/main-models.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-known-'))
})
afterEach(() => rm(folder, { recursive: true, force: true }))

const plan = planSweep(
  readSweep(
    'small',
    JSON.stringify({
      base: { workers: 1, steps: 1, trainImages: 10, testImages: 10 },
      axes: { seed: [1, 2] },
    }),
  ),
)
const runs = plan.rows[0].candidates[0].runs.map(
  ({ key, settings }, i): SweepSummary['runs'][number] => ({
    key,
    purpose: 'result',
    settings,
    status: 'finished',
    message: null,
    diverged: false,
    machine: 'a-private-name',
    steps: 1,
    seconds: 1,
    accuracy: { averaged: 0.5 + i / 10, mean: 0.5, worst: 0.5 },
    consensusDistance: 0,
    sentBytes: { payload: 0, framing: 0, control: 0 },
    parametersSha256: null,
    curve: [
      { step: 1, epoch: 1, accuracy: 0.5, loss: 1, consensusDistance: 0, sentBytes: 0, seconds: 1 },
    ],
  }),
)
const summaryOf = (done: typeof runs): SweepSummary => ({
  schema: 'tabswarm/sweep/1',
  name: 'pfl-cifar10-full',
  status: 'stopped',
  runCount: 2,
  expectedEnd: null,
  machines: [{ name: 'a-private-name', threads: 1, runs: 1 }],
  table: [],
  runs: done,
})

const readKnown = () => readKnownRuns(folder, pflCifar10, 'full')
const writeKnown = async (summary: SweepSummary) =>
  writeKnownSummary(folder, summary, await readKnown())

it('keeps finished runs in a small file without machine names, and never drops one', async () => {
  expect(await readKnown()).toEqual([])
  await writeKnown(summaryOf(runs))
  await writeKnown(summaryOf(runs.slice(1)))
  const kept = await readKnown()
  expect(kept.map(({ key }) => key).sort()).toEqual(runs.map(({ key }) => key).sort())
  const text = await readFile(path.join(folder, 'pfl-cifar10-full.json'), 'utf8')
  expect(text).not.toContain('a-private-name')
  expect(text.split('\n')).toHaveLength(runs.length + 3)
})

it('keeps a copy of a summary only if a person has edited it', async () => {
  const [file, copy] = ['', '-1'].map((end) => path.join(folder, `pfl-cifar10-full${end}.json`))
  await writeKnown(summaryOf([]))
  await writeKnown(summaryOf(runs.slice(1)))
  const edited = (await readFile(file, 'utf8')).replace('{', '{"remark":"from the old laptop",')
  await writeFile(file, edited)
  await writeKnown(summaryOf(runs))
  expect(await readFile(copy, 'utf8')).toBe(edited)
  expect(await readKnown()).toHaveLength(runs.length)
})

it('leaves a summary alone if no run is new', async () => {
  const file = path.join(folder, 'pfl-cifar10-full.json')
  const text = JSON.stringify(summaryOf(runs), null, 2)
  await writeFile(file, text)
  await writeKnown(summaryOf(runs))
  expect(await readdir(folder)).toEqual([path.basename(file)])
  expect(await readFile(file, 'utf8')).toBe(text)
})

it('keeps the trials of a row while other rows are computed', async () => {
  const trial = {
    ...runs[0],
    key: 'trial',
    purpose: 'trial',
    settings: { algorithm: 'gmc' },
  } as const
  await writeKnown(summaryOf([trial]))
  await writeKnown(summaryOf(runs))
  expect((await readKnown()).map(({ key }) => key)).toEqual([
    ...runs.map(({ key }) => key),
    'trial',
  ])
  expect(
    JSON.parse(await readFile(path.join(folder, 'pfl-cifar10-full.json'), 'utf8')).runCount,
  ).toBe(3)
})

it('a sweep does not recompute runs whose results are stored', async () => {
  const out = path.join(folder, 'out')
  const signal = new AbortController().signal
  const summary = await runSweep({
    plan,
    folder: out,
    known: runs,
    threads: 1,
    lease: 60,
    resumeCommand: '',
    signal,
  })
  expect(summary).toMatchObject({
    status: 'finished',
    table: [{ finished: 2, accuracy: { mean: 0.55 } }],
  })
  expect(await readdir(path.join(out, 'runs'))).toEqual([])
})

it('all rows keep their runs, also with more seeds than the command allows', async () => {
  const known = await readKnownRuns(path.join(projectFolder, 'docs/results'), mainModels, 'full')
  const { rows } = planSelectedRuns(mainModels, 'full', {
    seedCount: 1,
    only: parseRowFilter('algorithm=gt-muon'),
    known,
  })
  const counts = rows.map(({ candidates }) => candidates[0].runs.length)
  expect(Math.max(...counts)).toBe(3)
  expect(counts.reduce((sum, count) => sum + count)).toBe(
    known.filter(({ purpose }) => purpose === 'result').length,
  )
})

it('a run counts for its own row alone, not for one with fewer settings', async () => {
  const [run] = await readKnownRuns(path.join(projectFolder, 'docs/results'), pflCifar10, 'full')
  const known = [{ ...run, settings: { partition: 'dirichlet', clientClipNorm: 10, seed: 1 } }]
  const { rows } = planSelectedRuns(pflCifar10, 'full', {
    seedCount: 1,
    only: parseRowFilter('partition=iid'),
    known,
  })
  expect(rows.map(({ settings }) => settings)).toEqual([
    { partition: 'iid' },
    { partition: 'dirichlet', clientClipNorm: 10 },
  ])
})
