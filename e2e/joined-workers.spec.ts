/* A checkpoint holds the workers that have joined its run, and the run goes on with all of them. */

import { cp, readdir } from 'node:fs/promises'
import path from 'node:path'
import { makeResultsFolder, recordRun } from '../src/cli/runs/results.ts'
import { TabCluster } from '../src/cli/tabs/tab-cluster.ts'
import { parseRunConfig } from '../src/engine/index.ts'
import { runLab } from './command-line.ts'
import { expect, quickRun, Tab, test } from './lab-fixture.ts'

const STEPS = 50
/** With gradient tracking, the states fit together only if no worker is missing. */
const config = parseRunConfig({
  ...quickRun,
  algorithm: { id: 'gt-dsum', localSteps: 1 },
  workers: 2,
  steps: STEPS,
  evaluateEvery: 0,
  backend: 'simd',
})
/** The run must last until the third worker has joined. */
const SLOW_STEP_MS = 3_000

async function waitForThirdWorker(host: Tab): Promise<void> {
  const hasStep = async () =>
    (await host.metrics()).some(({ type, rank }) => type === 'step' && rank === 2)
  await expect.poll(hasStep, { timeout: 200_000 }).toBe(true)
}

test('lab run saves a worker from another browser, and resumes with all three @slow', async ({
  browser,
  page,
}) => {
  const root = test.info().outputPath('results')
  await makeResultsFolder(root)
  const cluster = await TabCluster.open(browser, { count: 2, drawnCount: 0, offersBackbone: false })
  const host = new Tab(cluster.pages[0])
  await host.slowDown(SLOW_STEP_MS)
  const interrupt = new AbortController()
  const progress = { handleEvent() {}, finish() {} }
  const training = recordRun({ root, progress, signal: interrupt.signal }, (recorder) =>
    cluster.train(config, recorder),
  )
  await host.waitForStep(1)
  await page.goto(cluster.url)
  await waitForThirdWorker(host)
  interrupt.abort()
  await training.finally(() => cluster.close())
  await page.close()

  const folder = path.join(root, (await readdir(root))[0])
  const copy = test.info().outputPath('copy')
  await cp(folder, copy, { recursive: true })
  const simulated = await runLab('simulate', '--resume', folder)
  expect(simulated.errors).toContain('further workers have joined')
  const inTabs = await runLab('run', '--json', '--resume', folder)
  expect(inTabs.code, inTabs.errors).toBe(0)
  const headless = await runLab('run', '--json', '--resume', copy, '--headless-workers')
  expect(headless.code, headless.errors).toBe(0)
  expect(JSON.parse(headless.output)).toMatchObject({
    parametersSha256: JSON.parse(inTabs.output).parametersSha256,
    config: { workers: 2 },
    workers: [{ steps: STEPS }, { steps: STEPS }, { steps: STEPS }],
  })
})

test('the dashboard saves a worker that has joined, and continues with the same hash @slow', async ({
  openTabs,
}) => {
  const file = test.info().outputPath('run.npz')
  const [host] = await openTabs(2, '', 1)
  await host.slowDown(SLOW_STEP_MS)
  await host.start(config)
  await host.waitForStep(1)
  await openTabs(1, '', 0)
  await waitForThirdWorker(host)
  await host.saveRun(file)
  await host.slowDown(0)
  await host.waitForPhase('finished')
  const uninterrupted = await host.summary()
  expect(await host.finishRun(file)).toMatchObject({
    parametersSha256: uninterrupted?.parametersSha256,
    workers: [{ steps: STEPS }, { steps: STEPS }, { steps: STEPS }],
  })
})
