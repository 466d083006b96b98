import { readFile } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import type { Page } from '@playwright/test'
import * as fc from 'fast-check'
import { unzipSync } from 'fflate'
import { violations } from './axe.ts'
import { expect, test } from './lab-fixture.ts'

test.use({ viewport: { width: 1440, height: 900 } })

const small =
  '?simulated=true&workers=2&steps=20&evaluateEvery=10&batchSize=2&trainImages=100&testImages=20&backend=simd&v=8'
const button = (page: Page, name: string | RegExp) =>
  page.getByRole('button', { name, exact: true })
const view = (page: Page, name: string) => page.getByRole('tab', { name }).click()
const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true })
const rows = (page: Page) =>
  page.getByRole('region', { name: 'Results by row' }).locator('tbody tr')

async function saved(page: Page, menu: string, item: RegExp): Promise<string> {
  await button(page, menu).click()
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('menuitem', { name: item }).click(),
  ])
  const file = test.info().outputPath(download.suggestedFilename())
  await download.saveAs(file)
  await expect(page.getByRole('menu')).toHaveCount(0)
  return file
}

test('after any edits, runs, comparisons, reloads and lessons, what the form shows is what trains @slow', async ({
  openTabs,
}) => {
  const [tab] = await openTabs(1, small)
  const { page } = tab
  const names = {
    alpha: 'Dirichlet α',
    steps: 'Steps per worker',
    learningRate: 'Learning rate',
    workers: 'Workers',
  }
  let edits = 0
  const edit = async () => {
    await field(page, names.steps).fill(`${2 + ++edits}`)
    // A lesson may have chosen IID shards.
    if (await field(page, names.alpha).isVisible())
      await field(page, names.alpha).fill(`${edits / 10}`)
  }
  const start = async (name: string) => {
    const shown: Record<string, number> = {}
    for (const [setting, label] of Object.entries(names))
      if (await field(page, label).isVisible())
        shown[setting] = Number(await field(page, label).inputValue())
    expect(Object.keys(shown).length).toBeGreaterThan(2)
    await tab.showsNextRun(() => button(page, name).click())
    await tab.waitForPhase('finished')
    expect((await tab.summary())?.config).toMatchObject(shown)
    return shown
  }
  const actions = {
    edit,
    run: () => start('Start'),
    async compare() {
      await view(page, 'Compare')
      // The same run would not be trained again.
      await edit()
      await page.getByRole('radiogroup', { name: 'Seeds' }).getByText('1', { exact: true }).click()
      const { steps } = await start('Start 1 run')
      await expect(page.getByText(/^In common/)).toContainText(`Steps per worker: ${steps}`)
      await button(page, 'New comparison').click()
      await expect(field(page, names.steps)).toHaveValue(`${steps}`)
    },
    async reload() {
      const steps = await field(page, names.steps).inputValue()
      await expect(page).toHaveURL(new RegExp(`steps=${steps}\\b`))
      await page.reload()
      await expect(field(page, names.steps)).toHaveValue(steps)
    },
    async lesson() {
      await button(page, 'Lessons').click()
      await page.getByRole('menuitem', { name: /^\d+\. Local steps/ }).click()
      await page.getByRole('button', { name: 'Leave lesson' }).first().click()
      await edit()
    },
  }
  const all = Object.keys(actions) as (keyof typeof actions)[]
  const orders = fc.shuffledSubarray(all, { minLength: all.length })
  const shuffled = (await fc.sample(orders, { seed: 1, numRuns: 2 })).flat()
  for (const name of ['run', 'compare', ...shuffled] as const)
    await test.step(name, async () => void (await actions[name]()))
})

const measuringTest = test.extend({ measuresPace: true })

