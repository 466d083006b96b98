import { readdir, readFile } from 'node:fs/promises'
import type { Page } from '@playwright/test'
import { parse } from 'csv-parse/sync'
import { unzipSync } from 'fflate'
import { violations } from './axe.ts'
import { hasCifar, runLab } from './command-line.ts'
import { expect, findPrimaryButtons, quickRun, Tab, test } from './lab-fixture.ts'

test.use({ viewport: { width: 1440, height: 900 } })

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })

/** Counts the clicks on a page from now on. */
async function countClicks(page: Page): Promise<() => Promise<number>> {
  const counter = await page.evaluateHandle(() => {
    const counter = { clicks: 0 }
    window.addEventListener('pointerdown', () => counter.clicks++, true)
    return counter
  })
  return () => counter.evaluate(({ clicks }) => clicks)
}

async function shared(page: Page, item: RegExp): Promise<string> {
  await button(page, 'Share').press('Enter')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('menuitem', { name: item }).press('Enter'),
  ])
  await expect(page.getByRole('menu')).toHaveCount(0)
  return download.path()
}

test('two tabs show the same start page, whose slider deals CIFAR-10 in both, and one click trains ResNet20 on these shards', async ({
  browser,
  server,
}) => {
  test.skip(!hasCifar, 'CIFAR-10 is neither prepared nor at hand')
  expect((await runLab('datasets', 'cifar10')).code).toBe(0)
  const context = await browser.newContext()
  const first = new Tab(await context.newPage())
  await first.page.goto(server.url)
  const slider = (page: Page) => page.getByRole('slider', { name: /^Dirichlet α/ })
  const gmc = (page: Page) => page.getByRole('radio', { name: /^GMC / })
  await expect(gmc(first.page)).toHaveAccessibleName(/^GMC \d+ % \d+ MB/)
  await slider(first.page).press('Home')
  const opened = context.waitForEvent('page')
  await button(first.page, 'Another tab').click()
  const tabs = [first, new Tab(await opened)]
  const { page } = tabs[1]
  const door = page.getByRole('region', { name: 'ResNet20 on CIFAR-10 in your tabs' })
  await expect(door.getByRole('listitem')).toHaveText([/and 7 more$/, /and 7 more$/])
  await expect(slider(page)).toHaveAttribute('aria-valuetext', '100')
  await expect(gmc(page)).toHaveAccessibleName(/^GMC – \d+ MB/)
  await expect(door).not.toContainText('%')
  await expect(door).toContainText(/over WebRTC.*This tab computes on the CPU, because/)

  const listImages = (page: Page) =>
    page
      .locator('.planned-images img')
      .evaluateAll((images) => images.map((image) => image.getAttribute('src')))
  await expect.poll(() => listImages(page)).toHaveLength(6)
  const evenImages = await listImages(page)
  await slider(page).press('End')
  await expect.poll(() => listImages(page)).not.toEqual(evenImages)
  await expect.poll(() => listImages(first.page)).toEqual(await listImages(page))
  await expect(door.getByRole('radio', { name: /^Full: about \d+ (minutes|hours)/ })).toBeAttached()
  expect(await violations(page)).toEqual([])
  const clicks = await countClicks(page)
  await button(page, 'Train in 2 tabs').click()
  for (const tab of tabs) await tab.waitForStep(6)
  expect(await clicks()).toBe(1)
  expect(await tabs[0].summary()).toMatchObject({
    simulated: false,
    config: {
      dataset: 'cifar10',
      model: 'resnet20-bn',
      workers: 2,
      alpha: 0.01,
      compressUpdates: true,
    },
  })
  await expect(tabs[0].page.getByRole('banner')).toContainText(/about .* left/)
  const early = (await tabs[0].metrics()).filter(
    (event) => 'step' in event && event.step <= 2 && event.rank === 0,
  )
  expect(early.map(({ type }) => type).join(' ')).toBe(
    'evaluation step sketch step sketch evaluation',
  )
  await expect(page.getByRole('slider', { name: /^Test accuracy/ })).toBeVisible()
  await expect(page.locator('.pull > svg .pull-direction')).toHaveCount(2)
  await expect(page.getByText('This graph is complete')).toBeVisible()
  await button(page, 'Details').click()
  await expect(page.getByRole('region', { name: 'Swarm' }).getByRole('listitem')).toHaveText(
    [1, 2].map((n) => new RegExp(`Tab ${n}.*images/s · waits \\d+ %.*[a-z]+ \\d+ %.*CPU`)),
  )
  expect(tabs.flatMap(({ problems }) => problems)).toEqual([])
  await context.close()
})

