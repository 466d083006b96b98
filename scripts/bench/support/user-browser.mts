// Starts Chromium as a user has it: one tab of a window is visible, and the others are hidden and
// throttled. Playwright's own launch would make every page count as visible.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { type Browser, chromium, type Page } from 'playwright'
import { getChromiumLaunchOptions } from '../../../src/cli/system/chromium.ts'
import { DASHBOARD_VIEWPORT, waitForLinks } from '../../../src/cli/tabs/pages.ts'
import { until } from '../../support/harness.mts'

/** Matches the flags by which tests and scripts keep hidden tabs fast. */
const THROTTLING_FLAG = /background-timer|backgrounding/

// The browser has a process group of its own, so a signal reaches it only through `exit`.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))

export interface UserBrowser {
  browser: Browser
  /** The tab in front. */
  page: Page
  hiddenCount: number
  /** Ends all of the browser's processes at once, as a power cut would. */
  kill(): Promise<void>
}

/** Opens the lab in several tabs of one window, and waits until they are linked. */
export async function openUserBrowser(
  url: string,
  tabCount: number,
  profileFolder: string,
): Promise<UserBrowser> {
  const portFile = path.join(profileFolder, 'DevToolsActivePort')
  rmSync(portFile, { force: true })
  const { executablePath, args } = getChromiumLaunchOptions({})
  const flags = [
    ...args.filter((flag) => !THROTTLING_FLAG.test(flag)),
    '--headless',
    `--window-size=${DASHBOARD_VIEWPORT.width},${DASHBOARD_VIEWPORT.height}`,
    `--user-data-dir=${profileFolder}`,
    '--remote-debugging-port=0',
  ]
  const child = spawn(executablePath, [...flags, 'about:blank'], {
    stdio: 'ignore',
    detached: true,
  })
  const killProcesses = () => process.kill(-Number(child.pid), 'SIGKILL')
  process.once('exit', killProcesses)
  const readPort = () => existsSync(portFile) && readFileSync(portFile, 'utf8').split('\n')[0]
  await until(() => Boolean(readPort()))
  const browser = await chromium.connectOverCDP(`http://127.0.0.1:${readPort()}`, {
    noDefaults: true,
  })

  const [context] = browser.contexts()
  const session = await browser.newBrowserCDPSession()
  const pages: Page[] = []
  while (pages.length < tabCount) {
    const opened = context.waitForEvent('page')
    await session.send('Target.createTarget', { url })
    const page = await opened
    await page.waitForURL((address) => address.protocol !== 'about:')
    pages.push(page)
    await waitForLinks(pages, pages.length)
  }
  const areHidden = await Promise.all(pages.map((page) => page.evaluate(() => document.hidden)))
  return {
    browser,
    page: pages[areHidden.lastIndexOf(false)],
    hiddenCount: areHidden.filter(Boolean).length,
    async kill() {
      const exited = once(child, 'exit')
      process.off('exit', killProcesses)
      killProcesses()
      await exited
    },
  }
}
