import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import express from 'express'
import { buildManual } from '../setup/index.mjs'
import { staticHostHeaders } from '../src/cli/server/headers.ts'
import { violations } from './axe.ts'
import { expect, test } from './lab-fixture.ts'

test('the lab leads to its manual, which keeps the lab’s dark colors, and fits a phone', async ({
  openTabs,
  context,
}) => {
  const [{ page }] = await openTabs(1)
  await page.getByRole('button', { name: /dark/i }).click()
  // The first request waits for the build.
  await page.request.get(new URL('manual/index.html', page.url()).href, { timeout: 0 })
  const opened = context.waitForEvent('page')
  await page.getByRole('link', { name: 'Manual' }).click()
  const manual = await opened
  await expect(manual.locator('html')).toHaveClass(/dark/)
  await manual.setViewportSize({ width: 390, height: 844 })
  await manual.getByRole('main').getByRole('link', { name: 'The dashboard', exact: true }).click()
  await expect(manual.getByRole('main').getByRole('img').first()).toHaveJSProperty(
    'naturalWidth',
    1440,
  )
  expect(await manual.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390)
  expect(await violations(manual)).toEqual([])
  await manual.getByRole('link', { name: 'Tabswarm', exact: true }).click()
  await expect(manual.getByRole('heading', { name: 'Three uses' })).toHaveAttribute(
    'id',
    'three-uses',
  )
})

test('below a path, and without any other host, the manual has its search and formulas', async ({
  browser,
}) => {
  const files = express.static(await buildManual(), {
    setHeaders: (response) => response.set(staticHostHeaders),
  })
  const host = express().use('/a/lab/manual', files).listen(0, '127.0.0.1')
  await once(host, 'listening')
  const lab = `http://127.0.0.1:${(host.address() as AddressInfo).port}/a/lab/`
  const page = await browser.newPage({ bypassCSP: false })
  const problems: string[] = []
  page.on('pageerror', ({ message }) => problems.push(message))
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()))
  page.on('request', (request) => request.url().startsWith(lab) || problems.push(request.url()))
  try {
    await page.goto(`${lab}manual/docs/guides/resnet-vit.html#ffa-lora-and-privacy`)
    await expect(page.getByRole('heading', { name: 'FFA-LoRA and privacy' })).toBeInViewport()
    // The outline appears once the page's scripts run.
    await page.locator('.has-outline').waitFor()
    await page.getByRole('button', { name: 'Search' }).click()
    await page.getByRole('searchbox').fill('spectral gap')
    await page.getByRole('link', { name: 'Concepts > Gossip and the spectral gap' }).click()
    await expect(page).toHaveURL(`${lab}manual/docs/concepts.html#gossip-and-the-spectral-gap`)
    await expect(page.locator('.katex-display').nth(1)).toBeInViewport()
    for (const [name, href] of Object.entries({
      Lab: '',
      Hosting: 'manual/docs/guides/hosting.html',
      Tabswarm: 'manual/index.html',
    }))
      await expect(page.getByRole('link', { name, exact: true })).toHaveJSProperty(
        'href',
        lab + href,
      )
    expect(await violations(page)).toEqual([])
    expect(problems).toEqual([])
  } finally {
    await page.close()
    host.close()
  }
})
