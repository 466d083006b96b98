import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import type { Locator, Page } from '@playwright/test'
import type { EmbedMessage } from '../src/app/shell/embed/messages.ts'
import { builtLabFolder } from '../src/cli/system/paths.ts'
import { entriesIn, expect, test } from './lab-fixture.ts'

/**
 * Somebody's own site with the published article, whose frames come from this lab. `/frame?ADDRESS`
 * has a single frame.
 */
async function siteWith(lab: string): Promise<{ at(host: string): string; close(): void }> {
  const [article, script] = await Promise.all(
    ['html', 'js'].map((end) =>
      readFile(path.join(builtLabFolder, `examples/article.${end}`), 'utf8'),
    ),
  )
  const site = createServer(({ url = '' }, response) => {
    if (url === '/article.js')
      return void response.setHeader('Content-Type', 'text/javascript').end(script)
    const single =
      url.startsWith('/frame') && `<iframe src="${lab}${url.slice('/frame'.length)}"></iframe>`
    response
      .setHeader('Content-Type', 'text/html')
      .end(single || article.replaceAll('src="../', `src="${lab}`))
  })
  await new Promise<void>((resolve) => site.listen(0, '127.0.0.1', resolve))
  return {
    at: (host) => `http://${host}:${(site.address() as AddressInfo).port}/`,
    close: () => site.close().closeAllConnections(),
  }
}

/** Runs in a page. Keeps its messages in the global `heard`. */
function listen(): void {
  const heard: unknown[] = []
  Object.assign(globalThis, { heard })
  addEventListener('message', ({ data }) => heard.push(data))
}
const resultsIn = (page: Page) =>
  page.evaluate(() =>
    (globalThis as unknown as { heard: EmbedMessage[] }).heard.filter(
      (message) => message.type === 'result',
    ),
  )

/**
 * Runs in a page. Browsers that block storage in frames of other sites throw as soon as a page asks
 * for it.
 */
function blockStorageInFrames(): void {
  if (window.parent === window) return
  const get = () => {
    throw new DOMException('The operation is insecure.', 'SecurityError')
  }
  for (const name of ['localStorage', 'sessionStorage', 'indexedDB'])
    Object.defineProperty(window, name, { get })
}

/**
 * Clicks a button in a frame of another site. For a moment after the outer page has scrolled,
 * Chromium sends the mouse to that page instead of the frame, and Playwright does not notice. So the
 * one click waits until the frame sees the mouse on the button.
 */
async function clickInFrame(button: Locator): Promise<void> {
  await expect
    .poll(async () => {
      await button.hover()
      return button.evaluate((element) => element.matches(':hover'))
    })
    .toBe(true)
  await button.click()
}

