import { chromium } from '@playwright/test'
import { chromiumFlags, findChromium } from '../setup/chromium.mjs'
import { openTabs as openLinkedTabs } from '../src/cli/tabs/pages.ts'
import { expect, Tab, test } from './lab-fixture.ts'

const question = 'Why can’t we connect?'

/**
 * Runs in a page. Keeps both sides from learning each other's address, which has the same effect as
 * a firewall between them.
 */
function loseAddresses(): void {
  RTCPeerConnection.prototype.addIceCandidate = async () => {}
  Object.defineProperty(RTCPeerConnection.prototype, 'onicecandidate', { set() {} })
}

const cutOff = [
  {
    what: 'one that no packet gets to',
    inPage: loseAddresses,
    flags: [],
    says: 'The networks keep these devices apart.',
  },
  {
    what: 'one that hides its addresses',
    inPage: () => {},
    // Extensions for privacy can set this policy, which is the strictest one.
    flags: ['--webrtc-ip-handling-policy=disable_non_proxied_udp'],
    says: 'This browser hides the addresses at which other tabs could find it.',
  },
]

test('browsers that are cut off from the room are told what would help', async ({
  openTabs,
  context,
  server,
}) => {
  await openTabs(1, '', 0)
  // Without a network, a browser may gather no addresses. That cause is named without being asked.
  const offline = await context.newPage()
  await offline.addInitScript(loseAddresses)
  await offline.addInitScript(() => Object.defineProperty(navigator, 'onLine', { value: false }))
  await offline.goto(`${server.url}?simulated=false`)
  await Promise.all(
    cutOff.map(async ({ what, inPage, flags, says }) => {
      const browser = await chromium.launch({
        executablePath: findChromium() ?? undefined,
        args: [...chromiumFlags, ...flags],
      })
      try {
        const { page } = new Tab(await browser.newPage())
        await page.addInitScript(inPage)
        await page.goto(`${server.url}?simulated=false`)
        await page.getByRole('banner').getByRole('button', { name: question }).click()
        const dialog = page.getByRole('dialog', { name: question })
        await expect(dialog.getByText(says), what).toBeVisible()
        await expect(dialog.getByText('node scripts/start.mjs --relay'), what).toBeVisible()
      } finally {
        await browser.close()
      }
    }),
  )
  await expect(offline.getByRole('alert').getByText(/^This device is in no network/)).toBeVisible()
})

test('tabs of a browser with its own settings meet, although their mDNS names cannot be resolved @core', async ({
  server,
}) => {
  const browser = await chromium.launch({
    executablePath: findChromium() ?? undefined,
    // This has the effect of blocked multicast.
    args: ['--host-resolver-rules=MAP *.local ~NOTFOUND'],
  })
  try {
    const context = await browser.newContext()
    const address = `${server.url}?simulated=false`
    const [page] = await openLinkedTabs(context, address, { count: 2, drawnCount: 0 })
    const [link] = await new Tab(page).links()
    // A host candidate would mean that the names were resolved after all, or not used.
    expect(link.measured?.way?.remote).toMatch(/^(srflx|prflx)$/)
  } finally {
    await browser.close()
  }
})
