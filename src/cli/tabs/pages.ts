/*
 * Opens tabs of the lab with Playwright, and waits until they are linked (connected over WebRTC) in
 * their room, the group of tabs that train together. Commands, end-to-end tests and benchmarks all
 * use this.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { BrowserContext, Page } from 'playwright'
import type { AutomationState } from '../../cluster/index.ts'
import { getErrorMessage } from '../../engine/index.ts'
import { raceWithAbort } from '../../library/index.ts'

const POLL_MS = 50
const LINKING_TIMEOUT_MS = 120_000

/** The window of a laptop, in which all parts of the dashboard are in sight. */
export const DASHBOARD_VIEWPORT = { width: 1440, height: 900 }

/** Tabs could not be opened, or their run failed. */
export class TabsError extends Error {
  readonly kind = 'tabs'
}

/**
 * Makes a page believe that it is hidden, so that it does not draw its dashboard. Call this before
 * the page loads. Headless Chromium would treat every tab as visible.
 */
export const hidePage = (page: Page) =>
  page.addInitScript(() =>
    Object.defineProperty(document, 'hidden', { value: true, configurable: true }),
  )

/** Undoes `hidePage` until the page is loaded again. */
export const showPage = (page: Page) =>
  page.evaluate(() => {
    Reflect.deleteProperty(document, 'hidden')
    document.dispatchEvent(new Event('visibilitychange'))
  })

/** Returns the state that a page of the lab reports, or undefined while it loads. */
export const readPageState = (page: Page): Promise<AutomationState | undefined> =>
  page.evaluate(() => window.lab?.state())

/**
 * Counts the tabs to which a tab is connected, including itself. Returns 0 until the tab's room is
 * open, because the tab cannot start a run before that.
 */
export const countLinkedTabs = (state?: AutomationState): number =>
  state?.room.phase === 'open' ? state.room.members.filter(({ link }) => link === 'open').length : 0

export interface OpenTabsOptions {
  count: number
  /** How many of the new tabs draw their dashboard. */
  drawnCount: number
  /** The tabs that are already in the room. */
  existingPages?: readonly Page[]
  /** Called before a page loads, with the number of those opened before it. */
  onPage?(page: Page, openedCount: number): void
  signal?: AbortSignal
}

/**
 * Opens tabs one after the other, so that their workers' ranks are in this order, and waits until
 * each is connected to all others.
 * @returns all tabs of the room
 * @throws TabsError; the signal's reason
 */
export async function openTabs(
  context: BrowserContext,
  labUrl: string,
  options: OpenTabsOptions,
): Promise<Page[]> {
  const { count, drawnCount, existingPages = [], onPage, signal } = options
  const pages = [...existingPages]
  for (let openedCount = 0; openedCount < count; openedCount++) {
    const page = await context.newPage()
    pages.push(page)
    onPage?.(page, openedCount)
    if (openedCount >= drawnCount) await hidePage(page)
    await forwardDebugLog(page, pages.length)
    await loadPage(page, labUrl)
    await waitForLinks([page], pages.length, signal)
  }
  await waitForLinks(pages, pages.length, signal)
  // Tabs behind others paint only once a second, and each click waits for that.
  await pages[0].bringToFront()
  return pages
}

/** Turns on the debug channels of this process in a tab too, and prints what they say there. */
async function forwardDebugLog(page: Page, tabNumber: number): Promise<void> {
  const namespaces = process.env.DEBUG
  if (!namespaces?.includes('tabswarm')) return
  await page.addInitScript((pattern) => {
    // A new tab begins with an empty page, which has no storage.
    if (location.protocol.startsWith('http')) localStorage.setItem('debug', pattern)
  }, namespaces)
  page.on('console', (message) => {
    const text = message.text()
    if (text.startsWith('tabswarm:')) process.stderr.write(`tab ${tabNumber} ${text}\n`)
  })
}

async function loadPage(page: Page, labUrl: string): Promise<void> {
  const response = await page.goto(labUrl).catch((error) => {
    if (page.isClosed() || !page.context().browser()?.isConnected()) throw error
    const advice = 'is the lab running, and is there no proxy or firewall between it and Chromium?'
    throw new TabsError(
      `a tab could not load ${labUrl} (${extractPlaywrightReason(error)}); ${advice}`,
    )
  })
  if (response && !response.ok())
    throw new TabsError(
      `a tab could not load ${labUrl} (HTTP ${response.status()}); is this the lab's address?`,
    )
}

/**
 * Waits until each of these tabs sees `count` tabs in its room, including itself.
 * @throws TabsError if it takes too long; the signal's reason
 */
export async function waitForLinks(
  pages: readonly Page[],
  tabCount: number,
  signal?: AbortSignal,
): Promise<void> {
  for (const page of pages) {
    const timeoutSignal = AbortSignal.timeout(LINKING_TIMEOUT_MS)
    const stopSignal = signal ? AbortSignal.any([signal, timeoutSignal]) : timeoutSignal
    let state: AutomationState | undefined
    try {
      for (; ; await sleep(POLL_MS)) {
        // A page that hangs would never answer.
        state = await raceWithAbort(readPageState(page), stopSignal)
        if (countLinkedTabs(state) === tabCount) break
      }
    } catch (error) {
      if (error !== timeoutSignal.reason) throw error
      const problem = state
        ? `${countLinkedTabs(state)} instead of ${tabCount} tabs found each other`
        : 'a tab did not answer'
      const reason = state?.room.message
        ? `: ${state.room.message}`
        : '; take fewer workers, or try again when this machine is less busy'
      throw new TabsError(`${problem} within ${LINKING_TIMEOUT_MS / 1000} s${reason}`)
    }
  }
}

/**
 * Extracts the reason from an error of Playwright, without the call's name, the URL and the call
 * log. For example, `page.goto: net::ERR_CONNECTION_REFUSED at http://...` gives
 * `net::ERR_CONNECTION_REFUSED`.
 */
export function extractPlaywrightReason(error: unknown): string {
  const [line] = getErrorMessage(error).split('\n')
  return line.replace(/^\w+\.\w+: (Error: )?/, '').replace(/ at http.*$/, '')
}