test('the start page waits for CIFAR-10, asks before it trains anything else, and can try again', async ({
  browser,
  server,
}) => {
  const tab = new Tab(await browser.newPage())
  const { page } = tab
  let state = 'preparing'
  await page.route('**/api/datasets', (route) =>
    route.fulfill({
      json: {
        cifar10: {
          title: 'CIFAR-10',
          state,
          fraction: 0.4,
          message: 'no network',
          canRequest: true,
        },
      },
    }),
  )
  await page.route('**/api/datasets/cifar10', (route) => {
    state = 'preparing'
    return route.fulfill({ status: 202, json: {} })
  })
  await page.goto(`${server.url}?utm_source=newsletter`)
  await expect(page.getByRole('heading', { level: 1, name: /federated learning/i })).toBeVisible()
  await expect(page.getByText('Getting CIFAR-10: 40 %')).toBeVisible()
  await expect(page.getByRole('radio', { name: /^Full.*about 87 % accuracy$/ })).toBeVisible()
  await button(page, 'Train 4 workers here').press('Enter')
  await expect(button(page, 'Waiting for the data. Cancel')).toBeFocused()
  state = 'unavailable'
  await expect(page.getByRole('alert')).toContainText(
    'CIFAR-10 did not arrive, so nothing was started',
  )
  await page.getByText('how to bring a copy').click()
  await expect(page.getByRole('link', { name: 'cifar-10-binary.tar.gz' })).toBeVisible()
  expect(await violations(page)).toEqual([])

  await button(page, 'Try again').click()
  await button(page, 'Use the built-in images instead').click()
  expect((await tab.state()).run).toBeNull()
  await page.getByRole('radio', { name: /^GT-DSUM/ }).check()
  await button(page, 'Train 4 workers here').click()
  await expect
    .poll(async () => (await tab.summary())?.config)
    .toMatchObject({
      dataset: 'shapes10',
      model: 'resnet20-bn',
      steps: 144,
      algorithm: { id: 'gt-dsum' },
    })
  await page.close()
})

test('choosing CIFAR-100 on the start page downloads it, and no click trains anything else meanwhile', async ({
  browser,
  server,
}) => {
  const page = await browser.newPage()
  const tab = new Tab(page)
  const status = { fraction: 0.4, message: 'no network', canRequest: true }
  let state = 'on-demand'
  await page.route('**/api/datasets', (route) =>
    route.fulfill({
      json: {
        cifar10: { ...status, title: 'CIFAR-10', state: 'preparing' },
        cifar100: { ...status, title: 'CIFAR-100', state },
      },
    }),
  )
  await page.route('**/api/datasets/cifar100', (route) => {
    state = 'preparing'
    return route.fulfill({ status: 202, json: {} })
  })
  await page.goto(server.url)
  await expect(page.getByText('Getting CIFAR-10: 40 %')).toBeVisible()
  await button(page, 'Train 4 workers here').click()
  expect(state).toBe('on-demand')

  await page.getByText('CIFAR-100', { exact: true }).click()
  await expect(page.getByRole('heading', { name: /^ResNet20 on CIFAR-100/ })).toBeVisible()
  await expect(page.getByText('Getting CIFAR-100: 40 %')).toBeVisible()
  await button(page, 'Train 4 workers here').click()
  state = 'unavailable'
  await expect(
    page.getByRole('alert').filter({ hasText: 'CIFAR-100 did not arrive' }),
  ).toBeVisible()
  await page.getByText('how to bring a copy').click()
  await expect(page.getByRole('link', { name: 'cifar-100-binary.tar.gz' })).toBeVisible()
  expect((await tab.state()).run).toBeNull()
  await page.close()
})

test('a run that a script starts waits for the download of its data set', async ({
  page,
  server,
}) => {
  const tab = new Tab(page)
  let state = 'on-demand'
  await page.route('**/api/datasets', (route) =>
    route.fulfill({ json: { cifar100: { title: 'CIFAR-100', state } } }),
  )
  await page.route('**/api/datasets/cifar100', (route) => {
    state = 'preparing'
    return route.fulfill({ status: 202, json: {} })
  })
  await page.goto(`${server.url}?simulated=true`)
  await page.waitForFunction(() => window.lab?.state().room.phase === 'open')
  const started = page.evaluate(() => window.lab.start({ dataset: 'cifar100', steps: 1 }))
  await expect(page.getByText('The run begins when the download of CIFAR-100')).toBeVisible()
  expect((await tab.state()).run).toBeNull()
  state = 'ready'
  await started
  expect((await tab.state()).run).not.toBeNull()
  await expect(page.getByRole('alert').filter({ hasText: 'The run begins when' })).toBeHidden()
})

