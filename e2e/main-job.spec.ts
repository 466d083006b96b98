import type { Page } from '@playwright/test'
import { simulate } from '../src/cli/library.ts'
import { type MetricEvent, parseRunConfig } from '../src/engine/index.ts'
import { toFlag } from '../src/library/index.ts'
import { hasCifar, runLab } from './command-line.ts'
import { expect, Tab, test } from './lab-fixture.ts'

// What the lab is for: tabs that train ResNet20 or a ViT on non-IID CIFAR, chosen with a few
// clicks.

const banner = (page: Page) => page.getByRole('banner')

async function choose(page: Page, field: string, option: RegExp): Promise<void> {
  await page.getByRole('combobox', { name: field, exact: true }).click()
  await page.getByRole('option', { name: option }).first().click()
}

async function simulateUntilEvaluated(settings: Parameters<typeof simulate>[0]) {
  const events: MetricEvent[] = []
  for await (const event of simulate(settings)) {
    events.push(event as MetricEvent)
    if (event.type === 'evaluation' && event.step > 0 && event.averagedAccuracy !== null)
      return { events, accuracy: event.averagedAccuracy }
  }
  throw new Error('the run has ended without an evaluation')
}

/** The last of them comes after a round of gossip. */
const COMPARED_STEPS = 5

const listFirstLosses = (events: MetricEvent[]) =>
  events
    .flatMap((event) =>
      event.type === 'step' && event.step <= COMPARED_STEPS
        ? `${event.rank} ${event.step} ${event.loss}`
        : [],
    )
    .sort()

const measuringTest = test.extend({ measuresPace: true })

