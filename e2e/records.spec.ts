import { readFile, writeFile } from 'node:fs/promises'
import { runLab } from './command-line.ts'
import { expect, openMoreExports, quickRun, test } from './lab-fixture.ts'

test('a record from the dashboard holds there and on the command line, and a forged one does not', async ({
  openTabs,
}, testInfo) => {
  const [tab] = await openTabs(1)
  const { page } = tab
  const card = page.getByRole('region', { name: 'Record', exact: true })
  const exportAfter = async (simulated: boolean) => {
    await tab.showsNextRun(() =>
      tab.start({ ...quickRun, workers: 3, steps: 10, backend: 'simd' }, { simulated }),
    )
    await tab.waitForPhase('finished')
    await openMoreExports(page)
    await page.getByRole('menuitem', { name: /^Record/ }).click()
  }
  await exportAfter(false)
  await expect(card).toContainText('simulated: got false')
  await expect(card.getByRole('button', { name: 'Save record' })).toHaveCount(0)

  await exportAfter(true)
  await card.getByText('Why it does not qualify').click()
  await expect(card.getByText('workers: got 3; allowed: 16')).toBeVisible()
  await card.getByRole('textbox', { name: 'Your name' }).fill('A test')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    card.getByRole('button', { name: 'Save record' }).click(),
  ])
  const file = testInfo.outputPath('record.json')
  await download.saveAs(file)
  expect(await runLab('record', file, '--out', testInfo.outputPath('results'))).toMatchObject({
    code: 0,
  })

  const forged = testInfo.outputPath('forged.json')
  const json = JSON.parse(await readFile(file, 'utf8'))
  await writeFile(
    forged,
    JSON.stringify({ ...json, by: 'A forger', result: { ...json.result, bytes: 1_000 } }),
  )
  for (const [opened, claim, verdict] of [
    [file, 'Record by A test', 'The record holds'],
    [
      forged,
      '1.0 kB and 240 images',
      `does not hold.bytes: the record says 1000, this run ${json.result.bytes}`,
    ],
  ]) {
    const before = (await tab.state()).run?.id
    await page.getByRole('tab', { name: 'Runs' }).click()
    const [chooser] = await Promise.all([
      page.waitForEvent('filechooser'),
      page.getByRole('button', { name: 'Open run' }).click(),
    ])
    await chooser.setFiles(opened)
    await expect(card).toContainText(claim)
    expect((await tab.state()).run?.id, 'a file starts nothing by itself').toBe(before)
    await card.getByRole('button', { name: 'Run it again' }).click()
    await expect(card.getByRole('status')).toContainText(verdict)
  }
})