test('a finished run shows its accuracy, and one click trains a control of it, with as many workers, beside its curve', async ({
  openTabs,
}) => {
  const [tab, second] = await openTabs(
    2,
    '?recipe=demo&model=cnn-tiny&steps=3&ownModelTests=50&v=8',
    1,
  )
  const { page } = tab
  const train = async (name: string) => {
    await tab.showsNextRun(() => button(page, name).click())
    await tab.waitForPhase('finished')
    return tab.summary()
  }
  await expect(findPrimaryButtons(page)).toHaveText(['Start'])
  const first = await train('Start')
  await expect(page.locator('.outcome-accuracy strong')).toHaveText(
    `${(100 * Number(first?.accuracy?.averaged)).toFixed(1)} %`,
  )
  await expect(page.locator('.outcome-accuracy')).toContainText('test accuracy on 250 images')
  await expect(
    page.getByRole('img', { name: /% of them right/ }),
    'five images of a class are too few',
  ).toHaveCount(0)
  await expect(findPrimaryButtons(page)).toHaveText(['The full run'])
  expect(await train('The same without tracking')).toMatchObject({
    simulated: false,
    config: { steps: 3, algorithm: { id: 'd-psgd' } },
  })
  await expect(page.getByText(/^These start from “GT-Muon, /)).toBeVisible()
  await expect(button(page, 'The same without tracking')).toHaveCount(0)

  await second.page.close({ runBeforeUnload: true })
  await expect(page.getByText(/Controls simulate the run’s 2 workers/)).toBeVisible()
  expect(await train('The same on IID shards')).toMatchObject({
    simulated: true,
    config: { steps: 3, workers: 2, partition: 'iid', algorithm: { id: 'gt-muon' } },
  })
  await expect(page.locator('.earlier-runs li')).toHaveCount(2)

  // The first run, as “Runs” has kept it, in a page whose form knows nothing of it.
  await page.goto(`${new URL(page.url()).origin}/?simulated=true`)
  await page.getByRole('tab', { name: 'Runs' }).click()
  await page
    .getByRole('button', { name: /^Replay/ })
    .last()
    .click()
  await expect(page.getByRole('group', { name: 'Train next' }).getByRole('button')).toHaveText([
    'The full run',
    'The same on IID shards',
    'The same without tracking',
  ])
})

test('a page whose scripts are not found says what to do', async ({ page, server }) => {
  await page.route('**/assets/**', (route) => route.fulfill({ status: 404 }))
  await page.goto(server.url)
  await expect(page.getByText(/add a slash to the path/)).toBeVisible()
})

test('the main settings and the main view are in sight; plots share zoom and cursor, and fill the window', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1, '?simulated=true&v=7')
  const { page } = tab
  await tab.start({ ...quickRun, workers: 4, steps: 40 }, { simulated: true })
  await tab.waitForPhase('finished')
  for (const name of [
    'Data set',
    'Model',
    'Dirichlet α',
    'Algorithm',
    'Topology',
    'Compression',
    'Steps per worker',
    'Learning rate',
  ])
    await expect(page.locator('input').and(page.getByLabel(name, { exact: true }))).toBeInViewport({
      ratio: 1,
    })
  const [accuracy, bytes] = [/^Test accuracy/, /^Communication/].map((name) =>
    page.getByRole('slider', { name }),
  )
  for (const name of ['Test accuracy', 'Communication', 'Swarm', 'Where they pull'])
    await expect(page.getByRole('region', { name, exact: true })).toBeInViewport({ ratio: 1 })
  await expect(page.locator('.conclusion')).not.toBeEmpty()
  const { x = 0, y = 0, width = 0, height = 0 } = (await accuracy.boundingBox()) ?? {}
  expect(width).toBeGreaterThanOrEqual(480)
  expect(height).toBeGreaterThanOrEqual(200)

  await page.mouse.move(x + (15.5 / 40) * width, y + 50)
  await page.mouse.down()
  await page.mouse.move(x + (30.5 / 40) * width, y + 50, { steps: 3 })
  await page.mouse.up()
  await page.mouse.move(0, 0)
  await bytes.press('Home')
  await expect(bytes).toHaveAttribute('aria-valuenow', '16')
  await expect(accuracy).toHaveAttribute('aria-valuenow', '20')
  for (const key of ['-', 'End', '+', 'Home']) await accuracy.press(key)
  await expect(bytes).toHaveAttribute('aria-valuenow', '20')

  const fill = button(page, 'Fill the window with “Test accuracy”')
  await fill.press('Enter')
  await expect
    .poll(async () => (await page.getByRole('dialog').getByRole('slider').boundingBox())?.height)
    .toBeGreaterThan(600)
  await page.keyboard.press('Escape')
  await expect(fill).toBeFocused()

  await page.getByRole('searchbox', { name: 'Find a setting' }).fill('--weight-decay')
  await page.getByRole('textbox', { name: 'Weight decay' }).fill('0.002')
  await expect(page).toHaveURL(/weightDecay=0.002/)
})

