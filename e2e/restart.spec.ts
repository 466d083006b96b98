/*
 * Real browsers with a profile on disk, which are killed or closed in the middle of a run in tabs.
 */

import { type BrowserContext, chromium } from '@playwright/test'
import { chromiumFlags, findChromium } from '../setup/chromium.mjs'
import type { StoredRun } from '../src/app/record/past-runs/stored-run.ts'
import { openTabs } from '../src/cli/tabs/pages.ts'
import { TabCluster } from '../src/cli/tabs/tab-cluster.ts'
import { listWholeSteps } from '../src/cluster/index.ts'
import { CONFIG_VERSION, type RunConfigInput, resolveConfig } from '../src/engine/index.ts'
import { inNode } from './in-node.ts'
import { entriesIn, expect, findPrimaryButtons, Tab, test } from './lab-fixture.ts'

const block = [{ op: 'conv', out: 8, stride: 2 }, { op: 'batch-norm' }, { op: 'relu' }]
/**
 * The main job's recipe, with its tracking, compression, whitening and freeze, on a small network.
 */
const settings = {
  version: CONFIG_VERSION,
  recipe: 'cifar10-resnet20',
  dataset: 'shapes10',
  model: 'own-layers',
  layers: JSON.stringify([...block, ...block, { op: 'mean-pool' }]),
  trainImages: 200,
  testImages: 20,
  calibrationImages: 8,
  steps: 300,
  batchSize: 2,
  evaluateEvery: 0,
  backend: 'simd',
} as RunConfigInput

let context: BrowserContext
test.afterEach(() => context?.close())

/** Opens the browser with this test's profile. Only the last tab draws, and it is not the host. */
async function openBrowser(url: string, count: number): Promise<Tab[]> {
  context = await chromium.launchPersistentContext(test.info().outputPath('profile'), {
    executablePath: findChromium() ?? undefined,
    args: chromiumFlags,
  })
  const address = `${url}?simulated=false`
  const beside =
    count > 1 ? await openTabs(context, address, { count: count - 1, drawnCount: 0 }) : []
  const pages = await openTabs(context, address, { count: 1, drawnCount: 1, existingPages: beside })
  await pages[count - 1].bringToFront()
  return pages.map((page) => new Tab(page))
}

async function killBrowser(): Promise<void> {
  const session = await context.browser()?.newBrowserCDPSession()
  const { processInfo = [] } = (await session?.send('SystemInfo.getProcessInfo')) ?? {}
  const closed = context.waitForEvent('close')
  for (const { id, type } of processInfo) if (type === 'browser') process.kill(id, 'SIGKILL')
  await closed
}

/** Waits until a run is stored with a whole checkpoint after this step, and returns its step. */
async function waitForCheckpoint({ page }: Tab, afterStep: number): Promise<number> {
  const findStep = async () => {
    const states = (await entriesIn(page, 'tabswarm', 'checkpointParts')) as { steps: number }[]
    const runs = (await entriesIn(page, 'tabswarm', 'runs')) as StoredRun[]
    const runId = await page.evaluate(() => window.lab.state().run?.id)
    const coveredStep = Math.min(
      ...(runs.find(({ id }) => id === runId)?.coverage?.lastSteps ?? [0]),
    )
    const parts = states.map(({ steps: step }, worker) => ({ step, worker }))
    return Math.max(0, ...listWholeSteps(parts, 2).filter((step) => step <= coveredStep))
  }
  await expect.poll(findStep, { timeout: 120_000 }).toBeGreaterThan(afterStep)
  return findStep()
}

