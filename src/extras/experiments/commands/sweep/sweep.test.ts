// @module-tag long

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFile, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { labScript } from '../../../../cli/system/paths.ts'
import { simulate } from '../../../../cluster/index.ts'
import { chooseBackend, openBackend } from '../../../../engine/index.ts'
import { planSweep } from '../../sweep/plan.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { openServer } from './database.ts'
import { findPostgres, startPostgres } from './postgres.fixture.ts'
import { readSweepFile } from './read.ts'

const sweep = `
base: { trainImages: 100, testImages: 10, workers: 2, steps: 60, batchSize: 4, evaluateEvery: 20 }
axes: { seed: [1, 2] }
`

let folder: string
let file: string
/** The sha256 of the parameters after each run without a sweep, by key. */
const expected = new Map<string, string | null>()
const processes = new Set<ChildProcess>()

beforeAll(async () => {
  const place = path.join(await mkdtemp(path.join(tmpdir(), 'tabswarm-sweep-')), 'sweep.yaml')
  await writeFile(place, sweep)
  const backend = await openBackend(await chooseBackend('simd'))
  for (const { candidates } of planSweep(await readSweepFile(place)).rows)
    for (const { key, config } of candidates[0].runs) {
      const { summary } = await simulate({ run: key, config, backend })
      expected.set(key, summary.parametersSha256)
    }
  expect(new Set(expected.values()).size).toBe(2)
  await rm(path.dirname(place), { recursive: true })
})

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-sweep-'))
  file = path.join(folder, 'sweep.yaml')
  await writeFile(file, sweep)
})

afterEach(async () => {
  for (const lab of processes) lab.kill('SIGKILL')
  processes.clear()
  await rm(folder, { recursive: true, force: true })
})

