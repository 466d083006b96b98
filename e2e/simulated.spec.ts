import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { Page } from '@playwright/test'
import { inNode } from './in-node.ts'
import { entriesIn, expect, openMoreExports, quickRun, Tab, test } from './lab-fixture.ts'

test('one tab shows how data would be dealt, and trains a simulated cluster that can be paused and survives a reload, to the parameters of a simulation in Node @slow', async ({
  openTabs,
}) => {
  const query = new URLSearchParams({
    trainImages: '600',
    testImages: '100',
    steps: '300',
    batchSize: '8',
    evaluateEvery: '100',
  })
  const [tab] = await openTabs(
    1,
    `?${query}&learningRate=0.02&algorithm.localSteps=3&topology=chain&backend=simd&evaluateAveraged=always`,
  )
  const { page } = tab
  await page.getByText('Simulated here').click()
  await page.getByRole('textbox', { name: 'Workers' }).fill('4')
  await expect(page).toHaveURL(/simulated=true/)
  const planned = await dealsData(page)
  await page.getByRole('button', { name: 'Start' }).click()

  await tab.waitForStep(3)
  await page.getByRole('button', { name: 'Pause' }).click()
  await tab.waitForPhase('paused')
  const paused = (await tab.state()).run
  expect(paused).toMatchObject({ simulated: true, phase: 'paused' })
  expect((paused?.step ?? 1) % 3).toBe(0)
  const steps = (await tab.metrics()).filter((event) => event.type === 'step')
  for (const rank of [0, 1, 2, 3])
    expect(steps.findLast((event) => event.rank === rank)?.step).toBe(paused?.step)
  await page.getByRole('button', { name: 'Step', exact: true }).click()
  await expect
    .poll(async () => (await tab.state()).run)
    .toMatchObject({ phase: 'paused', step: (paused?.step ?? 0) + 3 })

  const file = test.info().outputPath('run.npz')
  await tab.saveRun(file)

  const swarm = page.getByRole('region', { name: 'Swarm' })
  await swarm.getByRole('button', { name: 'Details' }).click()
  await expect(
    swarm.getByRole('listitem').filter({ hasText: 'simulated' }).filter({ hasText: 'rank' }),
  ).toHaveCount(4)
  await expect(page.getByRole('list', { name: 'Workers' }).getByRole('listitem')).toHaveText(
    [0, 1, 2, 3].map((rank) => `Worker ${rank}`),
  )
  await expect(page.getByRole('group', { name: 'chain, 4 workers' })).toBeVisible()
  // From the first evaluation on, there is a column for the averaged model, too. A busy machine may
  // pause only after it.
  const columns = (paused?.step ?? 0) + 3 < 100 ? 5 : 6
  await expect(
    page.getByRole('region', { name: / by class and worker$/ }).getByRole('columnheader'),
  ).toHaveCount(columns)

  await isKept(page)
  await page.getByRole('button', { name: 'Resume' }).click()
  await continuesAfterReload(tab, (paused?.step ?? 0) + 3)
  await tab.waitForPhase('finished')
  expect((await tab.metrics()).filter((event) => event.type === 'step')).toHaveLength(4 * 300)
  // There is a column for each worker, and one for the averaged model.
  const byClass = page.getByRole('region', { name: 'Test accuracy by class and worker' })
  await expect(byClass.getByRole('columnheader')).toHaveText([
    'class',
    'Worker 0',
    'Worker 1',
    'Worker 2',
    'Worker 3',
    'all',
  ])
  await expect(byClass.getByRole('row')).toHaveCount(11)
  const summary = await tab.summary()
  expect(summary).toMatchObject({ status: 'finished', simulated: true, steps: 300 })
  if (!summary) throw new Error('a finished run has no summary')
  const expected = await inNode(summary)
  expect(summary.parametersSha256).toBe(expected.parametersSha256)
  expect(summary.accuracy).toEqual(expected.accuracy)
  expect(summary.sentBytes).toEqual(expected.sentBytes)

  await page.getByText('Counts', { exact: true }).click()
  expect(await shardCells(page).allTextContents(), 'what the workers have made of it').toEqual(
    planned,
  )

  await seesPredictions(page)
  await seesWhereTheTimeGoes(page)
  await page.getByRole('tab', { name: 'Charts' }).click()

  await openMoreExports(page)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByText('JSON Lines').click(),
  ])
  const [header] = (await readFile(await download.path(), 'utf8')).split('\n')
  expect(JSON.parse(header)).toMatchObject({
    type: 'header',
    simulated: true,
    config: { workers: 4, steps: 300 },
  })

  const [offline] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Try it on your own images' }).click(),
  ])
  const [, model] =
    (await readFile(await offline.path(), 'utf8')).match(/id="model">(.*)<\/script>/) ?? []
  const weights = Buffer.from(JSON.parse(model).weights, 'base64')
  expect(createHash('sha256').update(weights).digest('hex')).toBe(expected.parametersSha256)

  // The checkpoint has the same result, and also the metrics from before it was saved.
  const { parametersSha256, accuracy, sentBytes } = expected
  expect(await tab.finishRun(file)).toMatchObject({ parametersSha256, accuracy, sentBytes })
  expect((await tab.metrics()).filter((event) => event.type === 'step')).toHaveLength(4 * 300)
  await page.getByRole('button', { name: 'Reset' }).click()
  // Without a run, the charts explain what they will show, and the numbers say that there is no
  // data.
  await expect(page.getByText('No data yet: press Start')).toHaveCount(1)
  await expect(page.getByText('Every worker trains the same network')).toBeVisible()
  await expect(page).not.toHaveURL(/simulated/)
  await page.getByRole('button', { name: 'Undo' }).click()
  await expect(page).toHaveURL(/topology=chain.*simulated=true/)
  await expect(page.getByRole('region', { name: 'Recording' })).toContainText('chain, 4 workers')

  // Another algorithm in the form shows its own equations, and those of the run are one click away.
  await page.getByRole('tab', { name: 'Update rule' }).click()
  await expect(page.getByRole('region', { name: 'D-SUM', exact: true })).toBeVisible()
  await page.getByRole('combobox', { name: 'Algorithm' }).click()
  await page.keyboard.type('scaffold')
  await page.keyboard.press('Enter')
  await expect(page.getByRole('region', { name: 'SCAFFOLD', exact: true })).toBeVisible()
  await page.getByText('This run: D-SUM').click()
  await expect(page.getByRole('region', { name: 'D-SUM', exact: true })).toBeVisible()
})

