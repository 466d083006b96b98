import { violations } from './axe.ts'
import { expect, quickRun, test } from './lab-fixture.ts'

test('on a phone, the untouched first screen names the time, and a copy of its address is one more worker', async ({
  browser,
  server,
}) => {
  const context = await browser.newContext({ viewport: { width: 390, height: 844 } })
  const page = await context.newPage()
  await page.goto(server.url)
  await expect(page.getByText(/^Full: about \d/)).toBeVisible({ timeout: 90_000 })
  expect(page.url()).toBe(server.url)
  const second = await context.newPage()
  await second.goto(page.url())
  await second.getByRole('button', { name: 'Lab', exact: true }).click()
  await expect(second.getByRole('banner')).toContainText(/Start: \d+ workers/)
  await context.close()
})

test('every page has the same navigation, which leads to the lessons', async ({ page, server }) => {
  const pages = page.getByRole('navigation', { name: 'Pages' })
  for (const name of [
    'index',
    'quadratic',
    'sweep',
    'device',
    'reconstruction',
    'verify',
    'classifier',
    'manual/docs/index',
  ]) {
    // The manual's first request waits for its build.
    await page.goto(`${server.url}${name}.html`, { timeout: 300_000 })
    await expect(pages, name).toHaveText(/^\s*Lab\s*Papers\s*Playground\s*Lessons\s*Manual\s*$/)
    await expect(page.getByRole('heading', { level: 1 }), name).toBeVisible()
  }
  await pages.getByText('Lessons').click()
  await page.getByRole('menuitem').first().click()
  await expect(page.getByRole('region', { name: 'Lesson', exact: true })).toBeVisible()
})

test('one search finds settings, lessons, actions and the manual', async ({ openTabs }) => {
  const [{ page }] = await openTabs(1)
  await page.getByRole('tab', { name: 'Charts' }).press('/')
  await page.keyboard.type('momentum')
  await expect(page.getByRole('textbox', { name: /Momentum/ }).first()).toBeVisible()
  await expect(page.getByRole('region', { name: 'Lessons' })).toContainText('heavy ball')
  await expect(
    page.getByRole('region', { name: 'Manual' }).getByRole('link').first(),
  ).toHaveAttribute('href', /^manual\/.*#.*momentum/)
  expect(await violations(page)).toEqual([])
  await page.keyboard.press('Escape')
  await page.getByRole('textbox', { name: 'Learning rate' }).press('Control+k')
  await page.keyboard.type('runs')
  await page.getByRole('button', { name: 'Show Runs' }).press('Enter')
  await expect(page.getByRole('tab', { name: 'Runs' })).toHaveAttribute('aria-selected', 'true')
})

test('no button appears where Stop was', async ({ openTabs }) => {
  const [tab] = await openTabs(1)
  await tab.start({ ...quickRun, steps: 100_000 })
  await tab.waitForStep(1)
  const stop = tab.page.getByRole('button', { name: 'Stop' })
  const before = await stop.boundingBox()
  await stop.click()
  const reset = await tab.page.getByRole('button', { name: 'Reset' }).boundingBox()
  expect(Number(reset?.x) + Number(reset?.width)).toBeLessThanOrEqual(Number(before?.x))
})
