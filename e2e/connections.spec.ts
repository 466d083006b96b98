import { chromium } from '@playwright/test'
import { chromiumFlags, findChromium } from '../setup/chromium.mjs'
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
  server,
}) => {
  await openTabs(1, '', 0)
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
})
