/*
 * Real browsers with a profile on disk, which are killed or closed in the middle of a run in tabs.
 */

import { TabCluster } from '../src/cli/tabs/tab-cluster.ts'
import { CONFIG_VERSION, type RunConfigInput, resolveConfig } from '../src/engine/index.ts'
import { inNode } from './in-node.ts'
import { entriesIn, expect, findPrimaryButtons, Tab, test } from './lab-fixture.ts'
import { ProfileBrowser } from './profile-browser.ts'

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

let browser: ProfileBrowser | undefined
test.afterEach(() => browser?.close())

const countRuns = async ({ page }: Tab) => (await entriesIn(page, 'tabswarm', 'runs')).length

test('a run survives a kill of its browser and two stops with the same hash, and its model survives a reload @slow', async ({
  server,
}) => {
  const findOffer = ({ page }: Tab) => page.getByRole('region', { name: 'Interrupted run' })
  const stopAfter = async (tab: Tab, step: number) => {
    await tab.waitForPhase('running')
    await tab.waitForStep(step)
    await tab.call('stop')
    await tab.waitForPhase('stopped')
    const lastStep = (await tab.state()).run?.step ?? 0
    await expect(findOffer(tab)).toContainText(`Continue from step ${lastStep} of 300?`)
    return lastStep
  }
  browser = new ProfileBrowser(server.url)
  await browser.launch()
  const [firstHost] = [await browser.openTab(), await browser.openTab()]
  await expect.poll(() => firstHost.memberCount()).toBe(2)
  await firstHost.slowDown(200)
  await firstHost.start(settings)
  await expect.poll(() => entriesIn(firstHost.page, 'tabswarm', 'checkpointParts')).toHaveLength(2)
  await expect.poll(() => countRuns(firstHost)).toBe(1)
  await browser.kill()

  await browser.launch()
  const host = await browser.openTab()
  await host.slowDown(200)
  await expect(findPrimaryButtons(host.page)).toHaveText(['Open 1 more tab and continue'])
  const opened = browser.context.waitForEvent('page')
  await findPrimaryButtons(host.page).click()
  const alone = new Tab(await opened)
  const firstStep = await stopAfter(alone, 10)
  await expect(findPrimaryButtons(alone.page)).toHaveText(['Continue'])
  await findPrimaryButtons(alone.page).click()
  await stopAfter(alone, firstStep + 5)
  expect(await countRuns(alone)).toBe(1)
  await host.page.close()
  await expect(findOffer(alone)).toContainText('It had 2 tabs, and this room has 1.')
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

test('a script’s run survives the crashes of a tab and of its host, with the same hash @slow', async ({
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
      await expect
        .poll(() => entriesIn(getTab(0).page, 'tabswarm', 'checkpointParts'))
        .toHaveLength(2)
      await expect.poll(() => countRuns(getTab(0))).toBe(1)
      await crash(getTab(1))
      await expect.poll(() => recoveries, { timeout: 120_000 }).toBe(1)
      await getTab(0).waitForStep(steps.length + 3)
      await crash(getTab(0))
    }
    const [{ summary }] = await Promise.all([training, disturb()])
    const undisturbed = await inNode(summary)
    expect(summary).toMatchObject({
      status: 'finished',
      parametersSha256: undisturbed.parametersSha256,
      sentBytes: { payload: undisturbed.sentBytes.payload },
      warnings: [
        expect.stringMatching(/from its checkpoint at step \d+/),
        expect.stringMatching(/from its checkpoint at step \d+/),
      ],
    })
    expect(steps).toEqual(Array.from({ length: 300 }, (_, index) => index + 1))
  } finally {
    await cluster.close()
  }
})
