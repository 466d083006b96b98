/* What people make stays in the browser until they delete it. */

import type { Page } from '@playwright/test'
import { violations } from './axe.ts'
import { sheet } from './colored-sheets.ts'
import { entriesIn, expect, Tab, test } from './lab-fixture.ts'
import { press } from './people.ts'

const part = (page: Page, name: string) => page.getByRole('region', { name, exact: true })
const stored = (page: Page) => part(page, 'Everything else in this browser')
const dpBox = (page: Page) => page.getByRole('checkbox', { name: 'Differential privacy' })
const listItems = async (page: Page) => JSON.stringify(await entriesIn(page, 'tabswarm', 'items'))

async function showRuns(page: Page, url: string) {
  await page.goto(`${url}?simulated=true#room=elsewhere`)
  await page.getByRole('tab', { name: 'Runs' }).click()
}

test('a table, its terms and its model outlive their tab, until they are deleted', async ({
  context,
  server,
}) => {
  const first = await context.newPage()
  await first.goto(`${server.url}?simulated=true`)
  await press(first, 'Bring your own table')
  const rows = Array.from({ length: 200 }, (_, i) => `${20 + i / 2},${340 + 6 * i}`)
  const chooseTable = () =>
    first.getByLabel('Choose a CSV or Excel file').setInputFiles({
      name: 'flats.csv',
      mimeType: 'text/csv',
      buffer: Buffer.from(['area,rent', ...rows].join('\n')),
    })
  await chooseTable()
  await press(first, /^Train/)
  await new Tab(first).waitForPhase('finished')
  await expect.poll(() => entriesIn(first, 'tabswarm', 'models')).toHaveLength(1)
  await first.reload()
  await expect(part(first, 'Try a new row')).toBeVisible()
  await expect(part(first, 'Your table')).toContainText('200 rows')

  const model = await first.evaluateHandle(() => {
    const transfer = new DataTransfer()
    transfer.items.add(new File(['a,b\n1,2\n'], 'model.safetensors'))
    return transfer
  })
  await first.getByRole('main').dispatchEvent('drop', { dataTransfer: model })
  await expect(first.locator('.notices')).toContainText('model.safetensors')
  await expect(part(first, 'Your table')).toContainText('200 rows')

  await chooseTable()
  await expect(part(first, 'Try a new row')).toHaveCount(0)
  await expect.poll(() => listItems(first)).toContain('deletedAtMs')

  await dpBox(first).check()
  await expect
    .poll(() => entriesIn(first, 'tabswarm', 'itemValues'))
    .toContainEqual(
      expect.objectContaining({ terms: expect.objectContaining({ differentialPrivacy: true }) }),
    )

  const second = await context.newPage()
  await showRuns(second, server.url)
  await press(second, 'Open “flats.csv”')
  await expect(second.locator('.notices')).toContainText('Another tab has this data open.')
  await first.close()
  await press(second, 'Open “flats.csv”')
  await expect(part(second, 'Your table')).toContainText('200 rows')
  await expect(dpBox(second)).toBeChecked()

  const third = await context.newPage()
  await third.goto(`${server.url}?simulated=true#room=third`)
  await third.getByRole('tab', { name: 'Runs' }).click()
  await third.getByText('What takes the space').click()
  await expect(stored(third)).toContainText(/checkpoints [\d.]+ kB/)
  expect(await violations(third)).toEqual([])
  await press(third, 'Delete “flats.csv”')
  await expect(part(second, 'Your table')).not.toContainText('200 rows')
  // The table that was replaced is in the trash too.
  await third.getByText('Trash (2)').click()
  await press(third, 'Restore “flats.csv”')
  await expect(part(second, 'Kept in this browser')).toBeVisible()
  await press(second, 'Open “flats.csv”')
  await expect(part(second, 'Your table')).toContainText('200 rows')
})

test('images outlive their tab, and one button removes everything from all tabs', async ({
  browser,
  server,
}) => {
  const context = await browser.newContext()
  const first = await context.newPage()
  await first.goto(server.url)
  await press(first, 'Teach it your pictures')
  await press(first, /^Fish/)
  await first.locator('.taught-classes li input[type=file]').first().setInputFiles(sheet('Blue', 1))
  await expect.poll(() => listItems(first)).toContain('(1 picture)')
  await first.close()

  const second = await context.newPage()
  await second.goto(server.url)
  await press(second, 'Teach it your pictures')
  await expect(part(second, 'Kept in this browser')).toBeVisible()
  await press(second, /^Open “Fish.*\(1 picture\)”/)
  const fish = second.getByRole('list', { name: 'Your pictures of Fish' }).getByRole('listitem')
  await expect(fish).toHaveCount(1)

  const third = await context.newPage()
  await showRuns(third, server.url)
  await third.evaluate(() => localStorage.setItem('of another program', 'stays'))
  await press(third, 'Remove everything…')
  await press(third, 'Remove everything')
  await expect(third.getByRole('status')).toHaveText(/^Everything .* is removed\.$/)
  await expect(second.getByRole('status')).toHaveText(/^This tab has stopped/)
  expect(await violations(third)).toEqual([])
  for (const page of [second, third])
    expect(
      await page.evaluate(async () => ({
        databases: await indexedDB.databases(),
        keys: [...Object.keys(localStorage), ...Object.keys(sessionStorage)],
        fragment: location.hash,
      })),
    ).toEqual({ databases: [], keys: ['of another program'], fragment: '' })
  await second.getByRole('link', { name: 'Open Tabswarm' }).click()
  await press(second, 'Teach it your pictures')
  await expect(second.getByRole('button', { name: /^Fish/ })).toBeVisible()
  await expect(part(second, 'Kept in this browser')).toHaveCount(0)
  await context.close()
})