const shardCells = (page: Page) =>
  page.getByRole('region', { name: 'Images by class and worker' }).getByRole('cell')

/**
 * Moves the slider for the data, which redraws the shards of the next run. Returns their sizes by
 * class.
 */
async function dealsData(page: Page): Promise<string[]> {
  const slider = page.getByRole('slider', { name: /Dirichlet/ })
  const largest = async () => Math.max(...(await shardCells(page).allTextContents()).map(Number))
  await slider.press('Home')
  await expect(page).toHaveURL(/alpha=100/)
  await expect.poll(largest, 'nearly even: 150 images of ten classes each').toBeLessThan(23)
  const { x = 0, y = 0, height = 0 } = (await slider.boundingBox()) ?? {}
  await page.mouse.move(x + 4, y + height / 2)
  await page.mouse.down()
  for (const distance of [40, 120, 220]) await page.mouse.move(x + distance, y + height / 2)
  await page.mouse.up()
  await expect(slider, 'it can be dragged in one go').not.toHaveAttribute('aria-valuetext', '100')
  await slider.press('End')
  await expect.poll(largest, 'skewed: all 60 of a class with one worker').toBe(60)
  return shardCells(page).allTextContents()
}

/** Waits until the browser has stored the run, which is still under way, with its metrics. */
const isKept = (page: Page) =>
  expect.poll(() => entriesIn(page, 'tabswarm', 'runs')).toHaveLength(1)

/**
 * Reloads the page during its run, which one of two tabs then continues from the step that was
 * stored last.
 */
async function continuesAfterReload({ page }: Tab, step: number): Promise<void> {
  await page.reload()
  const offer = page.getByRole('status').getByRole('region', { name: 'Interrupted run' })
  await expect(offer).toContainText(`Continue from step ${step} of 300?`)
  const other = await page.context().newPage()
  await other.goto(page.url())
  const otherOffer = other.getByRole('region', { name: 'Interrupted run' })
  await expect(otherOffer).toBeVisible()
  await page.bringToFront()
  await offer.getByRole('button', { name: 'Continue' }).press('Enter')
  await expect(offer).toHaveCount(0)
  await expect(page.getByRole('tab', { name: 'Charts' })).toBeFocused()
  await otherOffer.getByRole('button', { name: 'Continue' }).click()
  await expect(other.getByText('Another tab has already continued this run.').first()).toBeVisible()
  await other.close()
}