function lab(...args: string[]): ChildProcess {
  const started = spawn(process.execPath, [labScript, 'sweep', ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  processes.add(started)
  return started
}

/**
 * Resolves with the first matching line on a process's stderr. Rejects with all lines if the
 * process ends without one.
 */
async function says(lab: ChildProcess, text: RegExp): Promise<string> {
  const lines: string[] = []
  for await (const line of createInterface({ input: lab.stderr as NodeJS.ReadableStream })) {
    lines.push(line)
    if (text.test(line)) return line
  }
  throw new Error(`it never said ${text}, but:\n${lines.join('\n')}`)
}

async function expectSameResults(): Promise<SweepSummary> {
  const summary: SweepSummary = JSON.parse(
    await readFile(path.join(folder, 'out/summary.json'), 'utf8'),
  )
  expect(summary.status).toBe('finished')
  expect(new Map(summary.runs.map(({ key, parametersSha256 }) => [key, parametersSha256]))).toEqual(
    expected,
  )
  for (const [key, parametersSha256] of expected)
    expect(
      JSON.parse(await readFile(path.join(folder, 'out/runs', key, 'summary.json'), 'utf8')),
    ).toMatchObject({ parametersSha256 })
  return summary
}

it('has its folder alone, and resumes after kill -9 and damage to its summary, with the same results', async () => {
  const args = [file, '--out', path.join(folder, 'out'), '--threads', '1']
  const first = lab(...args)
  await says(first, /seed 1: .* % after/)
  if (process.platform !== 'win32') {
    first.kill('SIGSTOP')
    // The refusal comes before the queue is opened, so it needs no server.
    const withQueue = [...args, '--queue', `postgres://lab@${folder}/none`]
    await says(lab(...withQueue), /is in use by another sweep.*sweep work/)
  }
  first.kill('SIGKILL')
  await once(first, 'close')
  await appendFile(path.join(folder, 'out/summary.json'), 'oops')
  const second = lab(...args)
  await says(second, /results in/)
  expect(await readFile(path.join(folder, 'out/summary-1.json'), 'utf8')).toMatch(/oops$/)
  const [{ config }] = (await expectSameResults()).table
  expect(config).toMatchObject({ trainImages: 100, seed: 1 })
  expect(JSON.parse(await readFile(path.join(folder, 'out/notebook.ipynb'), 'utf8'))).toMatchObject(
    { nbformat: 4 },
  )
})

it('updates its files for one more seed, and keeps an edited notebook and the tables of other settings', async () => {
  const out = path.join(folder, 'out')
  const read = (name: string) => readFile(path.join(out, name), 'utf8')
  async function runAndListCopies(steps: number, seed: number[]): Promise<string[]> {
    const base = { trainImages: 20, testImages: 10, workers: 2, batchSize: 4, steps }
    await writeFile(file, JSON.stringify({ base, axes: { seed } }))
    const started = lab(file, '--out', out, '--threads', '1')
    started.stderr?.resume()
    expect(await once(started, 'close')).toEqual([0, null])
    return (await readdir(out)).filter((name) => /-\d\./.test(name)).sort()
  }
  await runAndListCopies(2, [1])
  await writeFile(path.join(out, 'notebook.ipynb'), 'my analysis')
  expect(await runAndListCopies(2, [1, 2])).toEqual(['notebook-1.ipynb'])
  expect(await read('notebook-1.ipynb')).toBe('my analysis')
  const table = await read('summary.csv')
  expect(await runAndListCopies(3, [1])).toEqual([
    'notebook-1.ipynb',
    'notebook-2.ipynb',
    'runs-1.csv',
    'summary-1.csv',
    'summary-1.json',
  ])
  expect(await read('summary-1.csv')).toBe(table)
})

it('shows the accuracy by which a trial is judged: without communication, that of the local models', async () => {
  const base = {
    trainImages: 200,
    heldOutImages: 100,
    testImages: 10,
    workers: 2,
    steps: 10,
    batchSize: 4,
  }
  await writeFile(
    file,
    JSON.stringify({ base, controls: ['no-communication'], tune: { weightDecay: [0, 0.01] } }),
  )
  const running = lab(file, '--out', path.join(folder, 'out'), '--threads', '1')
  const [line] = await Promise.all([
    says(running, /no-communication.*weightDecay 0[,:].*validation set/),
    once(running, 'exit'),
  ])
  const { runs }: SweepSummary = JSON.parse(
    await readFile(path.join(folder, 'out/summary.json'), 'utf8'),
  )
  const { accuracy } =
    runs.find(
      ({ purpose, settings }) =>
        purpose === 'trial' && settings.control && settings.weightDecay === 0,
    ) ?? {}
  expect(accuracy?.mean).not.toBe(accuracy?.averaged)
  expect(line).toContain(`workers' local models ${(100 * Number(accuracy?.mean)).toFixed(1)} %`)
})

it('leaves out the waiting runs of an earlier, larger start', async () => {
  const args = [file, '--out', path.join(folder, 'out'), '--threads', '1']
  await writeFile(file, sweep.replace('[1, 2]', '[1, 2, 3, 4, 5, 6, 7, 8]'))
  const first = lab(...args)
  await says(first, /seed 1: .* % after/)
  first.kill('SIGKILL')
  await once(first, 'close')
  const begun = async () =>
    new Set([...expected.keys(), ...(await readdir(path.join(folder, 'out/runs')))])
  const before = await begun()
  await writeFile(file, sweep)
  await says(lab(...args), /results in/)
  await expectSameResults()
  expect(await begun()).toEqual(before)
})

it('fails a run that cannot fit into the memory, and trains the others', async () => {
  const base = {
    dataset: 'shapes10',
    model: 'cnn-leaf',
    algorithm: 'gt-dsum',
    steps: 1,
    trainImages: 256,
    testImages: 10,
    batchSize: 1,
  }
  await writeFile(file, JSON.stringify({ base, axes: { workers: [128, 1] } }))
  await once(lab(file, '--out', path.join(folder, 'out'), '--threads', '1'), 'exit')
  const { runs }: SweepSummary = JSON.parse(
    await readFile(path.join(folder, 'out/summary.json'), 'utf8'),
  )
  expect(runs).toMatchObject([
    { status: 'failed', message: expect.stringMatching(/^memory: this run needs about/) },
    { status: 'finished' },
  ])
})

it('records the skew of the shards, and the relative communication cost of every run', async () => {
  const shards = 'workers: 2, partition: classes, classesPerWorker: 1, trainImages: 100'
  await writeFile(
    file,
    `base: { ${shards}, steps: 2, testImages: 10, batchSize: 4 }\naxes: { algorithm: [dmsgd, d-psgd] }`,
  )
  await says(lab(file, '--out', path.join(folder, 'out')), /results in/)
  const { runs }: SweepSummary = JSON.parse(
    await readFile(path.join(folder, 'out/summary.json'), 'utf8'),
  )
  const costs = Object.fromEntries(
    runs.map((run) => [run.settings.algorithm, run.relativeCommunicationCost]),
  )
  // Two workers that gossip send two vectors in a step. With a server, its answer is the third.
  expect(costs).toEqual({ dmsgd: 1, 'd-psgd': expect.closeTo(2 / 3) })
  for (const run of runs) expect(run.effectiveClasses).toEqual([1, 1])
})

it('simulates a run’s clients with one worker per thread, with the same result', async () => {
  const clients = 'algorithm: fedavg, clients: 20, clientsPerRound: 6, rounds: 2'
  await writeFile(
    file,
    `base: { ${clients}, trainImages: 100, testImages: 10, batchSize: 4 }\naxes: { seed: [1] }`,
  )
  const [{ key, config }] = planSweep(await readSweepFile(file)).rows[0].candidates[0].runs
  const backend = await openBackend(await chooseBackend('simd'))
  const { summary } = await simulate({ run: key, config, backend })
  await says(lab(file, '--out', path.join(folder, 'out'), '--threads', '3'), /results in/)
  const { parametersSha256, workers } = JSON.parse(
    await readFile(path.join(folder, 'out/runs', key, 'summary.json'), 'utf8'),
  )
  expect([parametersSha256, workers.length]).toEqual([summary.parametersSha256, 3])
  expect(config.workers).not.toBe(3)
  // Nothing in the table depends on how many threads there were.
  const { runs }: SweepSummary = JSON.parse(
    await readFile(path.join(folder, 'out/summary.json'), 'utf8'),
  )
  const curve = [expect.objectContaining({ step: 2, sentBytes: summary.clientBytes })]
  expect(runs).toMatchObject([{ sentBytes: { payload: summary.clientBytes, framing: 0 }, curve }])
})

const postgres = findPostgres()

it.skipIf(!postgres)(
  'gives the same results on two machines of which one dies (needs PostgreSQL)',
  async () => {
    const { url, stop } = await startPostgres(postgres as string)
    try {
      const queue = ['--queue', url, '--threads', '1', '--lease', '1']
      const helper = lab('work', ...queue, '--scratch', path.join(folder, 'scratch'))
      await says(helper, /ready/)
      const main = lab(file, '--out', path.join(folder, 'out'), ...queue)
      await says(helper, /^run /)
      helper.kill('SIGKILL')
      await says(main, /results in/)
      await expectSameResults()
    } finally {
      await stop()
    }
  },
)

it.skipIf(!postgres)(
  'a machine without the file of an imported model gets its weights from the queue',
  async () => {
    const model = path.join(import.meta.dirname, '../../../models/import/kinds/fine-tuned.onnx')
    await writeFile(file, sweep.replace('steps: 60', `steps: 900, model: ${JSON.stringify(model)}`))
    const { url, stop } = await startPostgres(postgres as string)
    try {
      const queue = ['--queue', url, '--threads', '1']
      const helper = lab('work', ...queue, '--scratch', path.join(folder, 'scratch'))
      await says(helper, /ready/)
      const [line] = await Promise.all([
        says(helper, /^run /),
        says(lab(file, '--out', path.join(folder, 'shared'), ...queue), /results in/),
      ])
      await says(lab(file, '--out', path.join(folder, 'alone')), /results in/)
      const key = String(/[0-9a-f]{32}/.exec(line))
      const [shared, alone] = await Promise.all(
        ['shared', 'alone'].map((out) =>
          readFile(path.join(folder, out, 'runs', key, 'state_dict.safetensors')),
        ),
      )
      expect(shared).toEqual(alone)
    } finally {
      await stop()
    }
  },
)

it.skipIf(!postgres)(
  'repeats a transaction whose connection breaks between two statements',
  async () => {
    const { url, stop } = await startPostgres(postgres as string)
    const database = await openServer(url)
    let attempts = 0
    try {
      const rows = await database.transaction(async (query) => {
        const [{ pid }] = await query('select pg_backend_pid() as pid')
        if (++attempts === 1) await database.query('select pg_terminate_backend($1, 10000)', [pid])
        return query('select 1 as one')
      })
      expect([rows, attempts]).toEqual([[{ one: 1 }], 2])
    } finally {
      await database.close()
      await stop()
    }
  },
)
