import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Page } from '@playwright/test'
import { startServer } from '../src/cli/server/server.ts'
import { sweepRoutes } from '../src/extras/experiments/commands/sweep/routes.ts'
import { createRunningSweep } from '../src/extras/experiments/page/sweep/sweep.fixture.ts'
import type { SweepSummary } from '../src/extras/experiments/sweep/sweep-summary.ts'
import { expectPrintable, violations } from './axe.ts'
import { expect, test } from './lab-fixture.ts'

/** Presses a button that saves a file. */
async function saved(page: Page, button: string): Promise<{ name: string; path: string }> {
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: button, exact: true }).press('Enter'),
  ])
  return { name: download.suggestedFilename(), path: await download.path() }
}

test('the page of a sweep refuses a wrong file, shows table and curves, sorts by keyboard, and shows the same when loaded again', async ({
  server,
  page,
}) => {
  const problems: string[] = []
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('console', (message) => {
    if (message.type() === 'error') problems.push(message.text())
  })
  await page.goto(new URL('sweep.html', server.url).href)
  const open = (name: string, content: unknown) =>
    page.locator('input[type=file]').setInputFiles({
      name,
      mimeType: 'application/json',
      buffer: Buffer.from(JSON.stringify(content)),
    })
  await open('other.json', { schema: 'tabswarm/summary/1' })
  await expect(page.getByRole('alert')).toContainText(
    'other.json: schema: got "tabswarm/summary/1"; expected summary.json',
  )
  await open('summary.json', createRunningSweep)
  await expect(page.getByRole('alert')).toHaveCount(0)
  await expect(page.getByRole('status')).toContainText('5 of 7 done')
  // The field is cleared, so that the same file can be chosen again.
  await expect(page.locator('input[type=file]')).toHaveValue('')

  const first = page.getByRole('table').getByRole('row').nth(1)
  await expect(first).toContainText('D-SUM')
  const heading = page.getByRole('button', { name: 'Accuracy (%)', exact: true })
  await heading.press('Enter')
  await expect(page.getByRole('columnheader', { name: 'Accuracy (%)' })).toHaveAttribute(
    'aria-sort',
    'descending',
  )
  await expect(first).toContainText('GT-DSUM')

  await page.reload()
  await page.getByRole('slider', { name: /Accuracy of the averaged model/ }).press('End')
  await expect(page.locator('.tooltip')).toContainText('60.0 % (50.0 % to 70.0 %)')
  await expect(page.getByRole('slider', { name: /^Accuracy against bytes/ })).toHaveAttribute(
    'aria-valuetext',
    '1 MB uploaded per worker: GT-DSUM 70.0 %',
  )
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.getByRole('button', { name: 'Copy as command: GT-DSUM' }).press('Enter')
  await expect(page.getByRole('button', { name: 'Command copied' })).toBeVisible()
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(
    'node scripts/lab.mjs simulate --algorithm gt-dsum --steps 20 --seed 1',
  )
  const { path: notebook } = await saved(page, 'Notebook (.ipynb)')
  expect(JSON.parse(await readFile(notebook, 'utf8')).nbformat).toBe(4)
  expect(await violations(page)).toEqual([])

  const figure = page.getByRole('button', { name: 'Figure…' })
  await figure.press('Enter')
  const dialog = page.getByRole('dialog', { name: 'Figure for a paper' })
  await dialog.getByRole('combobox', { name: 'Horizontal axis' }).selectOption('Upload')
  await expect(
    dialog.getByRole('img', { name: /^Test accuracy .* on Shapes-10 .* means over 2 seeds/ }),
  ).toBeVisible()
  const { name, path: pdf } = await saved(page, 'PDF')
  expect(name).toMatch(/^tabswarm two of three .*\.pdf$/)
  expect(await readFile(pdf, 'latin1')).toMatch(/^%PDF-1\.4\n/)
  expect(await violations(page, '[role=dialog]')).toEqual([])
  await page.keyboard.press('Escape')
  await expect(figure).toBeFocused()
  await expectPrintable(page, 'sweep.html')
  expect(problems).toEqual([])
})

test('the page follows a sweep that goes on', async ({ page }) => {
  const sweep = await mkdtemp(path.join(tmpdir(), 'tabswarm-followed-'))
  const write = (summary: SweepSummary) =>
    writeFile(path.join(sweep, 'summary.json'), JSON.stringify(summary))
  const server = await startServer({ routes: sweepRoutes(sweep) })
  try {
    await page.goto(new URL('sweep.html?follow', server.url).href)
    await expect(page.getByRole('alert')).toContainText('no results yet')
    await write(createRunningSweep)
    await expect(page.getByRole('status')).toContainText('5 of 7 done')
    await write({ ...createRunningSweep, runCount: 8 })
    await expect(page.getByRole('status')).toContainText('5 of 8 done')
    await expect(page.getByRole('alert')).toHaveCount(0)
  } finally {
    await server.close()
    await rm(sweep, { recursive: true, force: true })
  }
})
