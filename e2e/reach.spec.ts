import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { BrowserContext } from '@playwright/test'
import { prepareLan } from '../src/cli/lan/lan.ts'
import { startServer } from '../src/cli/server/server.ts'
import { expect, quickRun, Tab, test } from './lab-fixture.ts'

test.use({ ignoreHTTPSErrors: true })

/**
 * Opens a page of the lab, and waits until it sees `members` tabs in its room, including itself.
 */
async function join(context: BrowserContext, url: string, members: number): Promise<Tab> {
  const tab = new Tab(await context.newPage())
  await tab.page.goto(url)
  await expect.poll(() => tab.memberCount(), { intervals: [50] }).toBe(members)
  return tab
}

async function trainTogether(tabs: Tab[]): Promise<void> {
  await tabs[0].start({ ...quickRun, steps: 6, evaluateEvery: 3 })
  for (const tab of tabs) await tab.waitForPhase('finished')
  const [first, second] = await Promise.all(tabs.map((tab) => tab.summary()))
  expect(first).toMatchObject({ status: 'finished', steps: 6 })
  expect(first?.workers).toHaveLength(tabs.length)
  expect(second?.parametersSha256).toBe(first?.parametersSha256)
  expect(first?.sentBytes.payload).toBeGreaterThan(0)
}

test('tabs meet over https and wss, and train; a page by plain http says what it lacks and joins them', async ({
  context,
}) => {
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-'))
  const { host, certificate } = await prepareLan('127.0.0.1', path.join(folder, 'lan.pem'))
  const server = await startServer({
    host,
    certificate,
    publicHost: '192.0.2.7',
    ownHostNames: ['lab.test'],
  })
  try {
    expect(server.url).toMatch(/^https:/)
    const tabs = [await join(context, server.url, 1), await join(context, server.url, 2)]
    expect(await tabs[0].page.evaluate(() => isSecureContext)).toBe(true)

    // `lab.test` stands for this computer, but the browser does not treat it as local. So http is
    // not a secure context, as on a phone.
    const plain = await join(context, server.inviteToLobby(`http://lab.test:${server.port}/`), 3)
    await plain.page.getByRole('button', { name: 'Details' }).click()
    await plain.page.getByRole('button', { name: 'Why not on the GPU?' }).click()
    await expect(plain.page.getByText(/came by plain http/)).toBeVisible()
    await expect(
      plain.page.getByRole('link', { name: `https://192.0.2.7:${server.port}` }),
    ).toBeVisible()
    const add = plain.page.getByRole('region', { name: 'Add a worker' })
    await add.getByRole('button', { name: 'Phone or laptop' }).click()
    await expect(
      add.getByRole('img', { name: /^QR code of https:\/\/192\.0\.2\.7:/ }),
    ).toBeVisible()
    await trainTogether([...tabs, plain])
    for (const { problems } of [...tabs, plain]) expect(problems).toEqual([])
  } finally {
    await context.close()
    await server.close()
    await rm(folder, { recursive: true, force: true })
  }
})

test('a worker more: another tab of this room, or simulated ones here; a phone only where it can reach this computer', async ({
  openTabs,
  context,
}) => {
  const [first] = await openTabs(1)
  const add = first.page.getByRole('region', { name: 'Add a worker' })
  await expect(first.page.getByText(/^Start: 6 simulated workers,/)).toBeVisible()
  const opened = context.waitForEvent('page')
  await add.getByRole('button', { name: 'Another tab' }).click()
  const second = new Tab(await opened)
  await expect.poll(() => second.memberCount()).toBe(2)
  await expect(first.page.getByText(/^Start: 2 workers,/)).toBeVisible()

  // This computer's own address invites no phone, and says how to let them in.
  await add.getByRole('button', { name: 'Phone or laptop' }).click()
  await expect(add.getByText('node scripts/start.mjs --lan')).toBeVisible()
  await expect(add.getByRole('img', { name: /QR code/ })).toHaveCount(0)

  await first.page.getByText('Simulated here').click()
  await expect(first.page.getByText(/^Start: 6 simulated workers,/)).toBeVisible()
  await first.page.getByRole('textbox', { name: 'Workers' }).fill('7')
  await expect(first.page.getByText(/^Start: 7 simulated workers,/)).toBeVisible()
  await context.grantPermissions(['clipboard-read', 'clipboard-write'])
  await add.getByRole('button', { name: 'Copy link' }).click()
  expect(await first.page.evaluate(() => navigator.clipboard.readText())).toMatch(
    /\?workers=7&simulated=true&v=\d+/,
  )
  // Adding a tab switches back from simulated workers to those of the room.
  await add.getByRole('button', { name: 'Another tab' }).click()
  await expect(first.page.getByText(/^Start: 3 workers,/)).toBeVisible()
})

test('each name of this computer leads to the runs that the browser keeps for the other', async ({
  context,
  server,
}) => {
  const address = `localhost:${server.port}`
  const old = await join(context, `http://${address}/?simulated=true`, 1)
  await old.start({ ...quickRun, workers: 1, steps: 2 }, { simulated: true })
  await old.page.getByRole('tab', { name: 'Runs' }).click()
  await expect(old.page.getByRole('button', { name: /^Replay/ })).toBeVisible()
  await expect(old.page.getByRole('link', { name: new URL(server.url).host })).toBeVisible()

  await old.page.goto(`${server.url}?simulated=true`)
  await old.page.getByRole('tab', { name: 'Runs' }).click()
  await expect(old.page.getByText(/^No runs yet/)).toBeVisible()
  const opened = context.waitForEvent('page')
  await old.page.getByRole('link', { name: address }).click()
  const other = await opened
  await other.getByRole('tab', { name: 'Runs' }).click()
  await expect(other.getByRole('button', { name: /^Replay/ })).toBeVisible()
})

test('a window that would cover the small one asks to be narrowed', async ({ openTabs }) => {
  const [{ page }] = await openTabs(1)
  const openSmallWindow = async (shareOfScreen: number) => {
    await page.evaluate((share) => {
      const outerWidth = share * screen.availWidth
      Object.assign(window, { screenX: 0, outerWidth, open: () => null })
    }, shareOfScreen)
    await page.getByRole('button', { name: /small window/i }).click()
  }
  const advice = page.getByRole('alert').getByText(/Make this window narrower/)
  await openSmallWindow(0.8)
  await expect(advice).toHaveCount(0)
  await openSmallWindow(1)
  await expect(advice).toBeVisible()
})
