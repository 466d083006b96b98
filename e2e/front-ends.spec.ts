import { readFile, writeFile } from 'node:fs/promises'
import { expect, type Page } from '@playwright/test'
import { simulate } from '../src/cli/library.ts'
import { openCluster } from '../src/cli/tabs/open-cluster.ts'
import { toFlag } from '../src/library/index.ts'
import { runLab } from './command-line.ts'
import { Tab, test } from './lab-fixture.ts'

const numbers = {
  workers: 2,
  trainImages: 40,
  testImages: 10,
  epochs: 0.4,
  batchSize: 2,
  calibrationImages: 4,
  classesPerWorker: 3,
}
const chosen = {
  recipe: 'cifar10-resnet20',
  dataset: 'shapes10',
  algorithm: 'gt-dsum',
  backend: 'simd',
  ...numbers,
}
const noted = expect.arrayContaining([
  expect.stringMatching(/^(classesPerWorker|--classes-per-worker) 3 has no effect/),
])

async function pick(page: Page, label: string, option: string | RegExp): Promise<void> {
  await page.getByRole('combobox', { name: label, exact: true }).click()
  await page.getByRole('option', { name: option }).first().click()
}

test('the same choices are one configuration, one model and one note on all eight front ends', async ({
  browser,
  server,
}) => {
  const file = (name: string) => test.info().outputPath(name)
  const lab = async (...args: string[]) =>
    JSON.parse((await runLab('simulate', ...args, '--json', '--out', file('runs'))).output)
  const flags = Object.entries(chosen).map(([name, value]) => `${toFlag(name)}=${value}`)
  const { config, origins, notes } = await lab(...flags, '--dry-run')
  expect(config).toMatchObject({
    model: 'resnet20-bn',
    alpha: 0.1,
    compressUpdates: true,
    algorithm: { momentumChanges: 'each-round' },
  })
  expect({ origins, notes }).toMatchObject({
    origins: { alpha: 'recipe', learningRate: 'model', workers: 'user' },
    notes: noted,
  })

  const byFlags = await lab(...flags)
  const same = { config, notes: noted, parametersSha256: byFlags.parametersSha256 }
  expect(byFlags, 'flags').toMatchObject(same)
  await writeFile(file('config.json'), JSON.stringify(chosen))
  expect(await lab('--config', file('config.json')), '--config').toMatchObject(same)

  await writeFile(file('sweep.yaml'), JSON.stringify({ base: chosen }))
  await runLab('sweep', file('sweep.yaml'), '--out', file('sweep'))
  const sweep = JSON.parse(await readFile(file('sweep/summary.json'), 'utf8'))
  expect({ ...sweep, ...sweep.table[0], ...sweep.runs[0] }, 'a sweep').toMatchObject(same)

  const run = simulate(chosen)
  for await (const event of run)
    if (event.type === 'finished')
      expect(event.parametersSha256, 'the library').toBe(same.parametersSha256)
  expect((await run).notes).toEqual(noted)

  const cluster = await openCluster(browser, { tabs: 2, lab: server.url })
  try {
    expect((await cluster.train(chosen)).summary, 'openCluster').toMatchObject(same)
  } finally {
    await cluster.close()
  }

  const onPage = async (query: string, start: (page: Page) => Promise<void>) => {
    const tab = new Tab(await browser.newPage())
    await tab.page.goto(`${server.url}?simulated=true&${query}`)
    await tab.showsNextRun(() => start(tab.page))
    await tab.waitForPhase('finished')
    await expect(tab.page.locator('.settings-notes')).toContainText('3 has no effect')
    return tab.summary().finally(() => tab.page.close())
  }
  const press = (page: Page) => page.getByRole('button', { name: 'Start', exact: true }).click()
  expect(await onPage(String(new URLSearchParams(chosen as never)), press), 'a link').toMatchObject(
    same,
  )
  expect(
    await onPage('', (page) =>
      page.evaluate((chosen) => window.lab.start(chosen as never), chosen),
    ),
    'window.lab',
  ).toMatchObject(same)
  const byForm = await onPage('partition=classes', async (page) => {
    await pick(page, 'Recipe', 'ResNet20')
    await pick(page, 'Data set', 'Shapes-10')
    await pick(page, 'Algorithm', /^GT-DSUM/)
    await page.getByRole('button', { name: /^Advanced/ }).click()
    await pick(page, 'Backend', /SIMD|simd/)
    for (const [name, value] of Object.entries(numbers))
      await page.locator(`input[name=${name}]`).fill(String(value))
    await expect(page.locator('.field:has([name=learningRate])')).toContainText('from the model')
    await page
      .locator('.field:has([name=partition])')
      .getByRole('button', { name: /^Back to/ })
      .press('Enter')
    await press(page)
  })
  expect(byForm, 'the form').toMatchObject(same)
})
