import { type Browser, chromium, type Page } from 'playwright'
import { chromiumFlags, findChromium } from '../../scripts/chromium.mjs'
import type { AutomationState } from '../cluster/index.ts'

/** No Chromium could be started. */
class ChromiumError extends Error {
  readonly kind = 'chromium'
}

/**
 * Starts headless Chromium for training: with software WebGPU if there is no GPU, and without throttling of hidden tabs.
 * @param options.outlivesSignals whether the browser stays open after Ctrl-C, so that the caller can save results before closing it
 * @throws ChromiumError
 */
export async function launchChromium({ outlivesSignals = false } = {}): Promise<Browser> {
  const executablePath = findChromium()
  if (!executablePath) throw new ChromiumError('no Chromium or Chrome was found; install one, or set TABSWARM_CHROMIUM to its executable')
  const ends = !outlivesSignals
  try {
    return await chromium.launch({ executablePath, args: chromiumFlags, handleSIGINT: ends, handleSIGTERM: ends })
  } catch (error) {
    throw new ChromiumError(
      `${executablePath} did not start as a browser; install Chromium or Chrome, or set TABSWARM_CHROMIUM to its executable`,
      { cause: error },
    )
  }
}

/** The window of a laptop, in which all parts of the dashboard are in sight. */
export const DASHBOARD = { width: 1440, height: 900 }

/** Headless Chromium treats every tab as visible. A tab that is hidden before it loads saves the time for drawing its dashboard. */
export const hide = (page: Page) => page.addInitScript(() => Object.defineProperty(document, 'hidden', { value: true }))

/** What a page of the lab says about itself; undefined while it loads. */
export const stateOf = (page: Page): Promise<AutomationState | undefined> => page.evaluate(() => window.lab?.state())

/** How many tabs a tab has links to, including itself. 0 before its room is open, when it cannot start a run. */
export const linkedTabs = (state?: AutomationState): number =>
  state?.room.phase === 'open' ? state.room.members.filter(({ link }) => link === 'open').length : 0
