import { readFile, writeFile } from 'node:fs/promises'
import type { Page } from '@playwright/test'
import { exampleTables } from '../src/extras/own-data/tables/examples.ts'
import { violations } from './axe.ts'
import { simulate } from './command-line.ts'
import { entriesIn, expect, Tab, test } from './lab-fixture.ts'
import { press, visit } from './people.ts'
import { countSent, recordSent } from './sent-bytes.ts'

/**
 * The rows of the made-up hospitals, each with the header and without the column that names the
 * hospital.
 */
async function hospitals(): Promise<string[][][]> {
  const [header, ...rows] = (await (await exampleTables[0].loadFile()).text())
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  const owner = header.indexOf('hospital')
  return [...new Set(rows.map((row) => row[owner]))].map((name) =>
    [header, ...rows.filter((row) => row[owner] === name)].map((row) => row.toSpliced(owner, 1)),
  )
}

/**
 * A table as German Excel saves it, with a title, other capitals and another order, and a column
 * that the others lack.
 */
function inGerman([header, ...rows]: string[][]): Buffer {
  const cell = (text: string) =>
    text === ''
      ? 'k.A.'
      : text.replace(/^(\d+)\.(\d+)$/, '$1,$2').replace(/^(\d{4})-(\d\d)-(\d\d)$/, '$3.$2.$1')
  const lines = [
    ['Übersicht für 2024'],
    [],
    [...header.map((name) => name.toUpperCase()), 'Größe'].reverse(),
    ...rows.map((row, i) => [...row.map(cell), `1,${60 + (i % 35)}`].reverse()),
    [],
  ]
  const width = header.length + 1
  return Buffer.from(
    lines
      .map((cells) => `${[...cells, ...new Array(width - cells.length).fill('')].join(';')}\r\n`)
      .join(''),
  )
}

const chooser = (page: Page) => page.getByLabel('Choose a CSV or Excel file')
const part = (page: Page, name: string) => page.getByRole('region', { name, exact: true })

test('three people learn from a table each, of which no row leaves them, and get the model of lab simulate @slow', async ({
  browser,
  server,
}, testInfo) => {
  const [first, second, third] = await hospitals()
  const contents = [
    first.join('\n'),
    inGerman(second),
    third.map((row) => row.join('\t')).join('\n'),
  ]
  const files = ['a.csv', 'b.csv', 'c.tsv'].map((name) => testInfo.outputPath(name))
  for (const [i, file] of files.entries()) await writeFile(file, contents[i])

  const tabs: Tab[] = []
  for (let i = 0; i < 4; i++) {
    tabs.push(
      new Tab(
        await visit(browser, `${server.url}#room=wards`, (page) => page.addInitScript(recordSent)),
      ),
    )
    await expect.poll(() => tabs[i].memberCount()).toBe(i + 1)
  }
  const [ada, ben, cem, eve] = tabs.map(({ page }) => page)
  await press(ada, 'Bring your own table')
  await chooser(ada).setInputFiles(files[0])
  // The others are taken along.
  await chooser(ben).setInputFiles(files[1])
  await expect(cem.getByRole('heading', { name: 'Learn from a table' })).toBeVisible()
  await cem.evaluate((text) => {
    const clipboardData = new DataTransfer()
    clipboardData.setData('text/plain', text)
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }))
  }, String(contents[2]))
  await expect(part(eve, 'Training').getByText(/^(at least )?\d+ rows$/)).toHaveCount(3)
  await expect(part(eve, 'Columns')).toContainText(
    'Größe is in the table of Tab 2, but not in that of Tab 1 and Tab 3.',
  )
  await expect(part(ben, 'Columns')).toContainText(/admitted 2024-01-\d\d to 2024-12-\d\d/)

  await press(cem, /^Show all/)
  await cem.getByRole('checkbox', { name: /^days in hospital/ }).click()
  await expect(cem.getByRole('checkbox', { name: /^days in hospital/ })).not.toBeChecked()

  // Whoever has no table can start the run too.
  await press(eve, 'Train together')
  for (const page of [ada, ben, cem])
    await expect(part(page, 'Alone and together')).toContainText(
      /Your table alone gets “readmitted” right for \d+ % of new rows; together for \d+ %\./,
      { timeout: 120_000 },
    )
  const summary = await tabs[0].summary()
  expect(summary?.config).toMatchObject({ workers: 3, privacy: { id: 'secure-aggregation' } })
  await expect(part(ada, 'Last run')).toContainText('Secure aggregation, which the terms of')
  expect(summary?.accuracy?.averaged).toBeGreaterThan(0.8)
  const simulated = await simulate(
    { dataset: `table:${files}` as 'own-table' },
    '--label readmitted --ignore days_in_hospital',
    testInfo.outputPath('results'),
  )
  expect(simulated.parametersSha256).toBe(summary?.parametersSha256)
  expect(await violations(ada)).toEqual([])

  const [name, age] = [first[0].indexOf('name'), first[0].indexOf('age')]
  const secrets = first.slice(1).flatMap((row) => [row[name], row.slice(age, age + 4).join(',')])
  const sent = await countSent(ada, secrets)
  expect(sent.found).toBe(0)
  expect(sent.bytes).toBeGreaterThan(10_000)

  // All have the same model, with a form.
  for (const page of [ada, eve]) {
    await part(page, 'Try a new row')
      .getByRole('button', { name: /^Show all/ })
      .click()
    await page.getByRole('textbox', { name: 'age' }).fill('ninety')
    await expect(part(page, 'Try a new row')).toContainText('Got "ninety"; allowed: numbers.')
    await page.getByRole('textbox', { name: 'age' }).fill('90,5')
    await page.getByRole('combobox', { name: 'admission' }).selectOption('emergency')
    await expect(part(page, 'Predicted readmitted').getByRole('status')).toHaveText('yes')
  }
  await expect(part(eve, 'Predicted readmitted')).toHaveText(
    (await part(ada, 'Predicted readmitted').textContent()) ?? '',
  )
  const [saved] = await Promise.all([eve.waitForEvent('download'), press(eve, 'Web page')])
  expect(await readFile(await saved.path(), 'utf8')).toContain('"name":"readmitted"')

  // Owners who all do without masks get none, and read so.
  const maskBoxes = [ada, ben, cem].map((page) =>
    page.getByRole('checkbox', { name: 'Secure aggregation' }),
  )
  for (const box of maskBoxes) await box.uncheck()
  await expect(part(cem, 'Last run')).not.toContainText('terms of')
  await tabs[2].showsNextRun(() => press(cem, 'Train again'))
  await tabs[2].waitForPhase('finished')
  expect((await tabs[2].summary())?.config.privacy.id).toBe('none')
  for (const page of [ada, eve])
    await expect(part(page, 'Last run')).toContainText('No secure aggregation')
  for (const box of maskBoxes) await box.check()

  await ben.reload()
  await expect(part(ben, 'Your table')).toContainText('b.csv')
  await expect(part(ben, 'Try a new row')).toBeVisible()
  await press(ben, 'Remove')
  // The two tables that are left could work out each other's sums, so their owners are asked.
  await expect(part(ada, 'Training').getByRole('listitem')).toHaveCount(2)
  await press(ada, 'Train again')
  for (const page of [ada, cem])
    await expect(page.getByRole('button', { name: 'Agree for these devices' })).toBeVisible()
  for (const tab of tabs) {
    expect(tab.problems).toEqual([])
    await tab.page.context().close()
  }
})