test('an article on another site shows three runs that wait for the reader, and hears their heights and results @slow', async ({
  server,
  page,
}) => {
  const site = await siteWith(server.url)
  const problems: string[] = []
  page.on('pageerror', ({ message }) => problems.push(message))
  page.on('websocket', (socket) => problems.push(`connects to ${socket.url()}`))
  await page.addInitScript(listen)
  await page.addInitScript(blockStorageInFrames)
  try {
    await page.goto(
      site.at(new URL(server.url).hostname === 'localhost' ? '127.0.0.1' : 'localhost'),
    )
    const entries = await page.evaluate(() => history.length)
    const frames = await page.locator('iframe').all()
    expect(frames).toHaveLength(3)
    const [race, chart, lesson] = frames.map((frame) => frame.contentFrame())
    const fits = async (position: number) => {
      await frames[position].scrollIntoViewIfNeeded()
      const content = frames[position].contentFrame().locator('.embedded')
      await expect
        .poll(() =>
          content.evaluate(
            (element) => Math.ceil(element.getBoundingClientRect().height) - innerHeight,
          ),
        )
        .toBe(0)
    }
    for (const [position, frame] of [race, chart, lesson].entries()) {
      await fits(position)
      await expect(frame.getByRole('button', { name: /^Start/ })).toBeEnabled()
      await expect(
        frame.getByRole('banner').or(frame.getByRole('tablist')).or(frame.getByRole('alert')),
      ).toHaveCount(0)
      expect(await frame.locator('body').evaluate(() => window.lab.state().run)).toBeNull()
    }

    const outputs = page.locator('output')
    await clickInFrame(chart.getByRole('button', { name: 'Start' }))
    await expect(outputs.nth(1)).toHaveText(/name \d+\.\d % correctly, and sent 1\.5 MB/)
    await expect(outputs.first()).toBeEmpty()
    const { parametersSha256 } =
      (await chart.locator('body').evaluate(() => window.lab.summary())) ?? {}
    expect(parametersSha256).toHaveLength(64)
    expect(await resultsIn(page)).toMatchObject([
      { schema: 'tabswarm/embed/1', steps: 60, config: { workers: 4 }, parametersSha256 },
    ])

    const clickInLesson = async (name: string) => {
      await fits(2)
      await clickInFrame(lesson.getByRole('button', { name }))
    }
    await clickInLesson('Start this run')
    await expect(outputs.nth(2)).toHaveText(/sent 0\.0 MB/)
    await clickInLesson('Next')
    await expect(lesson.getByRole('navigation', { name: /^Step 2 / })).toBeVisible()
    await clickInLesson('Start this run')
    await expect(outputs.nth(2)).toHaveText(/sent 22\.2 MB/)
    await expect(lesson.getByRole('region', { name: 'Earlier runs' })).toBeVisible()
    await page.setViewportSize({ width: 390, height: 800 })
    await fits(2)

    await fits(0)
    await clickInFrame(race.getByRole('button', { name: /^Start/ }))
    await clickInFrame(race.getByRole('button', { name: /^Stop/ }))
    await expect
      .poll(async () => (await resultsIn(page)).map(({ status }) => status))
      .toEqual(['finished', 'finished', 'finished', 'stopped'])
    expect(await page.evaluate(() => history.length)).toBe(entries)
    expect(problems).toEqual([])
  } finally {
    site.close()
  }
})

test('the lab’s own article leaves the reader’s tab, room and stored runs alone', async ({
  server,
  context,
  openTabs,
}) => {
  const [own] = await openTabs(1)
  const stored = () => own.page.evaluate(() => JSON.stringify(localStorage))
  const before = await stored()
  const page = await context.newPage()
  await page.goto(`${server.url}examples/article.html`)
  const frame = page.locator('iframe').nth(1)
  await frame.scrollIntoViewIfNeeded()
  await frame.contentFrame().getByRole('button', { name: 'Start' }).click()
  await expect(page.locator('output').nth(1)).toContainText('Your run')
  expect(await own.memberCount()).toBe(1)
  expect(await stored()).toBe(before)
  expect(await entriesIn(own.page, 'tabswarm', 'runs')).toEqual([])
})

test('only embedded pages can be in a frame, only on known sites, and they show what a lesson needs, or say why not', async ({
  server,
  page,
}) => {
  const site = await siteWith(server.url)
  const frame = page.frameLocator('iframe')
  try {
    for (const address of [
      `${site.at('localhost')}frame?steps=5`,
      `${site.at('lab.test')}frame?embed`,
    ]) {
      const refused = page.waitForEvent('console', (message) =>
        message.text().includes('frame-ancestors'),
      )
      await page.goto(address)
      await refused
    }
    await page.goto(`${site.at('localhost')}frame?embed=acuracy`)
    await expect(frame.getByRole('alert')).toContainText(/embed: got "acuracy"; .*accuracy/)
    await page.goto(`${site.at('localhost')}frame?embed&lesson=invent-gossip`)
    for (const name of ['Your own rule', 'Test accuracy'])
      await expect(frame.getByRole('region', { name }).first()).toBeVisible()
    await page.goto(`${site.at('localhost')}frame?embed&lesson=when-tabs-misbehave`)
    await expect(frame.getByText('only works in the whole lab')).toBeVisible()
    await expect(frame.getByRole('link', { name: 'Open in Tabswarm' })).toHaveAttribute(
      'href',
      `${server.url}?lesson=when-tabs-misbehave`,
    )
  } finally {
    site.close()
  }
})
