import { recordedRuns } from '../src/app/dashboard/pull/recorded-runs.ts'
import { violations } from './axe.ts'
import { expect, Tab, test } from './lab-fixture.ts'

// Does the screen show what gossip and gradient tracking do?

test.use({
  viewport: { width: 1440, height: 900 },
  contextOptions: { reducedMotion: 'no-preference' },
})

const job = {
  model: 'cnn-tiny',
  alpha: 0.1,
  steps: 30,
  batchSize: 64,
  trainImages: 4_000,
  testImages: 150,
  evaluateEvery: 10,
  backend: 'simd',
} as const
const tracked = { ...job, algorithm: { id: 'gt-muon' } }

/**
 * Trains, and returns the printed angle between the directions, and how well the bold arrows line
 * up, from 0 to 1.
 */
async function drawnAfter(tab: Tab, settings: Parameters<Tab['start']>[0]) {
  await tab.showsNextRun(() => tab.start(settings))
  await tab.waitForPhase('finished')
  const card = tab.page.getByRole('region', { name: 'Where they pull' })
  const angle = Math.round(Number((await tab.summary())?.disagreement?.directionAngle))
  await expect(card.getByRole('heading')).toContainText(`step ${settings.steps}`)
  await expect(card.locator('[data-of=direction] dd')).toHaveText(`${angle}°`)
  const alignment = await card
    .locator('.pull > svg .pull-direction')
    .evaluateAll((arrows: SVGGElement[]) => {
      const turns = arrows.map((arrow) => arrow.transform.baseVal.getItem(1).matrix)
      return (
        Math.hypot(
          turns.reduce((sum, { a }) => sum + a, 0),
          turns.reduce((sum, { b }) => sum + b, 0),
        ) / turns.length
      )
    })
  return { angle, alignment }
}

test('in real tabs, the bold arrows line up with tracking and fan out without, and a tab that leaves is marked @slow', async ({
  openTabs,
}) => {
  const tabs = await openTabs(4, '', 1)
  const [first] = tabs
  const [early, late] = [
    await drawnAfter(first, { ...tracked, steps: 1 }),
    await drawnAfter(first, tracked),
  ]
  expect(late.angle).toBeLessThan(Math.min(45, early.angle - 15))
  expect(late.alignment).toBeGreaterThan(0.85)
  const without = await drawnAfter(first, {
    ...job,
    algorithm: { id: 'd-psgd' },
    optimizer: { id: 'muon' },
  })
  expect(without.angle).toBeGreaterThan(85)
  expect(without.alignment).toBeLessThan(0.6)
  expect((await drawnAfter(first, { ...tracked, alpha: 100, steps: 5 })).angle).toBeLessThan(45)

  const { page } = first
  await first.slowDown(100)
  await first.showsNextRun(() =>
    first.start({ ...tracked, partition: 'classes', classesPerWorker: 3, steps: 10_000 }),
  )
  await first.waitForStep(11)
  await page.getByRole('combobox', { name: 'Class to follow' }).selectOption('rows')
  await expect(
    page.getByRole('img', { name: /^Tab .* of rows, \d+ % accuracy on that class/ }),
  ).toHaveCount(4)
  await tabs[3].page.close()
  await expect(page.getByRole('region', { name: 'Test accuracy', exact: true })).toContainText(
    /Tab 4 left: nobody has .* now/,
  )
  await expect(page.locator('.pull > svg .pull-direction')).toHaveCount(3)
  await first.call('stop')
})

test('the recording plays without a data set, can be scrubbed, compares any two runs, and leads to the main job', async ({
  browser,
  server,
}) => {
  const tab = new Tab(await browser.newPage())
  const { page } = tab
  await page.route('**/api/datasets', (route) => route.fulfill({ json: {} }))
  await page.goto(server.url)
  await page.getByRole('button', { name: 'Watch a recording' }).click()
  const dialog = page.getByRole('dialog', { name: /^A recording/ })
  await expect(dialog).toContainText(/epoch [1-7]\.\d\d of 7/)
  await dialog.getByRole('slider', { name: 'Moment' }).press('Home')
  await expect(dialog).toContainText('epoch 0.00 of 7')
  await page.keyboard.press('End')
  await expect(dialog.getByRole('region', { name: 'GT-Muon' })).toContainText(
    /8\d\.\d % accuracy, 541 MB/,
  )
  const againstBytes = dialog.getByRole('region', { name: 'Accuracy against MB' })
  for (const [id, { name }] of Object.entries(recordedRuns)) {
    await dialog.getByRole('combobox', { name: 'First run' }).selectOption(id)
    const card = dialog.getByRole('region', { name, exact: true }).first()
    await expect(card).toContainText(/[5-8]\d\.\d % accuracy, \d+ MB/)
    await expect(againstBytes).toContainText(name)
    await expect(againstBytes.locator('.chart-lines path[d*=L]')).toHaveCount(2)
  }
  expect(await violations(page)).toEqual([])
  await dialog.getByRole('button', { name: 'Run GT-Muon in your tabs' }).click()
  await expect
    .poll(async () => (await tab.summary())?.config)
    .toMatchObject({ model: 'resnet20-bn', dataset: 'shapes10', epochs: 10 })
  expect(tab.problems).toEqual([])
  await page.close()
})

test('the playground follows pointer and keyboard, and its address restores it', async ({
  server,
  page,
}) => {
  const { problems } = new Tab(page)
  await page.goto(`${server.url}quadratic.html?skew=7`)
  await expect(page.getByRole('alert')).toContainText('skew: got "7"; allowed')
  const side = page.getByRole('region', { name: 'D-SUM', exact: true })
  const result = side.getByText(/from the optimum/)
  const before = String(await result.textContent())
  await side
    .getByRole('slider', { name: 'Minimum of worker 1' })
    .dragTo(side.getByText('start'), { force: true })
  await expect(result).not.toHaveText(before)
  await side.getByRole('slider', { name: 'Minimum of worker 0' }).press('ArrowRight')
  await page.getByRole('switch', { name: 'Tracking' }).press('Space')
  await expect(page).toHaveURL(/tracking=false&minima=-3\.5,-4\.5,-/)
  const after = String(await result.textContent())
  await page.reload()
  await expect(result).toHaveText(after)
  await page.getByText('Compressed momentum').click()
  await expect(page.getByRole('region', { name: 'GMC' })).toBeVisible()
  expect([await violations(page), problems]).toEqual([[], []])
})
