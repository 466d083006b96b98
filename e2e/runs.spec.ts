import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { entriesIn, expect, openMoreExports, quickRun, Tab, test } from './lab-fixture.ts'

const query = `?${new URLSearchParams({ simulated: 'true', workers: '2', backend: 'simd' })}`
const short = {
  ...quickRun,
  workers: 2,
  trainImages: 200,
  testImages: 50,
  steps: 12,
  evaluateEvery: 4,
}

test('a run is kept over a reload, replayed by keyboard, renamed, reported, deleted and brought back', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1, query)
  const { page } = tab
  await tab.start(short, { simulated: true })
  await tab.waitForPhase('finished')
  const before = await tab.summary()
  await page.getByRole('tab', { name: 'Runs' }).click()
  const row = page.getByRole('row').filter({ hasText: 'finished' })
  await expect(row).toHaveCount(1)

  await page.reload()
  await page.getByRole('tab', { name: 'Runs' }).click()
  // The window is so low that the list must be scrolled. Opening a recording must scroll back to
  // the top.
  const size = page.viewportSize() ?? { width: 1280, height: 720 }
  await page.setViewportSize({ ...size, height: 200 })
  await row.getByRole('button', { name: /^Replay/ }).click()
  await expect
    .poll(() => page.locator('.views-column').evaluate(({ scrollTop }) => scrollTop))
    .toBe(0)
  await page.setViewportSize(size)
  const slider = page.getByRole('slider', { name: 'Position in the recording' })
  await expect(slider).toBeFocused()
  // It plays from the beginning. The end is one key away.
  await page.keyboard.press('End')
  await expect(slider).toHaveAttribute('aria-valuetext', /, step 12$/)
  expect(await tab.summary()).toEqual(before)
  await page.keyboard.press('Home')
  await expect(slider).toHaveAttribute('aria-valuetext', /^0\.0 s of .*, step 0$/)
  await expect(page.getByText('Not yet at this point of the recording').first()).toBeVisible()
  for (let press = 0; press < 60; press++) await page.keyboard.press('ArrowRight')
  expect((await tab.state()).run).toMatchObject({ phase: 'replay' })
  expect((await tab.metrics()).length).toBeLessThan(12 * 2)
  const evaluationShown = page.locator('.whose')
  const strip = page.getByRole('region', { name: 'Test images' })
  await page.getByRole('tab', { name: 'Predictions' }).click()
  await expect(strip.getByRole('img')).toHaveCount(12)
  await slider.press('Home')
  await expect(evaluationShown).toContainText('no evaluation yet')
  await slider.press('End')
  await expect(evaluationShown).toContainText('after step 12')
  await expect(strip.locator('.verdict')).toHaveCount(2 * 12)
  await expect.poll(() => tab.summary()).toEqual(before)
  await page.getByRole('tab', { name: 'Charts' }).click()
  await page.getByText('Counts', { exact: true }).click()
  await expect(
    page.getByRole('region', { name: 'Images by class and worker' }).getByRole('columnheader'),
  ).toHaveCount(3)
  await page.getByRole('button', { name: 'Leave recording' }).press('Enter')
  await expect(slider).toHaveCount(0)
  expect((await tab.state()).run).toBeNull()

  await page.getByRole('tab', { name: 'Runs' }).click()
  const name = page.getByRole('textbox', { name: /^Name of/ })
  await name.fill('My <b>first</b> run')
  await name.press('Enter')
  await openMoreExports(page, 'Export “My <b>first</b> run”')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('menuitem', { name: /^Report/ }).click(),
  ])
  const report = await page.context().newPage()
  await report.setContent(await readFile(await download.path(), 'utf8'))
  await expect(report.getByRole('heading', { level: 1 })).toHaveText('My <b>first</b> run')
  // Two workers on a ring differ before each round, so there is a chart of the consensus distance
  // too.
  await expect(report.locator('figure')).toHaveCount(6)
  await expect(report.locator('figure').filter({ hasText: 'avg. model' })).toHaveCount(2)
  await report.close()

  await row.getByRole('button', { name: /^Delete/ }).click()
  await expect(row).toHaveCount(0)
  await expect(page.getByRole('button', { name: 'Undo' })).toBeFocused()
  await page.keyboard.press('Enter')
  await expect(name).toHaveValue('My <b>first</b> run')
})