test('somebody alone tries the hospitals on a phone, then another method on the dashboard', async ({
  openTabs,
}, testInfo) => {
  const [tab] = await openTabs(1)
  const { page } = tab
  await press(page, 'Bring your own table')
  await page.setViewportSize({ width: 390, height: 844 })
  await chooser(page).setInputFiles({
    name: 'scan.csv',
    mimeType: 'text/csv',
    buffer: Buffer.from('%PDF-1.7\n'),
  })
  await expect(part(page, 'Your table').getByRole('alert')).toContainText('scan.csv is a PDF file.')
  await press(page, /^Three hospitals/)
  await expect(part(page, 'Your table')).toContainText('Made up by the lab')
  await page.getByRole('combobox', { name: 'Predict' }).selectOption('days in hospital')
  await press(page, 'Train together')
  const verdict = page.getByText(/^Each table alone is off by [\d.]+ on “days in hospital”/)
  await expect(verdict).toBeInViewport({ timeout: 120_000 })
  expect(
    await page.evaluate(() =>
      Math.max(...[...document.querySelectorAll('html, main')].map((one) => one.scrollWidth)),
    ),
  ).toBe(390)
  expect(await violations(page)).toEqual([])
  const simulated = await simulate(
    { dataset: 'table:hospitals' as 'own-table' },
    '--label days_in_hospital',
    testInfo.outputPath('results'),
  )
  expect(simulated.parametersSha256).toBe((await tab.summary())?.parametersSha256)

  await page.setViewportSize({ width: 1280, height: 800 })
  const results = await page.locator('.table-findings').innerText()
  await expect
    .poll(async () => JSON.stringify(await entriesIn(page, 'tabswarm', 'itemValues')))
    .toContain('"findings":{')
  await page.reload()
  await expect(page.getByRole('combobox', { name: 'Predict' })).toHaveValue('days in hospital')
  await expect(page.locator('.table-findings')).toHaveText(results, { useInnerText: true })
  await expect(part(page, 'Try a new row')).toContainText('trained on hospitals.csv')
  await press(page, /^See what it cost/)
  await expect(page.getByText(/explains \d+ % of the variance of “days in hospital”/)).toBeVisible()
  await page.getByRole('combobox', { name: 'Model' }).click()
  await page.getByRole('option', { name: 'One hidden layer' }).click()
  await tab.showsNextRun(() => press(page, 'Start'))
  await tab.waitForPhase('finished')
  expect((await tab.summary())?.config.model).toBe('mlp')
  // Means of people's rows belong in no address.
  expect(page.url()).toContain('dataset=own-table')
  expect(page.url()).not.toContain('table=')

  // The first table's model does not stand beside the next table.
  await press(page, 'Bring your own table')
  await page
    .locator('input[type=file]')
    .first()
    .setInputFiles({
      name: 'next.csv',
      mimeType: 'text/csv',
      buffer: Buffer.from((await hospitals())[0].join('\n')),
    })
  await expect
    .poll(async () => JSON.stringify(await entriesIn(page, 'tabswarm', 'items')))
    .toContain('next.csv')
  await page.reload()
  await expect(part(page, 'Your table')).toContainText('next.csv')
  await expect.poll(async () => (await tab.state()).run?.phase).toBe('replay')
  await expect(part(page, 'Try a new row')).toHaveCount(0)
})
