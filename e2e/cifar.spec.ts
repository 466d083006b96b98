import { readdir } from 'node:fs/promises'
import type { RunSummary } from '../src/cluster/index.ts'
import { hasCifar, runLab } from './command-line.ts'
import { expect, test } from './lab-fixture.ts'

const run =
  '--dataset cifar10 --partition dirichlet --alpha 0.5 --model cnn-tiny --topology ring --algorithm d-sum --local-steps 1 --batch-size 16 --learning-rate 0.02 --backend simd'
const inTabs = '--workers 8 --train-images 800 --test-images 200 --steps 6 --evaluate-every 3'
const learning =
  '--workers 3 --train-images 10000 --test-images 1000 --steps 150 --evaluate-every 0'

test('eight tabs of one browser train on real CIFAR-10, and the simulation gives the same parameters to the last bit @slow', async () => {
  test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
  const testInfo = test.info()
  const tabs = await lab('run', inTabs, testInfo.outputPath('tabs'))
  const simulated = await lab('simulate', inTabs, testInfo.outputPath('simulated'))
  expect(tabs).toMatchObject({ status: 'finished', steps: 6 })
  expect(tabs.workers).toHaveLength(8)
  expect(tabs.parametersSha256).toBe(simulated.parametersSha256)
  expect(tabs.accuracy).toEqual(simulated.accuracy)
  expect(tabs.sentBytes.payload).toBe(simulated.sentBytes.payload)
  const [folder] = await readdir(testInfo.outputPath('tabs'))
  expect((await readdir(testInfo.outputPath('tabs', folder))).sort()).toEqual([
    'config.json',
    'dashboard.png',
    'metrics.jsonl',
    'model.safetensors',
    'saved-run.npz',
    'summary.json',
    'workers.csv',
  ])
})

test('three workers learn real CIFAR-10', async () => {
  test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
  const { accuracy } = await lab('simulate', learning, test.info().outputPath('learning'))
  expect(accuracy?.averaged).toBeGreaterThan(0.35)
})

/** Runs a command with --json, and resolves with the summary on its last line. */
async function lab(command: 'run' | 'simulate', flags: string, out: string): Promise<RunSummary> {
  const { code, output, errors } = await runLab(
    command,
    ...run.split(' '),
    ...flags.split(' '),
    '--json',
    '--out',
    out,
  )
  expect(code, errors).toBe(0)
  return JSON.parse(output.trimEnd().split('\n').at(-1) ?? '')
}