test('every tab follows the runs and their trash, a double click deletes one run, and a kept model is exported', async ({
  openTabs,
}) => {
  const [tab, other] = await openTabs(2, query)
  const { page } = tab
  const otherNames = other.page.getByRole('textbox', { name: /^Name of/ })
  await other.page.getByRole('tab', { name: 'Runs' }).click()
  const summaries = []
  for (const count of [1, 2, 3]) {
    await tab.start({ ...short, seed: count, targetAccuracy: 0.01 }, { simulated: true })
    await expect(otherNames).toHaveCount(count)
    summaries.push(await tab.summary())
  }
  expect(summaries[1]?.target?.reached?.step).toBeLessThan(short.steps)
  await expect(other.page.getByRole('cell', { name: /^[\d.]+ kB$/ })).toHaveCount(3)
  await page.getByRole('tab', { name: 'Runs' }).click()
  const name = page.getByRole('textbox', { name: /^Name of/ }).nth(1)
  await name.fill('Second')
  await name.press('Enter')
  await expect(otherNames.nth(1)).toHaveValue('Second')

  await page.getByRole('button', { name: 'Delete “Second”' }).dblclick({ delay: 100 })
  await expect(otherNames).toHaveCount(2)
  await page.getByRole('tab', { name: 'Charts' }).click()
  await expect(
    page.getByRole('region', { name: 'Earlier runs' }).getByRole('listitem'),
  ).toHaveCount(1)
  await page.getByRole('tab', { name: 'Runs' }).click()
  await other.page.getByText('Trash (1)').click()
  await other.page.getByRole('button', { name: 'Restore “Second”' }).click()
  await page.getByRole('button', { name: 'Export “Second”' }).click()
  await expect(page.getByRole('menuitem', { name: 'Model (.safetensors)' })).toBeEnabled()
  const downloading = page.waitForEvent('download')
  await page.getByRole('menuitem', { name: 'Everything (.zip)' }).click()
  const buffer = await readFile(await (await downloading).path())

  await page.getByRole('button', { name: 'Delete “Second”' }).click()
  await page.getByText('Trash (1)').click()
  await page.getByRole('button', { name: 'Delete for good “Second”' }).click()
  await expect(other.page.getByText('Trash (1)')).toHaveCount(0)
  for (const table of ['runs', 'metrics', 'models'])
    expect(await entriesIn(page, 'tabswarm', table)).toHaveLength(2)

  // The ZIP file brings back the run and its model, whose file follows the run's name.
  await page
    .locator('input[type=file]')
    .first()
    .setInputFiles({ name: 'Second.zip', mimeType: 'application/zip', buffer })
  await expect.poll(() => tab.summary()).toEqual(summaries[1])
  await expect(otherNames).toHaveCount(3)
  await otherNames.first().fill('Back')
  await otherNames.first().press('Enter')
  await expect(page.getByRole('region', { name: 'Recording' })).toContainText('Back')
  await page.getByRole('button', { name: 'Export', exact: true }).click()
  const savingModel = page.waitForEvent('download')
  await page.getByRole('menuitem', { name: 'Model (.safetensors)' }).click()
  expect((await savingModel).suggestedFilename()).toMatch(/^tabswarm Back /)
  await other.page.getByRole('button', { name: 'Delete “Back”' }).click()
  await expect(page.getByRole('region', { name: 'Recording' })).toHaveCount(0)
})

test('where the browser blocks site data, the tab trains all the same; a run stays until the page is closed, and its file opens as a recording', async ({
  server,
  playwright,
  launchOptions,
}, testInfo) => {
  // This is the browser's setting "Sites are not allowed to save data on your device".
  const profile = testInfo.outputPath('profile')
  await mkdir(`${profile}/Default`, { recursive: true })
  await writeFile(
    `${profile}/Default/Preferences`,
    JSON.stringify({ profile: { default_content_setting_values: { cookies: 2 } } }),
  )
  const browser = await playwright.chromium.launchPersistentContext(profile, launchOptions)
  const tab = new Tab(await browser.newPage())
  const { page } = tab
  const keptRuns = page.getByRole('row').filter({ hasText: 'finished' })
  await page.goto(server.url)
  await expect(page.getByRole('button', { name: 'Hide example' })).toBeVisible()
  await expect(page.getByRole('alert').first()).toContainText('This browser blocks site data')
  await expect.poll(() => tab.memberCount()).toBe(1)
  await tab.start({ ...short, workers: 1, links: 'direct' })
  await tab.waitForPhase('finished')
  await openMoreExports(page)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByText('JSON Lines').click(),
  ])
  const lines = await readFile(await download.path())
  await page.getByRole('tab', { name: 'Runs' }).click()
  await expect(page.getByText('Runs are lost when you close this page')).toBeVisible()
  await expect(keptRuns).toHaveCount(1)

  await page.reload()
  await page.getByRole('tab', { name: 'Runs' }).click()
  await expect(page.getByText('No runs yet')).toBeVisible()
  const input = page.locator('input[type=file]')
  await input.setInputFiles({
    name: 'broken.jsonl',
    mimeType: 'application/jsonl',
    buffer: Buffer.from('nonsense\n'),
  })
  await expect(page.getByRole('alert').first()).toContainText(
    'broken.jsonl is not a recorded run. Choose a metrics.jsonl file, or “Everything (.zip)”.',
  )
  await input.setInputFiles({ name: 'metrics.jsonl', mimeType: 'application/jsonl', buffer: lines })
  await expect(page.getByRole('region', { name: 'Recording' })).toContainText('1 worker')
  await page.getByRole('tab', { name: 'Predictions' }).click()
  await expect(page.getByText('This recording has no images or predictions')).toBeVisible()
  await page.getByRole('tab', { name: 'Runs' }).click()
  await expect(keptRuns).toHaveCount(1)
  expect(tab.problems).toEqual([])
  await browser.close()
})
