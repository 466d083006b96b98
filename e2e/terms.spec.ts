import type { Page } from '@playwright/test'
import { violations } from './axe.ts'
import { sheet } from './colored-sheets.ts'
import { expect, Tab, test } from './lab-fixture.ts'
import { press, startFarServer, visit } from './people.ts'

const bar = (page: Page) => page.getByRole('region', { name: 'Terms of the data in this room' })
const dpBox = (page: Page) => page.getByRole('checkbox', { name: 'Differential privacy' })

/** Rents of flats that grow with their area. */
const bringTable = (page: Page, firstRow: number) =>
  page.getByLabel('Choose a CSV or Excel file').setInputFiles({
    name: 'flats.csv',
    mimeType: 'text/csv',
    buffer: Buffer.from(
      [
        'area,rent',
        ...Array.from({ length: 600 }, (_, i) => 20 + (((firstRow + i) * 37) % 101) / 1.5).map(
          (area) => `${area},${12 * area + 100}`,
        ),
      ].join('\n'),
    ),
  })

/** Each person has a browser of their own. */
async function meet(browser, address: string, count: number): Promise<Tab[]> {
  const tabs: Tab[] = []
  for (let i = 0; i < count; i++) {
    tabs.push(new Tab(await visit(browser, `${address}#room=terms`)))
    await expect.poll(() => tabs[i].memberCount()).toBe(i + 1)
  }
  return tabs
}

async function bringTables(tabs: Tab[]): Promise<void> {
  await press(tabs[0].page, 'Bring your own table')
  for (const [i, { page }] of tabs.entries()) await bringTable(page, 1_000 * i)
  const training = tabs[0].page.getByRole('region', { name: 'Training', exact: true })
  await expect(training.getByRole('listitem')).toHaveCount(tabs.length)
}

test.afterEach(async ({ browser }) => {
  for (const context of browser.contexts()) await context.close()
})

test('a tick for DP outlasts a reload, and holds when another tab presses Train or runs a script', async ({
  openTabs,
}) => {
  const tabs = await openTabs(2)
  const [first, second] = tabs.map(({ page }) => page)
  await bringTables(tabs)
  await dpBox(second).check()
  await second.reload()
  await expect(dpBox(second)).toBeChecked()
  await expect(first.getByRole('button', { name: 'Train together' })).toBeVisible()
  await expect.poll(() => tabs[0].memberCount()).toBe(2)

  await press(first, 'Train together')
  await tabs[1].waitForPhase('finished')
  const summary = await tabs[1].summary()
  expect(summary?.config).toMatchObject({ workers: 2, privacy: { id: 'dp' } })
  expect(summary?.epsilon).toBeLessThanOrEqual(4)
  await expect(dpBox(second)).toBeChecked()
  await expect(first.getByText(/^Differential privacy, which the terms of .?Tab 2/)).toBeVisible()
  await expect(second.getByText(/^Differential privacy, which the terms of this tab/)).toBeVisible()

  await expect(tabs[0].start({ ...summary?.config, privacy: { id: 'none' } })).rejects.toThrow(
    'Tab 2 has declined, because its data trains only with differential privacy',
  )
  await expect(bar(first)).toContainText(/Tab 2.? has declined, because its data trains only with/)
  await expect(bar(second)).toContainText('This tab has declined')
})