async function seesPredictions(page: Page): Promise<void> {
  await page.getByRole('tab', { name: 'Predictions' }).click()
  const strip = page.getByRole('region', { name: 'Test images' })
  await expect(strip.getByRole('listitem')).toHaveCount(12)
  await expect(strip.getByText('%')).toHaveCount(24)
  const colors = await strip
    .getByRole('img')
    .first()
    .evaluate(
      (canvas: HTMLCanvasElement) =>
        new Set(canvas.getContext('2d')?.getImageData(0, 0, 32, 32).data).size,
    )
  expect(colors).toBeGreaterThan(20)
  await page.getByLabel('Whose predictions').selectOption('Worker 2')
  await expect(
    page.getByRole('region', { name: 'Images of Worker 2' }).getByRole('img'),
  ).toHaveCount(24)

  const confusion = page.getByRole('region', { name: 'Confusion matrix' })
  await confusion.getByText('avg. model').click()
  const cells = confusion.getByRole('gridcell')
  await expect(cells).toHaveCount(100)
  expect((await cells.allTextContents()).reduce((sum, count) => sum + Number(count), 0)).toBe(100)
  await cells.first().focus()
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('ArrowRight')
  await expect(
    confusion.getByText(/images of class square are recognized: \d+\.\d %/),
  ).toBeVisible()
}

async function seesWhereTheTimeGoes(page: Page): Promise<void> {
  await page.getByRole('tab', { name: 'Workers' }).click()
  const results = page.getByRole('region', { name: 'Results of every worker' }).getByRole('table')
  await expect(results.getByRole('columnheader').last()).toHaveAccessibleName(/Worker 3$/)
  await expect(results.getByRole('row', { name: /^300 / }).getByRole('cell')).toHaveText(
    Array(5).fill(/^\d+\.\d$/),
  )
  await page.getByText('To the mean').click()
  await expect(results.getByRole('row', { name: /^300 / }).getByRole('cell')).toHaveCount(4)
  const bars = page.getByRole('list', { name: 'Where the time goes' }).getByRole('img')
  await expect(bars).toHaveCount(4)
  await bars.nth(2).focus()
  await page.keyboard.press('Tab')
  await expect(page.getByRole('tooltip')).toHaveText(
    /compute .* ms .*encode .* ms .*send .* ms .*wait .* ms/,
  )
  await expect(
    page.getByRole('group', { name: /^Gradient dissimilarity at step 300: gradients/ }),
  ).toBeVisible()
}

test('a browser without WebRTC says that it is alone, and trains simulated workers; one with a full disk says that it cannot keep the run', async ({
  page,
  server,
}) => {
  const devTools = await page.context().newCDPSession(page)
  await devTools.send('Storage.overrideQuotaForOrigin', {
    origin: new URL(server.url).origin,
    quotaSize: 1_000,
  })
  await page.addInitScript(() => Reflect.deleteProperty(globalThis, 'RTCPeerConnection'))
  await page.goto(`${server.url}?workers=2&trainImages=100&testImages=20&steps=4&batchSize=4`)
  await expect(
    page.getByRole('region', { name: 'Swarm' }).getByText('This browser keeps its tabs apart'),
  ).toBeVisible()
  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await new Tab(page).waitForPhase('finished')
  const reason =
    /could not be stored in this browser: the browser has no more room for this page \(.* kB needed\)\. Delete runs/
  await expect(page.locator('.notices').getByText(reason)).toBeVisible()

  await page.getByRole('button', { name: 'Free space or download' }).click()
  const download = page.waitForEvent('download')
  await page.getByRole('button', { name: /^Download “/ }).click()
  expect((await download).suggestedFilename()).toMatch(/\.zip$/)
  await devTools.send('Storage.overrideQuotaForOrigin', { origin: new URL(server.url).origin })
  await page.getByRole('button', { name: 'Try again' }).click()
  await expect.poll(() => entriesIn(page, 'tabswarm', 'models')).toHaveLength(1)
  await expect(page.getByRole('button', { name: 'Try again' })).toHaveCount(0)
})

test('a training worker that hangs can be restarted, and one that is only busy is left alone', async ({
  context,
  server,
}) => {
  const tab = new Tab(await context.newPage())
  const { page } = tab
  await page.clock.install()
  await page.goto(server.url)
  await tab.state()
  await tab.start({ ...quickRun, workers: 2, steps: 100_000 }, { simulated: true })
  const warning = page.getByText('Training has not answered in this tab for a minute.')
  for (let seconds = 0; seconds <= 120; seconds += 10) {
    await tab.waitForStep(((await tab.state()).run?.step ?? 0) + 1)
    await page.clock.fastForward(10_000)
  }
  await expect(warning).toHaveCount(0)

  const [worker] = page.workers()
  worker
    .evaluate(() => {
      for (;;);
    })
    .catch(() => {})
  await expect
    .poll(async () => {
      await page.clock.fastForward(10_000)
      return warning.count()
    })
    .toBe(1)
  await page.getByRole('button', { name: 'Restart training' }).click()
  await expect
    .poll(async () => (await tab.state()).run)
    .toMatchObject({ phase: 'failed', message: expect.stringContaining('did not answer') })
  await tab.showsNextRun(() => tab.start({ ...quickRun, workers: 2 }, { simulated: true }))
  await tab.waitForPhase('finished')
})
