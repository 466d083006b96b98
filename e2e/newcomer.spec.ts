import { readFile } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import type { Page, Request } from '@playwright/test'
import { expectSameInNode } from './in-node.ts'
import { entriesIn, expect, openMoreExports, quickRun, Tab, test } from './lab-fixture.ts'

test.use({ measuresPace: true, contextOptions: { reducedMotion: 'no-preference' } })

/** A run that learns something within seconds. */
const query = new URLSearchParams({
  trainImages: '1000',
  testImages: '200',
  steps: '80',
  batchSize: '16',
  evaluateEvery: '20',
  learningRate: '0.01',
  alpha: '100',
  backend: 'simd',
})

/** Checks that the first page loads less than 1 MB, compressed, before anything is pressed. */
async function expectLight(loaded: Request[]): Promise<void> {
  const responses = await Promise.all(loaded.map((request) => request.response()))
  const bodies = await Promise.all(responses.map((response) => response?.body() ?? Buffer.of()))
  expect(loaded.filter((request) => request.resourceType() === 'script').length).toBeGreaterThan(1)
  expect(loaded.filter((request) => request.url().includes('/assets/')).length).toBeLessThan(25)
  // TensorFlow.js is only loaded when somebody trains with it.
  expect(bodies.some((body) => body.includes('registerBackend'))).toBe(false)
  const bytes = bodies.reduce((sum, body) => sum + gzipSync(body).length, 0)
  expect(bytes).toBeLessThan(1_000_000)
}

test('a newcomer opens the page, which is under 1 MB, brings a second tab, sees the accuracy rise, and shares the link @core', async ({
  openTabs,
  context,
}) => {
  const loaded: Request[] = []
  const remember = (request: Request) => loaded.push(request)
  context.on('requestfinished', remember)
  const [first] = await openTabs(1, `?${query}`)
  const { page } = first
  await expect(page.getByRole('contentinfo')).toContainText('You are Tab 1, the only worker here.')
  await expect(page.getByRole('banner')).toContainText(
    'Start: 1 worker, Tiny CNN on Shapes-10, 80 steps',
  )
  await page.waitForLoadState('networkidle')
  context.off('requestfinished', remember)
  await expectLight(loaded)

  const opened = context.waitForEvent('page')
  await page.getByRole('button', { name: 'Another tab' }).click()
  const second = new Tab(await opened)
  await expect(page.getByRole('banner')).toContainText('Start: 2 workers')
  await expect.poll(() => second.memberCount()).toBe(2)

  await page.getByRole('button', { name: 'Start', exact: true }).click()
  await first.waitForPhase('finished')
  await second.waitForPhase('finished')
  const averaged = (await first.metrics()).flatMap((event) =>
    event.type === 'evaluation' ? (event.averagedAccuracy ?? []) : [],
  )
  expect(averaged.at(-1)).toBeGreaterThan(averaged[0])
  const shown = `${(100 * averaged[averaged.length - 1]).toFixed(1)} %`
  await expect(
    page.getByRole('group', { name: /^Test accuracy at step 80: .*avg\. model/ }),
  ).toHaveAccessibleName(new RegExp(shown))
  const conclusion = `The averaged model reaches ${Math.round(100 * averaged[averaged.length - 1])} % test accuracy`
  await expect(second.page.getByRole('status').filter({ hasText: conclusion })).toBeVisible()

  await context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.getByRole('button', { name: 'Copy link' }).click()
  const link = await page.evaluate(() => navigator.clipboard.readText())
  await openMoreExports(page)
  await page.getByRole('menuitem', { name: 'Copy as command' }).click()
  await expect(page.getByRole('menuitem', { name: 'Command copied' })).toBeVisible()
  expect(await page.evaluate(() => navigator.clipboard.readText())).toMatch(
    /^node scripts\/lab\.mjs simulate .*--steps 80/,
  )
  await page.keyboard.press('Escape')
  await expect(page.getByRole('menu')).toHaveCount(0)
  const third = new Tab(await context.newPage())
  await third.page.goto(link)
  await expect(third.page.getByText('This link’s run needs 2 tabs, and 3 are here.')).toBeVisible()
  await expect(third.page.getByRole('button', { name: 'Train in 3 tabs instead' })).toBeEnabled()
  await expect(third.page.getByRole('textbox', { name: 'Steps per worker' })).toHaveValue('80')
  await expect(third.page.getByRole('textbox', { name: 'Dirichlet α' })).toHaveValue('100')
  await third.page.close()
  await second.page.close()
  expect([...second.problems, ...third.problems]).toEqual([])
})