test('three people on plain http cannot mask their tables, so each agrees before anything trains, and their run goes on after Stop', async ({
  browser,
}) => {
  const server = await startFarServer()
  try {
    const tabs = await meet(browser, server.address, 3)
    const [ada, ben, cy] = tabs.map(({ page }) => page)
    await bringTables(tabs)
    await press(ada, 'Train together')
    await expect(
      ada.getByText(/has declined, because there is no secure aggregation/).first(),
    ).toBeVisible()
    expect((await tabs[0].state()).run).toBeNull()

    for (const page of [ada, ben]) await press(page, 'Agree for these devices')
    await expect(bar(ada)).toContainText(/so .?Tab 3.? must agree/)
    await cy.screenshot({ path: test.info().outputPath('question.png') })
    expect(await violations(cy)).toEqual([])
    await press(cy, 'Agree for these devices')
    await cy.reload()
    await expect(cy.getByRole('checkbox', { name: 'Secure aggregation' })).not.toBeChecked()
    await expect(
      ada.getByRole('region', { name: 'Training', exact: true }).getByRole('listitem'),
    ).toHaveCount(3)
    await expect(bar(ada)).toBeEmpty()
    await tabs[0].slowDown(500)
    await press(ada, 'Train together')

    // Each device keeps its own worker, and goes on from there.
    await tabs[1].waitForStep(1)
    await tabs[1].call('stop')
    await tabs[2].waitForPhase('stopped')
    const { id } = (await tabs[2].state()).run ?? {}
    await tabs[0].slowDown(0)
    await cy.getByRole('button', { name: 'Lab', exact: true }).click()
    await cy.getByRole('tab', { name: 'Runs' }).click()
    await cy.getByRole('button', { name: /^Continue “/ }).click()
    await tabs[2].waitForPhase('finished')
    expect((await tabs[2].state()).run).toMatchObject({ id, message: '' })
  } finally {
    await server.close()
  }
})

test('three people’s images are masked with one click, and gossip needs their agreement @slow', async ({
  browser,
  server,
}) => {
  const tabs = await meet(browser, server.url, 3)
  const pages = tabs.map(({ page }) => page)
  const [ada, ben] = pages
  await press(ada, 'Bring your own pictures')
  for (const name of ['Red', 'Blue'] as const) {
    await ada.getByRole('textbox', { name: 'New class' }).fill(name)
    await press(ada, 'Add class')
    for (const [i, page] of pages.entries())
      await page
        .getByLabel(`Picture files of ${name}`)
        .setInputFiles(Array.from({ length: 9 }, (_, seed) => sheet(name, 100 * i + seed)))
  }
  // Another device learns a rounded total, and no class counts.
  await expect(ada.getByRole('row', { name: /^Tab 1/ })).toContainText(/9\s*9/)
  for (const name of [/^Tab 2/, /^Tab 3/])
    await expect(ada.getByRole('row', { name })).toContainText(/\?\s*\?/)
  await ada.screenshot({ path: test.info().outputPath('counts.png') })
  await press(ada, 'Train together')
  await tabs[0].waitForPhase('finished')
  const { config } = (await tabs[0].summary()) ?? {}
  expect(config).toMatchObject({ workers: 3, privacy: { id: 'secure-aggregation' } })
  await expect(ada.getByRole('region', { name: 'Your pictures alone' })).toBeVisible()

  const gossip = {
    dataset: 'own',
    classNames: ['Red', 'Blue'],
    algorithm: { id: 'd-sum' },
    steps: 4,
    batchSize: 4,
  }
  await tabs[0].showsNextRun(() => tabs[0].start(gossip))
  await expect(bar(ben)).toContainText(/so .?Tab 1.? and .?Tab 3.? must agree/)
  expect((await tabs[1].state()).run?.phase).toBe('failed')
  for (const page of pages) await press(page, 'Agree for these devices')
  await expect(bar(ada)).toBeEmpty()
  await tabs[0].showsNextRun(() => tabs[0].start(gossip))
  await tabs[0].waitForPhase('finished')

  await dpBox(ben).check()
  await tabs[1].showsNextRun(() => press(ben, /^Train (again|together)/))
  await tabs[0].waitForPhase('finished')
  expect((await tabs[0].summary())?.epsilon).toBeLessThanOrEqual(4)
  await tabs[0].showsNextRun(() => press(ada, /^Train (again|together)/))
  await expect(bar(ada)).toContainText('of earlier runs, and its owner allows 4')
  await ben.screenshot({ path: test.info().outputPath('budget.png') })
  await press(ben, /^Allow ε = /)
  await expect(bar(ada)).toBeEmpty()
  await tabs[0].showsNextRun(() => press(ada, /^Train (again|together)/))
  await tabs[0].waitForPhase('finished')
  await ben.reload()
  await expect(ben.getByText(/have spent [56]\.?\d? so far/)).toBeVisible()
})
