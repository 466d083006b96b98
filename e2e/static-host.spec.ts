import { readFile } from 'node:fs/promises'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { chromium, type Page } from '@playwright/test'
import express from 'express'
import { zipSync } from 'fflate'
import { chromiumFlags, findChromium } from '../setup/chromium.mjs'
import { startServer } from '../src/cli/server/server.ts'
import { builtLabFolder } from '../src/cli/system/paths.ts'
import { backbone } from '../src/engine/index.ts'
import { fabric } from './colored-sheets.ts'
import { expect, openMoreExports, Tab, test } from './lab-fixture.ts'

/**
 * Serves the built lab in the same way as GitHub Pages: below a path, without the lab's own
 * headers, and with an HTML page for missing files. Only tabswarm.json is changed, to name a
 * signaling server.
 */
async function pagesHost(peer: string): Promise<{ url: string; close(): Promise<void> }> {
  const app = express()
  app.get('/tabswarm/tabswarm.json', (_, response) => void response.json({ peer, secure: false }))
  app.use(
    '/tabswarm',
    express.static(builtLabFolder, {
      setHeaders: (response) => response.set('Cache-Control', 'max-age=600'),
    }),
  )
  app.use(
    (_, response) =>
      void response.status(404).type('html').send('<!doctype html><title>Site not found</title>'),
  )
  const host = await new Promise<Server>((resolve) => {
    const listening = app.listen(0, '127.0.0.1', () => resolve(listening))
  })
  return {
    url: `http://127.0.0.1:${(host.address() as AddressInfo).port}/tabswarm/`,
    close: () =>
      new Promise((resolve) => {
        host.close(() => resolve())
        host.closeAllConnections()
      }),
  }
}

/** Drops a ZIP file with 10 pictures of each kind. */
async function dropFabrics(page: Page, seed: number): Promise<void> {
  const files: Record<string, Uint8Array> = {}
  for (const kind of ['plain', 'striped'] as const)
    for (let i = 0; i < 10; i++) files[`fabrics/${kind}/${i}.png`] = await fabric(kind, seed + i)
  await page.getByLabel('Drop or choose a folder').evaluate(
    async (zone, base64) => {
      const dataTransfer = new DataTransfer()
      dataTransfer.items.add(
        new File([await (await fetch(`data:;base64,${base64}`)).blob()], 'fabrics.zip'),
      )
      zone.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }))
    },
    Buffer.from(zipSync(files)).toString('base64'),
  )
  await expect(
    page.getByRole('list', { name: 'Your pictures of striped' }).getByRole('listitem'),
  ).toHaveCount(10)
}

/**
 * Runs in a page. Records the ICE servers of all its WebRTC connections in the global `iceServers`.
 */
function recordIceServers(): void {
  const iceServers: unknown[] = []
  const original = globalThis.RTCPeerConnection
  const recording = class extends original {
    constructor(configuration?: RTCConfiguration) {
      iceServers.push(configuration?.iceServers)
      super(configuration)
    }
  }
  Object.assign(globalThis, { iceServers, RTCPeerConnection: recording })
}