test('a first visitor starts a race, and the next visit begins with it; others who come are the workers instead', async ({
  browser,
  server,
}) => {
  const context = await browser.newContext()
  const [first, second] = [await context.newPage(), await context.newPage()]
  const banner = (page: Page) => page.getByRole('banner')
  const race = (page: Page) => page.getByRole('img', { name: /^Pictures named right: together/ })
  await first.goto(server.url)
  const toy = (page: Page) => page.getByRole('button', { name: /^A toy example/ })
  await toy(first).click()
  await expect(race(first)).toBeVisible()
  await expect(first.getByText(/I have never seen a|!$/)).toBeVisible()
  await first.keyboard.press('Escape')
  await expect(race(first)).toHaveCount(0)
  const besideTheDoor = first
    .getByRole('button')
    .or(first.getByRole('slider'))
    .and(first.locator(':not(.main-job *)'))
  expect(await besideTheDoor.count()).toBeLessThanOrEqual(7)
  await second.goto(server.url)
  for (const page of [first, second])
    await expect(page.getByRole('button', { name: 'Train in 2 tabs' })).toBeVisible()
  await first.close()

  const alphaSlider = second.getByRole('slider', { name: /^Dirichlet α/ })
  await alphaSlider.press('Home')
  await second.reload()
  await expect(alphaSlider).toHaveAttribute('aria-valuetext', '100')
  await toy(second).click()
  await second.getByRole('dialog').getByRole('slider').press('ArrowRight')
  await second.getByRole('button', { name: 'Start' }).click()
  const tab = new Tab(second)
  await expect
    .poll(async () => (await tab.state()).run)
    .toMatchObject({ simulated: true, workers: 6 })
  await tab.waitForStep(10)
  await second.keyboard.press('Escape')
  await second.getByRole('button', { name: 'Lab', exact: true }).click()
  await expect(second.getByRole('group', { name: /^Test accuracy/ })).toBeVisible()
  await expect(second.getByRole('textbox', { name: 'Dirichlet α' })).toHaveValue('100')
  await second.getByRole('button', { name: 'First screen' }).click()
  const { run } = await tab.state()
  // The page is gone before the run can be stored.
  await second.getByRole('button', { name: 'Stop' }).evaluate((button: HTMLElement) => {
    button.click()
    location.href = 'about:blank'
  })
  await second.waitForURL('about:blank')
  await second.goto(server.url)
  await expect(banner(second)).toContainText('Start: 6 simulated workers')
  await expect
    .poll(async () => (await tab.state()).run)
    .toMatchObject({ id: run?.id, phase: 'replay' })
  expect(
    (await tab.state()).run?.step,
    'nothing that was on screen is lost',
  ).toBeGreaterThanOrEqual(run?.step ?? 1)
  await second.keyboard.press('Tab')
  await expect(
    second.getByRole('button', { name: 'Skip to the charts' }),
    'the keyboard starts at the top',
  ).toBeFocused()
  // A reload does not make these settings a choice, so tabs that come are still the workers.
  await expect(second).not.toHaveURL(/simulated=true/)
  await second.reload()
  const third = await context.newPage()
  await third.goto(server.url)
  for (const page of [second, third]) await expect(banner(page)).toContainText('Start: 2 workers')
  await context.close()
})

