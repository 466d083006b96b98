/*
 * A model-based test of a run's folder. It draws sequences of commands and of ways to end them. After
 * each, no run has fewer stored steps than before, and each has a model and can be continued.
 * `SEQUENCES=200 FIRST_SEED=1` draws more than CI does.
 */

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from '@playwright/test'
import { readCheckpoint, readSafetensors } from '../src/cluster/index.ts'
import { randomStream } from '../src/engine/index.ts'
import { startLab } from './command-line.ts'

const SEQUENCES = Number(process.env.SEQUENCES ?? 2)
const FIRST_SEED = Number(process.env.FIRST_SEED ?? 1)
const ACTIONS = 4
/** The longest is enough for a periodic checkpoint. */
const TRAINING_MS = [0, 0, 0, 20, 50, 100, 200, 400, 5_200]

const settings =
  '--model logistic --workers 2 --steps 1000000 --train-images 40 --test-images 10 --batch-size 2 --evaluate-every 200 --backend simd'

interface Ending {
  signals: NodeJS.Signals[]
  /** since training began, or else since the command's first words */
  afterMs: number
  waitsForTraining: boolean
}

/** Runs commands at the same time, and ends them once each has begun or has been refused. */
async function runAndEnd(commands: string[][], { signals, afterMs, waitsForTraining }: Ending) {
  const labs = commands.map((args) => {
    const { promise: begun, resolve } = Promise.withResolvers<unknown>()
    const onErrors = (errors: string) =>
      (!waitsForTraining || errors.includes('run: training')) && resolve(null)
    const lab = startLab(['simulate', ...args, '--threads', '1'], onErrors)
    return { ...lab, begun: Promise.race([begun, lab.ended]) }
  })
  await Promise.all(labs.map(({ begun }) => begun))
  await sleep(afterMs)
  for (const signal of signals) {
    for (const { child } of labs) child.kill(signal)
    await sleep(10)
  }
  return Promise.all(labs.map(({ ended }) => ended))
}

/** Returns the steps of a run's checkpoint, and checks that the folder has all that goes with them. */
async function readStoredSteps(folder: string): Promise<number> {
  const read = (name: string) => readFile(path.join(folder, name))
  if (!existsSync(path.join(folder, 'saved-run.npz'))) return 0
  const { workers, metrics } = await readCheckpoint(new Blob([await read('saved-run.npz')]))
  const [{ steps }] = workers
  expect(readSafetensors(await read('model.safetensors')).model).toBe('logistic')
  const lines = (await read('metrics.jsonl')).subarray(0, Number(metrics)).toString().trim()
  const events = lines.split('\n').map((line) => JSON.parse(line))
  expect(
    events.flatMap(({ type, rank, step }) => (type === 'step' && rank === 1 ? step : [])),
  ).toEqual(Array.from({ length: steps }, (_, i) => i + 1))
  return steps
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++)
  test(`no sequence of commands and signals loses a run: seed ${seed}`, async () => {
    test.skip(process.platform === 'win32', 'Windows has no signals')
    const out = test.info().outputPath('results')
    await mkdir(out, { recursive: true })
    const random = randomStream(seed, 'commands')
    const draw = <Value>(values: readonly Value[]) => values[random.integer(values.length)]
    const stepsByFolder = new Map<string, number>()

    async function act(commands: string[][], ending: Ending): Promise<void> {
      const outcomes = await runAndEnd(commands, ending)
      const refusals = outcomes.filter(({ code }) => code === 1)
      for (const { errors } of refusals) expect(errors).toContain('goes on in another process')
      if (ending.waitsForTraining) expect(refusals).toHaveLength(commands.length - 1)
      for (const name of (await readdir(out)).sort()) {
        const folder = path.join(out, name)
        if (!existsSync(path.join(folder, 'config.json'))) continue
        const steps = await readStoredSteps(folder)
        expect(steps).toBeGreaterThanOrEqual(stepsByFolder.get(folder) ?? 0)
        stepsByFolder.set(folder, steps)
        // Nobody has edited a file, so none needs a numbered copy.
        expect((await readdir(folder)).filter((file) => /^\w+-\d+\./.test(file))).toEqual([])
      }
    }

    for (let i = 0; i < ACTIONS; i++) {
      const kind =
        stepsByFolder.size === 0
          ? 'start'
          : draw(['start', 'resume', 'resume', 'resume', 'twice', 'twice'])
      const command =
        kind === 'start'
          ? [...settings.split(' '), '--out', out]
          : ['--resume', draw([...stepsByFolder.keys()])]
      const ending: Ending = {
        signals: draw([['SIGINT'], ['SIGINT'], ['SIGKILL'], ['SIGKILL'], ['SIGINT', 'SIGKILL']]),
        afterMs: draw(TRAINING_MS),
        waitsForTraining: random.integer(4) > 0,
      }
      await test.step(`${kind} ${JSON.stringify(ending)}`, () =>
        act(kind === 'twice' ? [command, command] : [command], ending))
    }

    for (const [folder, stepsBefore] of [...stepsByFolder]) {
      await act([['--resume', folder]], { signals: ['SIGINT'], afterMs: 0, waitsForTraining: true })
      expect(stepsByFolder.get(folder)).toBeGreaterThan(stepsBefore)
      const summary = JSON.parse(await readFile(path.join(folder, 'summary.json'), 'utf8'))
      expect(summary).toMatchObject({ status: 'stopped', steps: stepsByFolder.get(folder) })
    }
  })