test('a run survives two kills of its browser with the same hash, and its model survives a reload @slow', async ({
  server,
}) => {
  const findOffer = ({ page }: Tab) => page.getByRole('region', { name: 'Interrupted run' })
  const [firstHost] = await openBrowser(server.url, 2)
  await firstHost.slowDown(500)
  await firstHost.start(settings)
  await firstHost.waitForStep(1)
  const firstStep = await waitForCheckpoint(firstHost, 0)
  await killBrowser()

  const [host] = await openBrowser(server.url, 1)
  await host.slowDown(500)
  await expect(findOffer(host)).toContainText(`Continue from step ${firstStep} of 300?`)
  await expect(findPrimaryButtons(host.page)).toHaveText(['Open 1 more tab and continue'])
  const opened = context.waitForEvent('page')
  await findPrimaryButtons(host.page).click()
  const other = new Tab(await opened)
  const secondStep = await waitForCheckpoint(host, firstStep)
  await expect.poll(() => entriesIn(host.page, 'tabswarm', 'runs')).toHaveLength(1)
  expect((await other.state()).run).toMatchObject({ simulated: false, workers: 2 })
  expect(await other.metrics()).toContainEqual(expect.objectContaining({ type: 'step', step: 1 }))
  await killBrowser()

  const [hidden, alone] = await openBrowser(server.url, 2)
  await expect(findPrimaryButtons(alone.page)).toHaveText(['Continue'])
  await hidden.page.close()
  await expect(findOffer(alone)).toContainText(
    `step ${secondStep} of 300? It needs 2 tabs, and this room has 1.`,
  )
  await findOffer(alone).getByRole('button', { name: 'Continue simulated' }).click()
  await alone.waitForPhase('finished')
  const summary = await alone.summary()
  if (!summary) throw new Error('a finished run has no summary')
  const uninterrupted = await inNode(summary)
  expect(summary).toMatchObject({
    parametersSha256: uninterrupted.parametersSha256,
    sentBytes: { payload: uninterrupted.sentBytes.payload },
    warnings: [],
  })

  const { page } = alone
  const readModel = () => page.evaluate(() => window.lab?.model())
  const model = await readModel()
  expect(model).toBeTruthy()
  await page.getByRole('tab', { name: 'Runs' }).click()
  await expect(page.locator('.run-facts')).toHaveText([/finished.*model kept/])
  await page.reload()
  await expect.poll(readModel).toBe(model)
  expect(await entriesIn(page, 'tabswarm', 'checkpointParts')).toEqual([])
})

test('a script’s run survives crashed tabs before and after its first checkpoint, with the same hash @slow', async ({
  browser,
  server,
}) => {
  const cluster = await TabCluster.open(browser, {
    count: 2,
    drawnCount: 0,
    lab: new URL(server.url),
    offersBackbone: false,
  })
  const getTab = (rank: number) => new Tab(cluster.pages[rank])
  const crash = ({ page }: Tab) => page.goto('chrome://crash').catch(() => {})
  try {
    const steps: number[] = []
    let recoveries = 0
    await getTab(0).slowDown(500)
    const { version: _, ...chosen } = settings as Record<string, unknown>
    const training = cluster.train(resolveConfig({ ...chosen, workers: 2 }).config, {
      signal: new AbortController().signal,
      onEvent(event) {
        if (event.type === 'step' && event.rank === 1) steps.push(event.step)
      },
      onRecovery() {
        recoveries++
        if (recoveries === 1) void getTab(0).slowDown(500)
      },
    })
    const disturb = async () => {
      await getTab(0).waitForStep(1)
      await crash(getTab(1))
      await expect.poll(() => recoveries, { timeout: 120_000 }).toBe(1)
      const step = await waitForCheckpoint(getTab(0), 0)
      await getTab(0).waitForStep(step + 3)
      await crash(getTab(0))
    }
    const [{ summary }] = await Promise.all([training, disturb()])
    const undisturbed = await inNode(summary)
    expect(summary).toMatchObject({
      status: 'finished',
      parametersSha256: undisturbed.parametersSha256,
      sentBytes: { payload: undisturbed.sentBytes.payload },
      warnings: [
        expect.stringMatching(/from its start/),
        expect.stringMatching(/from its checkpoint at step \d+/),
      ],
    })
    expect(steps).toEqual(Array.from({ length: 300 }, (_, index) => index + 1))
  } finally {
    await cluster.close()
  }
})