test('on a host that only hands out files one can simulate, take a lesson, meet, learn from ZIP files of 64 x 64 images what nobody sees at 32 x 32, and take all of it along @slow', async ({
  context,
  browser,
}) => {
  const signaling = await startServer({ allow: ['127.0.0.1'] })
  const host = await pagesHost(`127.0.0.1:${signaling.port}/peer`)
  const missing = new Set<string>()
  context.on(
    'response',
    (response) => response.status() >= 400 && missing.add(new URL(response.url()).pathname),
  )
  await context.addInitScript(recordIceServers)
  // A hub without the backbone, so that models learn from pixels.
  await context.route(backbone.published.url, (route) =>
    route.fulfill({ status: 404, headers: { 'Access-Control-Allow-Origin': '*' } }),
  )
  try {
    const tab = new Tab(await context.newPage())
    const { page } = tab
    const ice = `stun:127.0.0.1:${signaling.port}`
    await page.goto(`${host.url}?lesson=what-gossip-averaging-does&ice=${ice}`)
    await expect.poll(() => tab.memberCount()).toBe(1)
    expect(await page.evaluate(() => crossOriginIsolated)).toBe(false)
    await page.getByRole('button', { name: 'Show all controls' }).click()
    await expect(
      page.getByText('Tabs find each other through the PeerServer at 127.0.0.1'),
    ).toBeVisible()

    const lesson = page.getByRole('region', { name: 'Lesson', exact: true })
    await page.getByRole('textbox', { name: 'Steps per worker' }).fill('6')
    await lesson.getByRole('button', { name: 'Start this run' }).click()
    await expect.poll(async () => (await tab.summary())?.config.steps).toBe(6)
    // Simulated workers use all cores, even though no header allows shared memory.
    await tab.waitForPhase('finished')
    expect((await tab.summary())?.simulated).toBe(true)
    await openMoreExports(page)
    const [report] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('menuitem', { name: /^Report/ }).click(),
    ])
    expect(await readFile(await report.path(), 'utf8')).toContain('<figure')

    await lesson.getByRole('button', { name: 'Leave lesson' }).click()
    await page.getByRole('button', { name: 'Bring your own pictures' }).click()
    // The address follows a moment later.
    await expect(page).not.toHaveURL(/lesson=/)
    const second = new Tab(await context.newPage())
    await second.page.goto(page.url())
    await expect.poll(() => second.memberCount()).toBe(2)
    await page.bringToFront()
    await dropFabrics(page, 0)
    await dropFabrics(second.page, 10)
    await expect(page.getByRole('row', { name: /^all/ })).toContainText('20')
    await expect(page.getByText('This tab could not get the photo network')).toBeVisible()
    await expect(page.getByText('The model learns from 32 x 32 pixels')).toBeVisible()
    await page.getByRole('checkbox', { name: 'Look closely' }).check()
    await expect(
      page.getByText(/The model learns from 64 x 64 pixels .* That takes about \d+ seconds?\./),
    ).toBeVisible()
    await tab.showsNextRun(() => page.getByRole('button', { name: 'Train together' }).click())
    for (const one of [tab, second]) await one.waitForPhase('finished')
    await expect(
      second.page.getByRole('checkbox', { name: 'Look closely' }),
      'the choice is the room’s',
    ).toBeChecked()
    for (const kind of ['plain', 'striped'] as const) {
      await second.page
        .getByLabel('A picture to try')
        .setInputFiles({ name: 'a.png', mimeType: 'image/png', buffer: await fabric(kind, 45) })
      await expect(
        second.page.getByRole('region', { name: 'Taught together' }).locator('.answer-said'),
      ).toHaveText(kind)
    }
    const [model] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Web page' }).click(),
    ])
    expect(await readFile(await model.path(), 'utf8')).toContain('striped')

    // PeerJS makes the first connection only to find out what the browser supports.
    const [, ...used] = await second.page.evaluate(
      () => (globalThis as unknown as { iceServers: unknown[] }).iceServers,
    )
    expect(used.length).toBeGreaterThan(0)
    for (const iceServers of used) expect(iceServers).toEqual([{ urls: ice }])
    // A static host cannot prepare data sets, and its pages may ask the hub for the backbone.
    // Everything else must be found.
    expect([...missing]).toEqual([
      '/tabswarm/api/datasets',
      '/tabswarm/datasets/cifar10/manifest.json',
      `/tabswarm/datasets/${backbone.packed.path}`,
      new URL(backbone.published.url).pathname,
    ])
    for (const { problems } of [tab, second])
      expect(problems.filter((text) => !text.includes('404'))).toEqual([])
    // The PeerServer may be shared with strangers. So every browser has a lobby of its own, which
    // others only join through its invitation.
    await context.grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.getByRole('button', { name: 'Copy link' }).click()
    const link = await page.evaluate(() => navigator.clipboard.readText())
    expect(link).toMatch(/secret=[0-9a-f]{16}/)
    const other = await browser.newContext()
    for (const [address, members] of [
      [page.url(), 1],
      [link, 3],
    ] as const) {
      const stranger = new Tab(await other.newPage())
      await stranger.page.goto(address)
      await expect.poll(() => stranger.memberCount()).toBe(members)
    }
    await other.close()
  } finally {
    await context.close()
    await host.close()
    await signaling.close()
  }
})

test('a page from the internet that may not use the local network names the permission, and finds its room once it has it', async () => {
  const signaling = await startServer({ allow: ['127.0.0.1'] })
  const host = await pagesHost(`127.0.0.1:${signaling.port}/peer`)
  const browser = await chromium.launch({
    executablePath: findChromium() ?? undefined,
    args: [...chromiumFlags, `--ip-address-space-overrides=${new URL(host.url).host}=public`],
  })
  try {
    const context = await browser.newContext()
    const tab = new Tab(await context.newPage())
    await tab.page.goto(host.url)
    await tab.page.getByRole('button', { name: 'Lab', exact: true }).click()
    await expect(
      tab.page
        .getByRole('region', { name: 'Swarm' })
        .getByText(/allow “Local network” and “Apps on device”/),
    ).toBeVisible()
    await context.grantPermissions(['local-network-access'])
    await expect.poll(async () => (await tab.state()).room.phase).toBe('open')
  } finally {
    await browser.close()
    await host.close()
    await signaling.close()
  }
})
