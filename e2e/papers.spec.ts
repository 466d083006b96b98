import { readFileSync } from 'node:fs'
import { papers } from '../src/app/base/papers.ts'
import type { Findings } from '../src/app/papers/findings.ts'
import { violations } from './axe.ts'
import { expect, Tab, test } from './lab-fixture.ts'

// Does each paper have its claim, its figure and a button that shows it?

const findings: Findings = JSON.parse(readFileSync('src/app/papers/findings.json', 'utf8'))

test('an algorithm of the start page leads to its paper, whose address survives a reload and Back', async ({
  browser,
  server,
}) => {
  const context = await browser.newContext()
  const page = await context.newPage()
  const { problems } = new Tab(page)
  await page.goto(server.url)
  await page.getByRole('radio', { name: /^GMC\+/ }).check()
  await page.getByRole('button', { name: 'Paper: GMC' }).click()
  const gmc = page.getByRole('region', { name: 'GMC', exact: true })
  await expect(gmc.getByText(papers.gmc.claim)).toBeInViewport()
  await expect(page).toHaveURL(/#paper=gmc$/)
  await page.goBack()
  await expect(page.getByRole('radiogroup', { name: 'Algorithm' })).toBeVisible()
  await page.goForward()
  await expect(gmc.getByText(papers.gmc.claim)).toBeInViewport()
  await page.reload()
  await expect(gmc.getByText(findings.gmc.verdict)).toBeInViewport()
  const speedups = page.getByRole('region', { name: 'PR-SGD-Momentum' })
  await expect(speedups.locator('.chart-lines path[fill-opacity]').first()).toBeAttached()
  await expect(speedups).toContainText('u = average(u), x = average(x)')
  expect(await violations(page)).toEqual([])

  await page.setViewportSize({ width: 320, height: 640 })
  const overflow = (element: Element) => element.scrollWidth - element.clientWidth
  await expect.poll(() => page.getByRole('main').evaluate(overflow)).toBe(0)
  expect(await page.locator('html').evaluate(overflow)).toBe(0)

  await page.setViewportSize({ width: 1280, height: 720 })
  await page.getByRole('button', { name: 'Lab', exact: true }).click()
  await expect(page).not.toHaveURL(/paper=/)
  await page.keyboard.press('Control+k')
  for (const [search, name] of [
    ['UMP', 'UMP'],
    ['GMC', 'GMC'],
    ['linear speedup', 'PR-SGD-Momentum'],
  ]) {
    await page.locator('.run-form [type=search]').fill(search)
    await expect(page.getByRole('region', { name: 'Papers' })).toContainText(name)
  }
  await page.getByRole('region', { name: 'Papers' }).getByRole('button').click()
  await expect(speedups.getByText(papers['pr-sgd'].claim)).toBeInViewport()
  expect(problems).toEqual([])
  await context.close()
})

test('the buttons train the rivals here, or play their recordings', async ({ page, server }) => {
  const tab = new Tab(page)
  // The built-in images keep the races short.
  await page.route('**/api/datasets', (route) => route.fulfill({ json: {} }))
  await page.goto(`${server.url}#paper=pr-sgd`)
  const speedups = page.getByRole('region', { name: 'PR-SGD-Momentum' })
  await speedups.getByRole('button', { name: /^Race/ }).click()
  await speedups.getByRole('button', { name: 'Stop' }).click()
  await expect(speedups.getByRole('status')).toHaveText('The race was stopped.')
  await speedups.getByRole('button', { name: /^Race/ }).click()
  await expect(speedups.getByRole('status')).toHaveText(
    /^Steps to a loss of .* 8 workers \d+ \(a speedup of [3-9]\.\d\)\.$/,
    { timeout: 400_000 },
  )

  const gmc = page.getByRole('region', { name: 'GMC', exact: true })
  await gmc.getByRole('button', { name: /^Race/ }).click()
  // These are the accuracies of the lesson's seed in docs/results/sweeps/lesson-compression.json.
  await expect(gmc.getByRole('status')).toHaveText('Test accuracy: GMC 98.6 %, DGC 93.4 %.')

  await page.getByRole('button', { name: 'Watch D-SUM and GT-DSUM' }).click()
  const dialog = page.getByRole('dialog', { name: /^A recording/ })
  await expect(dialog.getByRole('region', { name: 'D-SUM', exact: true })).toBeVisible()
  await expect(dialog.getByText('BatchNorm freezes', { exact: true })).toHaveCount(2)
  await dialog.getByRole('button', { name: 'Run GT-DSUM in your tabs' }).click()
  await expect
    .poll(async () => (await tab.summary())?.config)
    .toMatchObject({ model: 'resnet20-bn', algorithm: { id: 'gt-dsum' } })
  expect(tab.problems).toEqual([])
})
