/*
 * Opens pages of the lab with Playwright and waits until they are linked, for clusters, end-to-end
 * tests and benchmarks alike.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { BrowserContext, Page } from 'playwright'
import type { AutomationState } from '../../cluster/index.ts'
import { messageOf } from '../../engine/index.ts'
import { raceWithAbort } from '../../library/index.ts'

const POLL_MS = 50
const MAX_LINKING_MS = 120_000

/** The window of a laptop, in which all parts of the dashboard are in sight. */
export const DASHBOARD = { width: 1440, height: 900 }

/** Tabs could not be opened, or their run failed. */
export class TabsError extends Error {
  readonly kind = 'tabs'
}

/**
 * Headless Chromium treats every tab as visible. A tab that is hidden before it loads saves the
 * time for drawing its dashboard.
 */
export const hide = (page: Page) =>
  page.addInitScript(() => Object.defineProperty(document, 'hidden', { value: true }))

/** What a page of the lab says about itself; undefined while it loads. */
export const stateOf = (page: Page): Promise<AutomationState | undefined> =>
  page.evaluate(() => window.lab?.state())

/**
 * How many tabs a tab has links to, including itself. 0 before its room is open, when it cannot
 * start a run.
 */
export const linkedTabs = (state?: AutomationState): number =>
  state?.room.phase === 'open' ? state.room.members.filter(({ link }) => link === 'open').length : 0

export interface Opening {
  count: number
  /** Only so many of the new tabs draw their dashboard. */
  drawn: number
  /** tabs that are in the room already */
  beside?: readonly Page[]
  /** Called before a page loads, with the number of those opened before it. */
  onPage?(page: Page, opened: number): void
  signal?: AbortSignal
}

/**
 * Opens tabs one after the other, so that their ranks are in this order, and waits until each is
 * linked to all others.
 * @returns all tabs of the room
 * @throws TabsError; the signal's reason
 */
export async function openTabs(
  context: BrowserContext,
  address: string,
  opening: Opening,
): Promise<Page[]> {
  const { count, drawn, beside = [], onPage, signal } = opening
  const pages = [...beside]
  for (let opened = 0; opened < count; opened++) {
    const page = await context.newPage()
    pages.push(page)
    onPage?.(page, opened)
    if (opened >= drawn) await hide(page)
    await forwardDebugLog(page, pages.length)
    await load(page, address)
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

async function load(page: Page, address: string): Promise<void> {
  const response = await page.goto(address).catch((error) => {
    if (page.isClosed() || !page.context().browser()?.isConnected()) throw error
    const advice = 'is the lab running, and is there no proxy or firewall between it and Chromium?'
    throw new TabsError(`a tab could not load ${address} (${reasonOf(error)}); ${advice}`)
  })
  if (response && !response.ok())
    throw new TabsError(
      `a tab could not load ${address} (HTTP ${response.status()}); is this the lab's address?`,
    )
}

/**
 * Waits until each of these tabs sees `count` tabs in its room, including itself.
 * @throws TabsError if it takes too long; the signal's reason
 */
export async function waitForLinks(
  pages: readonly Page[],
  count: number,
  signal?: AbortSignal,
): Promise<void> {
  for (const page of pages) {
    const late = AbortSignal.timeout(MAX_LINKING_MS)
    const ending = signal ? AbortSignal.any([signal, late]) : late
    let state: AutomationState | undefined
    try {
      for (; ; await sleep(POLL_MS)) {
        // A page that hangs would never answer.
        state = await raceWithAbort(stateOf(page), ending)
        if (linkedTabs(state) === count) break
      }
    } catch (error) {
      if (error !== late.reason) throw error
      const problem = state
        ? `${linkedTabs(state)} instead of ${count} tabs found each other`
        : 'a tab did not answer'
      const reason = state?.room.message
        ? `: ${state.room.message}`
        : '; take fewer workers, or try again when this machine is less busy'
      throw new TabsError(`${problem} within ${MAX_LINKING_MS / 1000} s${reason}`)
    }
  }
}

/**
 * Extracts `net::ERR_CONNECTION_REFUSED` from `page.goto: net::ERR_CONNECTION_REFUSED at
 * http://...`, which a log follows.
 */
export function reasonOf(error: unknown): string {
  const [line] = messageOf(error).split('\n')
  return line.replace(/^\w+\.\w+: (Error: )?/, '').replace(/ at http.*$/, '')
}
