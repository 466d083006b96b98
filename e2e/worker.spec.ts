import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { runLab } from './command-line.ts'
import { expect, test } from './lab-fixture.ts'

test('a run of workers without a browser leaves the results of a simulation', async () => {
  const out = test.info().outputPath('results')
  const flags =
    '--workers 4 --steps 20 --train-images 200 --test-images 10 --batch-size 4 --evaluate-every 10 --backend simd --json'
  const { code, output, errors } = await runLab(
    'run',
    '--headless-workers',
    ...flags.split(' '),
    '--out',
    out,
  )
  expect(code, errors).toBe(0)
  const summary = JSON.parse(output)
  const [folder] = await readdir(out)
  expect(await readdir(path.join(out, folder))).toEqual([
    'config.json',
    'metrics.jsonl',
    'model.safetensors',
    'saved-run.npz',
    'summary.json',
    'workers.csv',
  ])
  const simulated = await runLab('simulate', ...flags.split(' '), '--out', out)
  const { parametersSha256, accuracy } = JSON.parse(simulated.output)
  expect(summary).toMatchObject({ status: 'finished', steps: 20, parametersSha256, accuracy })
})