measuringTest(
  'twelve runs have the same names, colors and bytes in all views, and their link shows and repeats them elsewhere @slow',
  async ({ openTabs, context, browser }) => {
    const [{ page }] = await openTabs(1, small)
    await view(page, 'Compare')
    for (const name of ['GT-DSUM', 'GMC', 'GT-Muon'])
      await page.getByRole('checkbox', { name, exact: true }).check()
    await expect(page.getByText(/ to go$/)).toBeVisible()
    await button(page, 'Start 12 runs').click()
    await expect(page.getByRole('region', { name: 'Comparison', exact: true })).toContainText(
      ' to go',
    )
    await expect(page.getByText('12 of 12 runs done')).toBeVisible({ timeout: 120_000 })
    await expect(button(page, 'New comparison')).toBeVisible()
    const controls = page.locator(
      'a, button, input:not([type=radio]), [type=radio] + label, select, summary',
    )
    expect(await controls.filter({ visible: true }).count()).toBeLessThanOrEqual(35)

    const [table, verdict] = [
      await rows(page).allTextContents(),
      String(await page.getByText(/paired seeds/).textContent()),
    ]
    const color = await rows(page).nth(1).locator('.marker path').getAttribute('fill')
    const megabytes = String(await rows(page).nth(1).getByRole('cell').nth(3).textContent())
    await view(page, 'Charts')
    const line = page
      .getByRole('region', { name: 'Earlier runs' })
      .getByRole('listitem')
      .filter({ hasText: 'GT-DSUM, Seed 44' })
    await expect(line.locator('[stroke]')).toHaveAttribute('stroke', String(color))
    await view(page, 'Runs')
    const listed = page.getByRole('row').filter({ hasText: 'GT-DSUM, Seed 44' })
    await expect(listed.getByRole('rowheader').locator('[stroke]')).toHaveAttribute(
      'stroke',
      String(color),
    )
    const kilobytes = /^([\d.]+) kB$/.exec(await listed.getByRole('cell').nth(3).innerText())?.[1]
    expect(Number(kilobytes) / 1_000).toBeCloseTo(Number(megabytes), 2)
    const everything = unzipSync(await readFile(await saved(page, 'Export', /^Everything/)))
    expect(Object.keys(everything)).toEqual([
      'config.json',
      'metrics.jsonl',
      'table.csv',
      'figure.svg',
      'model.safetensors',
    ])

    await view(page, 'Compare')
    await expect(rows(page)).toHaveText(table)
    expect(await readFile(await saved(page, 'Save the table', /CSV/), 'utf8')).toMatch(
      /uploadPerWorker.*\s+d-sum,3,0,0\.\d/,
    )
    const file = await saved(page, 'Share', /as page/)
    await context.grantPermissions(['clipboard-read', 'clipboard-write'])
    await button(page, 'Share').click()
    await page.getByRole('menuitem', { name: 'Copy link', exact: true }).click()
    await expect(page.getByRole('menuitem', { name: 'Link copied' })).toBeVisible()
    const link = await page.evaluate(() => navigator.clipboard.readText())

    const profile = await browser.newContext()
    const other = await profile.newPage()
    await other.goto(link.slice(0, -40))
    await expect(
      other.getByRole('alert').filter({ hasText: 'results of the link: got' }),
    ).toBeVisible()
    await other.goto(pathToFileURL(file).href)
    await expect(other.getByText(verdict)).toBeVisible()
    await expect(other.getByRole('link', { name: 'Run it again' })).toHaveAttribute('href', link)
    await other.goto(link)
    await expect(other).not.toHaveURL(/sweep=/)
    await other.reload()
    for (const text of [
      verdict,
      'somebody has reported',
      'Steps per worker: 20',
      '0 of 12 runs done',
    ])
      await expect(other.getByText(text)).toBeVisible()
    await expect(rows(other).nth(1).getByRole('cell').nth(3)).toHaveText(megabytes)
    await expect(other.getByRole('form')).toBeHidden()
    expect(await violations(other)).toEqual([])
    await button(other, 'Run it again').click()
    await expect(other.getByText('12 of 12 repeated runs have the reported hash')).toBeVisible({
      timeout: 120_000,
    })
    await other.close()
    const later = await profile.newPage()
    await later.goto(new URL('?simulated=true', link).href)
    await view(later, 'Compare')
    const savedComparisons = later.getByRole('combobox', { name: 'Saved comparisons' })
    await expect(savedComparisons).toContainText('Shared comparison · Algorithm: D-SUM, GT-DSUM')
    await savedComparisons.selectOption({ index: 1 })
    await expect(later.getByText('12 of 12 repeated runs have the reported hash')).toBeVisible()
    await profile.close()
  },
)