for (const { model, option } of [
  { model: 'resnet20-gn', option: /^ResNet20 \(GroupNorm/ },
  { model: 'vit', option: /ViT/ },
])
  measuringTest(
    `with nothing set but CIFAR-10 and ${model}, four tabs take the simulator’s steps, and the simulator learns @slow`,
    async ({ openTabs }) => {
      test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
      test.setTimeout(30 * 60_000)
      expect((await runLab('datasets', 'cifar10')).code).toBe(0)
      const config = parseRunConfig({ dataset: 'cifar10', model, workers: 4 })
      const [first, ...others] = await openTabs(4, '', 1)
      const { page } = first
      await choose(page, 'Data set', /^CIFAR-10$/)
      await choose(page, 'Model', option)
      await expect(page.getByRole('radio', { name: 'Short' })).toBeChecked()
      await expect(
        page.getByText(/^This run takes about \d+ (seconds|minutes|hours) on this device’s CPU/),
      ).toBeVisible()
      await expect(page.locator('.field:has([name=alpha])')).toContainText(/\d\.\d classes/)
      await page.getByText(/^Full/).click()
      await expect(banner(page)).toContainText(`${(10 * config.steps).toLocaleString('en')} steps`)
      await page.getByText('Short', { exact: true }).click()
      await page.getByRole('button', { name: 'Start', exact: true }).click()

      await expect
        .poll(async () => listFirstLosses(await first.metrics()), { timeout: 300_000 })
        .toHaveLength(4 * COMPARED_STEPS)
      await first.call('stop')
      for (const tab of [first, ...others]) await tab.waitForPhase('stopped')
      expect((await first.summary())?.config).toMatchObject(config)

      // The whole epoch takes minutes. With the rate of another model, the ViT diverges long before
      // the first evaluation.
      const simulated = await simulateUntilEvaluated({
        dataset: 'cifar10',
        model,
        workers: 4,
        ownModelTests: 10,
        testImages: 300,
        evaluateAveraged: 'always',
        evaluateEvery: 0.32 * config.evaluateEvery,
      })
      expect(listFirstLosses(await first.metrics())).toEqual(listFirstLosses(simulated.events))
      expect(simulated.accuracy).toBeGreaterThan(0.15)
    },
  )

test('a tab that opens during the race trains with the first one after one click, and not with the race’s settings', async ({
  browser,
  server,
}) => {
  const context = await browser.newContext()
  const first = new Tab(await context.newPage())
  await first.page.goto(server.url)
  await first.page.getByRole('button', { name: /^A toy example/ }).click()
  await first.page.getByRole('button', { name: 'Start' }).click()
  await first.waitForStep(1)
  await first.call('pause')
  await first.page.keyboard.press('Escape')

  const second = new Tab(await context.newPage())
  await second.page.goto(server.url)
  await expect(first.page.getByRole('button', { name: 'Train in 2 tabs' })).toBeVisible()
  await expect(banner(second.page)).toContainText(
    'Start: 2 workers, Tiny CNN on Shapes-10, 200 steps',
  )
  await second.page.getByRole('button', { name: 'Start', exact: true }).click()
  for (const tab of [first, second])
    await expect
      .poll(async () => (await tab.state()).run)
      .toMatchObject({ simulated: false, workers: 2 })
  expect((await first.summary())?.config).toMatchObject(parseRunConfig({ workers: 2 }))
  expect([...first.problems, ...second.problems]).toEqual([])
  await context.close()
})

test('a simulation that somebody has started gives way to a second tab only on request, which takes one click', async ({
  openTabs,
  context,
  server,
}) => {
  const [first] = await openTabs(1, '?simulated=true&workers=2&steps=100000&v=6')
  await first.page.getByRole('button', { name: 'Start', exact: true }).first().click()
  await first.waitForStep(1)
  await first.call('pause')

  const second = new Tab(await context.newPage())
  await second.page.goto(server.url)
  await expect(second.page.getByRole('contentinfo')).toContainText(
    'Another tab of this browser is busy with simulated workers',
  )
  expect((await first.state()).run).toMatchObject({ simulated: true, phase: 'paused' })
  await second.page.getByRole('button', { name: 'Train in 2 tabs' }).click()
  for (const tab of [first, second])
    await expect
      .poll(async () => (await tab.state()).run)
      .toMatchObject({ simulated: false, workers: 2 })
  await expect(second.page.getByRole('button', { name: 'Train in 2 tabs' })).toHaveCount(0)
})

test('what a newcomer has chosen while alone is what the tabs train when a second one opens', async ({
  context,
  server,
}) => {
  const page = await context.newPage()
  await page.goto(server.url)
  await choose(page, 'Model', /ViT/)
  await expect(banner(page)).toContainText(/Start: 6 simulated workers, .*ViT/)
  await (await context.newPage()).goto(server.url)
  await expect(banner(page)).toContainText(/Start: 2 workers, .*ViT/)
})

test('the form follows a fifth tab, warns of a poor graph, and the tabs train what it shows, as the simulator does @slow', async ({
  openTabs,
}) => {
  const small = {
    dataset: 'shapes10',
    trainImages: 400,
    testImages: 10,
    steps: 3,
    calibrationImages: 10,
  }
  const chosen = { recipe: 'cifar10-resnet20', backend: 'int16', ...small }
  const query = `?${new URLSearchParams(chosen as never)}`
  const [first] = await openTabs(4, query, 1)
  const { page } = first
  const topology = page.getByRole('combobox', { name: 'Topology', exact: true })
  const field = page.locator('.field').filter({ has: topology })
  await expect(topology).toHaveValue(/ring/i)
  await openTabs(1, query, 0)
  await expect(topology).toHaveValue('Kautz graph')
  await expect(field).toContainText('for this many workers')

  await choose(page, 'Topology', /chain/i)
  await expect(page.locator('.settings-notes')).toContainText('5 workers mix slowly')
  await field.getByRole('button', { name: /^Back to Kautz/ }).click()
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await first.waitForPhase('finished')

  const flags = Object.entries({ ...chosen, workers: 5 }).map(
    ([name, value]) => `${toFlag(name)}=${value}`,
  )
  const { config, parametersSha256 } = JSON.parse(
    (await runLab('simulate', ...flags, '--json', '--out', test.info().outputPath())).output,
  )
  expect(config).toMatchObject({ topology: 'kautz' })
  expect(await first.summary()).toMatchObject({ config, parametersSha256 })
})