test('three clicks compare two algorithms with three seeds in real tabs; it survives a reload, and lab sweep gives the same table @slow', async ({
  openTabs,
}) => {
  const [first, second] = await openTabs(2, '', 1)
  const { page } = first
  await first.start({ ...quickRun, steps: 60, evaluateEvery: 20 })
  await first.waitForPhase('finished')
  await second.slowDown(1_000)
  const clicks = await countClicks(page)
  await page.getByRole('tab', { name: 'Compare' }).click()
  await page.getByRole('checkbox', { name: 'GT-DSUM' }).click()
  expect(await violations(page)).toEqual([])
  await first.showsNextRun(() => button(page, 'Start 6 runs').click())
  expect(await clicks()).toBe(3)
  await first.waitForStep(2)
  expect((await second.state()).run).toMatchObject({ simulated: false, phase: 'running' })
  await page.reload()
  await expect.poll(() => first.memberCount()).toBe(2)
  await second.slowDown(0)
  await expect(page.getByText('6 of 6 runs done')).toBeVisible({ timeout: 180_000 })
  await expect(page.getByText(/over 3 paired seeds/)).toBeVisible()
  expect(await violations(page)).toEqual([])

  const [out, events] = ['sweep', 'events'].map((name) => test.info().outputPath(name))
  expect((await runLab('sweep', await shared(page, /sweep file/), '--out', out)).code).toBe(0)
  const table: Record<string, string>[] = parse(await readFile(`${out}/summary.csv`), {
    columns: true,
  })
  const rows = page.getByRole('region', { name: 'Results by row' }).locator('tbody tr')
  for (const i of [0, 1]) {
    const [mean, deviation] = [table[i].accuracy, table[i].deviation].map((value) =>
      (100 * Number(value)).toFixed(1),
    )
    await expect(rows.nth(i)).toContainText(`${mean} ± ${deviation}`)
  }
  expect((await runLab('export', out, '--tensorboard', events)).code).toBe(0)
  const zipped = Object.keys(unzipSync(await readFile(await shared(page, /TensorBoard/)))).map(
    (file) => file.split('/')[0],
  )
  expect(zipped).toHaveLength(6)
  expect(zipped.sort()).toEqual((await readdir(events)).sort())
  await button(page, 'Sort and filter').click()
  await page.getByRole('searchbox', { name: 'Filter the rows' }).fill('gt-')
  await expect(rows).toHaveText([/GT-DSUM/])
})

test('a comparison with controls is made by keyboard, cancelled, and finished by whoever gets its link @slow', async ({
  openTabs,
  context,
  browser,
}) => {
  const [tab] = await openTabs(
    1,
    '?simulated=true&workers=2&steps=40&batchSize=8&trainImages=400&testImages=50&v=7',
  )
  const { page } = tab
  await page.getByRole('tab', { name: 'Charts' }).press('ArrowRight')
  await page.getByRole('combobox', { name: 'Setting to vary' }).selectOption('Dirichlet α')
  const typed = page.getByRole('textbox', { name: /^Other values/ })
  await typed.fill('-2')
  await expect(page.getByRole('alert').filter({ hasText: 'alpha: got -2' })).toBeVisible()
  await typed.fill('0.2')
  for (const name of ['IID', 'Centralized', 'No communication'])
    await page.getByRole('checkbox', { name }).press('Space')
  await page.getByRole('radio', { name: '3' }).press('ArrowLeft')
  await button(page, 'Start 10 runs').press('Enter')
  await button(page, 'Cancel').press('Enter')
  await expect(page.getByRole('button', { name: /^Start \d+ runs/ })).toBeFocused()
  await expect(button(page, 'Stop')).toBeHidden()

  await context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await button(page, 'Share').press('Enter')
  await page.getByRole('menuitem', { name: 'Copy link' }).press('Enter')
  await expect(page.getByRole('menuitem', { name: 'Link copied' })).toBeVisible()
  const other = await browser.newPage()
  await other.goto(await page.evaluate(() => navigator.clipboard.readText()))
  // The first run may have finished before it was cancelled.
  await other.getByRole('button', { name: /^Start 10 runs|^Run it again/ }).press('Enter')
  await expect(other.getByText(/^[1-9] of 10 runs done/)).toBeVisible()
  await other.reload()
  await expect(other.getByText('10 of 10 runs done')).toBeVisible({ timeout: 120_000 })
  await expect(other.getByRole('rowheader')).toHaveText([
    'Dirichlet α 0.5',
    'Dirichlet α 0.2',
    'Control: IID',
    'Control: centralized',
    'Control: no communication',
  ])
  await other.close()
})
