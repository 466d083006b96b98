import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { expect, test } from '@playwright/test'
import { root, startLab } from './command-line.ts'

/** Runs the command line, and sends it a signal as soon as it trains. */
function interrupted(args: string[], signal: NodeJS.Signals) {
  const { child, ended } = startLab(args, (errors) => {
    if (!child.killed && errors.includes('run: training')) child.kill(signal)
  })
  return ended
}

test('a run in tabs goes on after Ctrl-C and SIGTERM, and ends with the simulator’s model @slow', async () => {
  const out = test.info().outputPath('results')
  const flags =
    '--workers 2 --algorithm gt-muon --value-bits 4 --steps 600 --train-images 200 --test-images 10 --batch-size 4'
  const settings = [...`${flags} --evaluate-every 0 --backend simd --json --out`.split(' '), out]
  const { code, output, errors } = await interrupted(['run', ...settings], 'SIGINT')
  expect(code, errors).toBe(130)
  expect(errors).toContain('Stopping. Press Ctrl-C again to quit now.')
  const summary = JSON.parse(output)
  expect(summary.status).toBe('stopped')
  expect(summary.steps).toBeGreaterThan(0)
  const folder = path.join(out, (await readdir(out))[0])
  expect(await readdir(folder)).toEqual([
    '.tabswarm-checksums',
    'config.json',
    'dashboard.png',
    'metrics.jsonl',
    'model.safetensors',
    'saved-run.npz',
    'summary.json',
  ])

  const resume = ['run', '--resume', folder, '--json']
  expect((await interrupted(resume, 'SIGTERM')).code).toBe(130)
  const resumed = await startLab(resume).ended
  expect(resumed.code, resumed.errors).toBe(0)
  const { parametersSha256, sentBytes } = JSON.parse(
    (await startLab(['simulate', ...settings]).ended).output,
  )
  expect(JSON.parse(resumed.output)).toMatchObject({
    run: summary.run,
    parametersSha256,
    sentBytes: { payload: sentBytes.payload },
  })
})

const endless =
  'simulate --steps 1000000 --train-images 200 --test-images 10 --batch-size 4 --evaluate-every 0 --threads 1 --out'.split(
    ' ',
  )

test('SIGTERM to npm leaves a checkpoint and no orphan', async () => {
  test.skip(process.platform === 'win32', 'Windows has no SIGTERM')
  const out = test.info().outputPath('results')
  const npm = spawn('npm', ['run', '-s', 'lab', '--', ...endless, out], {
    cwd: root,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  npm.stderr.on(
    'data',
    (text) => !npm.killed && String(text).includes('run: training') && npm.kill(),
  )
  // An orphan would keep the pipe open.
  await once(npm, 'close')
  const folder = path.join(out, (await readdir(out))[0])
  expect(await readdir(folder)).toContain('saved-run.npz')
  expect(JSON.parse(await readFile(path.join(folder, 'summary.json'), 'utf8')).status).toBe(
    'stopped',
  )
})

test('a run whose output goes elsewhere outlives its terminal', async () => {
  test.skip(process.platform === 'win32', 'Windows has no nohup')
  const { code, errors } = await interrupted(
    [...endless.with(2, '300'), test.info().outputPath('results')],
    'SIGHUP',
  )
  expect(code, errors).toBe(0)
})

test('a simulation goes on after Ctrl-C and after kill -9, and ends as if nothing had been', async () => {
  const out = test.info().outputPath('results')
  const flags =
    '--workers 3 --steps 200 --train-images 200 --test-images 10 --batch-size 4 --evaluate-every 50 --backend simd --json'
  const simulate = ['simulate', ...flags.split(' '), '--out', out]
  const stopped = await interrupted([...simulate, '--threads', '2'], 'SIGINT')
  expect(stopped.code, stopped.errors).toBe(130)
  const [name] = await readdir(out)
  const folder = path.join(out, name)
  expect(stopped.errors).toContain(`to go on: node scripts/lab.mjs simulate --resume ${folder}`)
  const resume = ['simulate', '--resume', folder, '--json']

  expect((await interrupted(resume, 'SIGKILL')).code).toBeNull()
  const resumed = await startLab(resume).ended
  expect(resumed.code, resumed.errors).toBe(0)

  const whole = await startLab(simulate).ended
  const { parametersSha256, sentBytes, accuracy } = JSON.parse(whole.output)
  expect(JSON.parse(resumed.output)).toMatchObject({
    status: 'finished',
    steps: 200,
    parametersSha256,
    sentBytes,
    accuracy,
  })
  const [, second] = (await readdir(out)).sort()
  const [cut, uncut] = await Promise.all(
    [name, second].map((run) => metricsOf(path.join(out, run))),
  )
  expect(cut).toEqual(uncut)
  expect(await readdir(folder)).toEqual([
    'config.json',
    'metrics.jsonl',
    'model.safetensors',
    'saved-run.npz',
    'summary.json',
    'workers.csv',
  ])
})

/** The events of all workers without times, sorted, because their order depends on threads. */
async function metricsOf(folder: string): Promise<string[]> {
  const [, ...lines] = (await readFile(path.join(folder, 'metrics.jsonl'), 'utf8'))
    .trimEnd()
    .split('\n')
  const untimed = (key: string, value: unknown) =>
    /seconds|imagesPerSecond|Ms$|^waitedFor$/.test(key) ? undefined : value
  return lines.map((line) => JSON.stringify(JSON.parse(line), untimed)).sort()
}

test('the command that Ctrl-C prints for a table of one’s own goes on with it', async () => {
  const [out, table] = ['results', 'plants.csv'].map((name) => test.info().outputPath(name))
  const rows = Array.from(
    { length: 90 },
    (_, i) =>
      `${(i * 7) % 31},${i % 11 ? (i * 5) % 17 : -999},${i % 2 ? 'fern' : 'birch'},${'abc'[i % 3]}`,
  )
  await writeFile(table, ['height,width,kind,garden', ...rows].join('\n'))
  const flags =
    '--label kind --owners garden --missing=-999 --steps 100000 --evaluate-every 0 --json'
  const stopped = await interrupted(
    ['simulate', '--dataset', `table:${table}`, ...flags.split(' '), '--out', out],
    'SIGINT',
  )
  const [, command] = /to go on: node scripts\/lab.mjs (.*)/.exec(stopped.errors) ?? []
  const resumed = await interrupted([...command.replaceAll("'", '').split(' '), '--json'], 'SIGINT')
  expect(resumed.code, resumed.errors).toBe(130)
  const { run, config } = JSON.parse(stopped.output)
  expect(JSON.parse(resumed.output)).toMatchObject({ status: 'stopped', run, config })
})