test('what a first visitor has drawn is there after a reload, though the clock of the tablet was wrong', async ({
  browser,
  server,
}) => {
  const context = await browser.newContext()
  const page = await context.newPage()
  await page.clock.setSystemTime(new Date('2020-01-01T00:03:00Z'))
  await page.goto(server.url)
  await page.getByRole('button', { name: 'Teach it your pictures' }).click()
  await page.getByRole('button', { name: /^Fish/ }).click()
  await page.getByRole('button', { name: 'Draw' }).first().click()
  const paper = page.locator('.drawing-pad svg').first()
  const { x = 0, y = 0 } = (await paper.boundingBox()) ?? {}
  for (const at of [40, 90]) {
    await page.mouse.move(x + 30, y + at)
    await page.mouse.down()
    await page.mouse.move(x + 120, y + at, { steps: 4 })
    await page.mouse.up()
  }
  await expect(paper.locator('polyline')).toHaveCount(2)
  await page.keyboard.press('ControlOrMeta+Z')
  await expect(paper.locator('polyline')).toHaveCount(1)
  await page.getByRole('button', { name: 'Add', exact: true }).click()
  await expect(page.getByText('1 picture', { exact: true }).first()).toBeVisible()
  await expect
    .poll(async () => (await entriesIn(page, 'tabswarm', 'itemValues'))[0]?.pictures?.length)
    .toBe(1)

  await page.clock.setSystemTime(new Date())
  await page.reload()
  await expect(page.getByRole('heading', { name: 'Teach it together' })).toBeVisible()
  await expect(page.getByText('1 picture', { exact: true }).first()).toBeVisible()
  await context.close()
})

test('the form loses no setting and says what is wrong beside each field; its run can be read by keyboard and exported', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(
    1,
    '?batchSize=32&trainImages=300&testImages=50&evaluateEvery=40&backend=simd',
  )
  const { page } = tab
  const start = page.getByRole('button', { name: 'Start', exact: true }).first()
  const steps = page.getByRole('textbox', { name: 'Steps per worker' })
  const alpha = page.getByRole('textbox', { name: 'Dirichlet α' })
  const algorithm = page.getByRole('combobox', { name: 'Algorithm' })
  await alpha.fill('-1')
  await expect(
    page.getByText('Enter a number from 0.001 to 1,000,000.', { exact: true }),
  ).toBeVisible()
  await expect(start).toBeDisabled()
  await alpha.fill('0.3')
  await expect(page).toHaveURL(/alpha=0\.3/)

  await algorithm.click()
  await page.keyboard.type('gossip baseline')
  await expect(page.getByRole('listbox').getByRole('option')).toHaveText([/^D-PSGD.*baseline$/])
  await page.keyboard.press('Enter')
  await expect(page).toHaveURL(/algorithm.id=d-psgd&/)
  await steps.click()
  await page.keyboard.press('ControlOrMeta+A')
  await page.keyboard.type('90')
  await expect(page).toHaveURL(/steps=90/)
  await page.goBack()
  await expect(steps).toHaveValue('200')
  await expect(algorithm).toHaveValue('D-PSGD')
  await page.goForward()
  await expect(steps).toHaveValue('90')

  await steps.fill('many')
  await expect(page).not.toHaveURL(/steps=/)
  await page.reload()
  await expect(steps).toHaveValue('many')
  await expect(
    page.getByText('Enter a whole number from 1 to 1,000,000.', { exact: true }),
  ).toBeVisible()
  await steps.fill('80')
  const batchSize = page.getByRole('textbox', { name: 'Batch size' })
  await expect(batchSize, 'six settings are enough at first').toHaveCount(0)
  await page.getByRole('button', { name: /^Advanced/ }).click()
  await batchSize.fill('1024')
  await expect(page.getByText('Choose a batch size of at most 300.').first()).toBeVisible()
  await expect(start).toBeDisabled()
  await batchSize.fill('32')
  await page.getByRole('button', { name: 'Reset' }).click()
  await expect(steps).toHaveValue('200')
  await page.getByRole('button', { name: 'Undo' }).click()
  await expect(steps).toHaveValue('80')

  await start.click()
  await tab.waitForPhase('finished')
  // A single worker spreads its batches over all cores as soon as the threads are ready, which must
  // not change the result.
  await expectSameInNode(tab, 'a tab that trains alone')
  const reader = page.getByRole('slider', {
    name: 'Training loss: use the arrow keys to read the values',
  })
  await reader.press('Home')
  await reader.press('ArrowRight')
  await expect(reader).toHaveAttribute('aria-valuetext', /^2 steps: .* \d\.\d+$/)
  await expect(
    page.getByRole('region', { name: 'Training loss' }).locator('.tooltip'),
  ).toContainText('step 2')

  await openMoreExports(page)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByText('JSON Lines').click(),
  ])
  const lines = (await readFile(await download.path(), 'utf8'))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(lines[0]).toMatchObject({
    type: 'header',
    schema: 'tabswarm/metrics/1',
    config: { alpha: 0.3, steps: 80 },
  })
  expect(lines.filter((line) => line.type === 'step')).toHaveLength(80)

  const method = page.getByRole('tab', { name: 'Update rule' })
  const rule = page.getByRole('textbox', { name: 'What each worker does' })
  await method.click()
  await page.getByRole('button', { name: 'Change this rule' }).click()
  await rule.fill('x = mix(x) - eta g')
  await expect(page).toHaveURL(/mix%28x%29\+-\+eta\+g/)
  await page.reload()
  await method.click()
  await expect.poll(async () => (await tab.state()).run?.phase).toBe('replay')
  await expect(rule, 'the recording of the last run does not take its place').toHaveValue(
    'x = mix(x) - eta g',
  )
  const visitor = await page.context().newPage()
  await visitor.goto(page.url())
  await expect(visitor.getByRole('textbox', { name: 'What each worker does' })).toHaveValue(
    'x = mix(x) - eta g',
  )
})

