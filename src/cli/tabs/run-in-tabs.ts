import { randomUUID } from 'node:crypto'
import type { Browser, Page } from 'playwright'
import { RunningSummary, type RunSummary } from '../../cluster/index.ts'
import { hasClients, messageOf, type RunConfig } from '../../engine/index.ts'
import { DASHBOARD, hide, launchChromium, linkedTabs, stateOf } from '../chromium.ts'
import { MODEL_FILE, type RunRecorder } from '../results.ts'
import type { RunProgress } from '../run-progress.ts'
import { startServer } from '../server/index.ts'

const POLL_MS = 250
const MEETING_LIMIT_MS = 120_000
/** After the last metrics, the charts need up to this long to be drawn. */
const DRAWING_MS = 2_500

/** The run in the tabs failed. */
class TabRunError extends Error {
  readonly kind = 'tabs'
}

interface TabRun {
  summary: RunSummary
  /** a screenshot of the dashboard at the end, and the model */
  attachments: Record<string, Uint8Array>
}

/** Opens `config.workers` tabs in a new room, and trains. @throws TabRunError; the signal's reason if it fires before training */
export async function runInTabs(config: RunConfig, progress: RunProgress, recorder: RunRecorder): Promise<TabRun> {
  const { signal } = recorder
  const server = await startServer({ photos: config.startFrom === 'photos' })
  try {
    // After Ctrl-C the browser stays open, so that the results so far can be read.
    const browser = await launchChromium({ outlivesSignals: true })
    try {
      const context = await browser.newContext({ viewport: DASHBOARD })
      // `simulated=false` prevents the example that first visitors see.
      const address = `${server.url}?simulated=false#room=run-${randomUUID().slice(0, 8)}`
      const pages: Page[] = []
      for (let rank = 0; rank < config.workers; rank++) {
        progress.prepare(`tabs, ${rank} of ${config.workers} open`, rank / config.workers)
        const page = await context.newPage()
        if (rank > 0) await hide(page)
        await load(page, address)
        pages.push(page)
        await waitForMembers(page, rank + 1, signal)
      }
      const [first] = pages
      for (const page of pages) await waitForMembers(page, config.workers, signal)
      await first.evaluate((config) => window.lab.start(config), config)
      const summary = await follow(pages, config, progress, recorder)
      const model = await first.evaluate(() => window.lab.model())
      await first.bringToFront()
      await first.waitForTimeout(DRAWING_MS)
      const attachments: Record<string, Uint8Array> = { 'dashboard.png': await first.screenshot() }
      if (model) attachments[MODEL_FILE] = Buffer.from(model, 'base64')
      return { summary, attachments }
    } catch (error) {
      throw explained(error, browser)
    } finally {
      await browser.close()
    }
  } finally {
    await server.close()
  }
}

async function load(page: Page, address: string): Promise<void> {
  try {
    await page.goto(address)
  } catch (error) {
    if (!page.context().browser()?.isConnected()) throw error
    throw new TabRunError(
      `a tab could not load ${address} (${reasonOf(error)}); is there a proxy or firewall between Chromium and this machine?`,
    )
  }
}

/** Replaces errors of Playwright, which are written for programmers, by a sentence for the user. Other errors stay as they are. */
function explained(error: unknown, browser: Browser): unknown {
  if (!(error instanceof Error) || 'kind' in error) return error
  if (!browser.isConnected())
    return new TabRunError('Chromium ended before the run did. If nobody closed it, memory may have run out: take fewer workers.')
  const reason = reasonOf(error)
  if (/crashed/i.test(reason)) return new TabRunError('a tab crashed. Memory may have run out: take fewer workers or a smaller model.')
  return new TabRunError(`the tabs could not carry out the run: ${reason}`)
}

/** Extracts `net::ERR_CONNECTION_REFUSED` from `page.goto: net::ERR_CONNECTION_REFUSED at http://...`, which a log follows. */
function reasonOf(error: unknown): string {
  const [line] = messageOf(error).split('\n')
  return line.replace(/^\w+\.\w+: (Error: )?/, '').replace(/ at http.*$/, '')
}

/** Waits until a tab sees `count` tabs in its room, including itself. @throws TabRunError if it takes too long; the signal's reason */
async function waitForMembers(page: Page, count: number, signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + MEETING_LIMIT_MS
  for (;;) {
    signal.throwIfAborted()
    // A page that hangs would never answer, so there is a time limit.
    const late = page.waitForTimeout(Math.max(0, deadlineMs - performance.now())).then(() => undefined)
    const state = await Promise.race([stateOf(page), late])
    const there = linkedTabs(state)
    if (there >= count) return
    if (performance.now() > deadlineMs) {
      const problem = state ? `only ${there} of ${count} tabs found each other` : 'a tab did not answer'
      const reason = state?.room.message ? `: ${state.room.message}` : '; take fewer workers, or try again when this machine is less busy'
      throw new TabRunError(`${problem} within ${MEETING_LIMIT_MS / 1000} s${reason}`)
    }
    await page.waitForTimeout(POLL_MS)
  }
}

/** Reads the metrics of a run from the first page until it ends. @throws TabRunError if the run fails */
async function follow(
  pages: readonly Page[],
  config: RunConfig,
  progress: RunProgress,
  { onBegin, onEvent, signal }: RunRecorder,
): Promise<RunSummary> {
  const [page] = pages
  let summary: RunningSummary | null = null
  let heard = 0
  let stopping = false
  for (;;) {
    const run = (await stateOf(page))?.run
    if (run && run.phase !== 'preparing' && !summary) {
      summary = new RunningSummary({ run: run.id, config, backends: run.backends, simulated: false })
      onBegin(summary)
    }
    if (summary) {
      const events = await page.evaluate((from) => window.lab.metrics(from), heard)
      heard += events.length
      for (const event of events) {
        summary.add(event)
        onEvent(event)
      }
      // Each page only knows the clients that its own worker plays.
      if (hasClients(config))
        for (const state of await Promise.all(pages.map(stateOf)))
          for (const clients of state?.run?.clients ?? []) progress.learning(clients)
    }
    if (run?.phase === 'failed') throw new TabRunError(run.message || 'the run failed')
    if (summary && (run?.phase === 'finished' || run?.phase === 'stopped')) return summary.now(run.phase)
    if (signal.aborted && !stopping) {
      stopping = true
      await page.evaluate(() => window.lab.stop())
    }
    await page.waitForTimeout(POLL_MS)
  }
}