test('a page begins without storage that does not answer, and shows the last run later, but changes nothing that somebody has typed', async ({
  context,
  server,
}) => {
  const tab = new Tab(await context.newPage())
  const { page } = tab
  const steps = page.getByRole('textbox', { name: 'Steps per worker' })
  await page.goto(server.url)
  await tab.state()
  await tab.start({ ...quickRun, workers: 3 }, { simulated: true })
  await tab.waitForPhase('finished')
  const { id } = (await tab.state()).run ?? {}
  await page.getByRole('tab', { name: 'Runs' }).click()
  await expect(page.getByRole('button', { name: /^Replay/ })).toBeVisible()

  // Another page writes, and does not come to an end.
  const other = await context.newPage()
  await other.goto(`${server.url}quadratic.html`)
  const block = () =>
    other.evaluate(
      () =>
        new Promise<void>((resolve) => {
          const opening = indexedDB.open('tabswarm')
          opening.onsuccess = () => {
            const store = opening.result
              .transaction(['runs', 'metrics'], 'readwrite')
              .objectStore('runs')
            document.title = 'writes'
            const goOn = () => {
              if (document.title === 'writes') store.count().onsuccess = goOn
              resolve()
            }
            store.count().onsuccess = goOn
          }
        }),
    )
  const end = () =>
    other.evaluate(() => {
      document.title = 'done'
    })
  for (const typed of [null, '77']) {
    await block()
    await page.goto('about:blank')
    await page.goto(server.url)
    await expect(steps).toHaveValue('200')
    if (typed) await steps.fill(typed)
    expect((await tab.state()).run).toBeNull()
    await end()
    await expect.poll(async () => (await tab.state()).run).toMatchObject({ id, phase: 'replay' })
    await expect(steps).toHaveValue(typed ?? '30')
  }
})
