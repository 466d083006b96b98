/*
 * Tabs of one browser in a room of their own, driven through `window.lab`. `lab run`
 * (run-in-tabs.ts) and `tabswarm/playwright` (open-cluster.ts) are both built on it.
 */

import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser, BrowserContext, Page } from 'playwright'
import type { RunSummary, SavedWorkers } from '../../cluster/index.ts'
import {
  type Examples,
  hasClients,
  logIgnored,
  type RunConfig,
  toStoredConfig,
} from '../../engine/index.ts'
import { type OwnRoom, type RoomListener, runInRoom } from '../runs/room-run.ts'
import { type LabServer, startServer } from '../server/server.ts'
import { tuningsOfTabs } from '../system/tunings.ts'
import { CrashRecovery } from './crash-recovery.ts'
import {
  DASHBOARD,
  type Opening,
  openTabs,
  reasonOf,
  stateOf,
  TabsError,
  waitForLinks,
} from './pages.ts'
import { RunFollower } from './run-follower.ts'
import { TabStates } from './tab-states.ts'

/** After the last metrics, the charts need up to this long to be drawn. */
const DRAWING_MS = 2_500
/** A message to the browser has a limited size. */
const PIECE_BYTES = 2 ** 23
const BROWSER_ENDED =
  'Chromium ended before the run did. If nobody closed it, memory may have run out: take fewer workers.'

interface ClusterOpening extends Omit<Opening, 'beside'> {
  /** the address of a running lab; without it, the cluster serves its own */
  lab?: URL
  /** whether its own lab offers the pretrained backbone */
  photos: boolean
}

export class TabCluster {
  hasCrashedTab = false
  private opened: Page[] = []
  private closing: Promise<void> | null = null

  private constructor(
    private readonly browser: Browser,
    private readonly context: BrowserContext,
    private readonly server: LabServer | null,
    private readonly states: TabStates,
    readonly url: string,
    private readonly drawnTabs: number,
  ) {
    context.on('page', (page) =>
      page.on('crash', () => {
        this.hasCrashedTab ||= this.opened.includes(page)
      }),
    )
  }

  /** Leaves nothing open if it fails. @throws TabsError; the signal's reason */
  static async open(
    browser: Browser,
    { lab, photos, ...opening }: ClusterOpening,
  ): Promise<TabCluster> {
    const states = new TabStates(!lab)
    const server = lab ? null : await startServer({ photos, routes: states.routes })
    const address = new URL(server?.url ?? String(lab))
    // This prevents the example that first visitors see.
    address.searchParams.set('simulated', 'false')
    address.hash = `room=run-${randomUUID().slice(0, 8)}`
    let cluster: TabCluster | undefined
    try {
      cluster = new TabCluster(
        browser,
        await browser.newContext({ viewport: DASHBOARD }),
        server,
        states,
        address.href,
        opening.drawn,
      )
      cluster.opened = await openTabs(cluster.context, address.href, opening)
      return cluster
    } catch (error) {
      await (cluster ?? server)?.close()
      throw opening.signal?.aborted ? opening.signal.reason : explained(error, browser)
    }
  }

  /** The tabs that are still open, by rank. */
  get pages(): Page[] {
    return this.opened.filter((page) => !page.isClosed())
  }

  /** Replaces all tabs by new ones. The browser's storage stays. */
  async reopen(signal?: AbortSignal): Promise<Page[]> {
    const count = this.pages.length
    await Promise.all(this.pages.map((page) => page.close()))
    this.hasCrashedTab = false
    this.opened = await openTabs(this.context, this.url, { count, drawn: this.drawnTabs, signal })
    return this.opened
  }

  /** @throws TabsError if there are no tabs any more */
  checkOpen(): void {
    if (this.closing) throw new TabsError('the cluster has been closed')
    if (this.pages.length === 0)
      throw new TabsError(this.browser.isConnected() ? 'all tabs have been closed' : BROWSER_ENDED)
  }

  /**
   * Trains in all tabs.
   * @returns also the averaged model as a safetensors file; null if the run was stopped before its
   * first evaluation
   * @throws TabsError; the signal's reason if it fires before the run is started
   */
  train(
    config: RunConfig,
    listener: RoomListener,
    saved?: SavedWorkers,
  ): Promise<{ summary: RunSummary; model: Uint8Array | null }> {
    return this.inFirstTab(async () => {
      const [page] = this.hasCrashedTab ? await this.reopen(listener.signal) : this.pages
      await waitForLinks(this.pages, this.pages.length, listener.signal)
      // Another lab may be of an earlier release.
      const known = this.server && (await tuningsOfTabs.read())
      if (known) await page.evaluate((known) => window.lab.tunings(known), known)
      const follower = new RunFollower(page, () => this.pages, (await stateOf(page))?.run?.id)
      const summary = await runInRoom(
        this.roomFor(follower, config, listener, saved),
        config,
        listener,
        saved,
      )
      if (known)
        await tuningsOfTabs.addNew(await follower.page.evaluate(() => window.lab.tunings()), known)
      return { summary, model: await modelIn(follower.page) }
    }, listener.signal)
  }

  /** The file of each tab's local model after a run, with its rank. */
  async ownModels(): Promise<{ rank: number; file: Uint8Array }[]> {
    const ofTab = async (page: Page) => {
      // A tab that was reloaded has another place in the room, but the same worker.
      const rank = await page.evaluate(
        () =>
          window.lab
            .state()
            .run?.backends.findIndex((_, worker) => window.lab.checkpoints.hasWorker(worker)) ?? -1,
      )
      const model = await modelIn(page, 'own')
      return model ? [{ rank: rank < 0 ? this.opened.indexOf(page) : rank, file: model }] : []
    }
    return (await Promise.all(this.pages.map(ofTab))).flat()
  }

  /** Gives each tab the shard of its rank, and nothing of the others. */
  handOut(shards: readonly Examples[], signal?: AbortSignal): Promise<void> {
    const give = async (page: Page) => {
      const rank = (await stateOf(page))?.room.members.findIndex(({ self }) => self) ?? 0
      const arrays = await handOver(page, { ...shards[rank] })
      await arrays.evaluate((all) => window.lab.takeShard(all))
      await arrays.dispose()
    }
    return this.inFirstTab(async () => {
      await waitForLinks(this.pages, this.pages.length, signal)
      await Promise.all(this.pages.map(give))
    }, signal)
  }

  /** A PNG of the first tab's dashboard. @throws TabsError */
  screenshot(options?: { path?: string; fullPage?: boolean }): Promise<Buffer> {
    return this.inFirstTab(async (page) => {
      await page.bringToFront()
      await sleep(DRAWING_MS)
      return page.screenshot(options)
    })
  }

  /** Closes the tabs and the cluster's own lab, but not the browser. */
  close(): Promise<void> {
    // The context is gone already if the browser is.
    this.closing ??= this.context
      .close()
      .catch(logIgnored('system', 'closing the browser'))
      .then(() => this.server?.close())
    return this.closing
  }

  private async inFirstTab<Result>(
    work: (page: Page) => Promise<Result>,
    signal?: AbortSignal,
  ): Promise<Result> {
    this.checkOpen()
    try {
      return await work(this.pages[0])
    } catch (error) {
      if (signal?.aborted && error === signal.reason) throw error
      this.checkOpen()
      throw explained(error, this.browser)
    }
  }

  private roomFor(
    follower: RunFollower,
    config: RunConfig,
    listener: RoomListener,
    saved?: SavedWorkers,
  ): OwnRoom {
    const { onInsight } = listener
    const recovery = new CrashRecovery(this, follower, config, saved)
    return {
      recoverIfCrashed: async () => (recovery.isDue ? recovery.recover(listener) : null),
      start: (isRestored) =>
        isRestored
          ? follower.page.evaluate((config) => window.lab.checkpoints.restore(config), config)
          : // Without its version, the page would take the configuration for an old one.
            follower.page.evaluate(
              (config) => window.lab.start(config, { simulated: false }),
              toStoredConfig(config),
            ),
      look: async () => {
        const run = await follower.look().catch((error) => {
          if (!recovery.isDue) throw error
        })
        if (!run) return null
        if (run.phase === 'failed' && run.events.length === 0)
          throw new TabsError(run.message || 'the run failed')
        // Each page only knows the clients that its own worker simulates.
        if (onInsight && hasClients(config))
          for (const state of await Promise.all(
            this.pages.map((tab) => stateOf(tab).catch(() => null)),
          ))
            for (const clients of state?.run?.clients ?? [])
              onInsight({ ...clients, type: 'clients' })
        return run
      },
      steer: (order) => follower.page.evaluate((order) => window.lab[order](), order),
      members: () => this.pages.map(this.states.memberOf),
    }
  }
}

/**
 * Takes the file of a model out of a page, in pieces: the browser copies a message several times.
 */
async function modelIn(page: Page, which?: 'own'): Promise<Buffer | null> {
  const there = await page.evaluateHandle(
    (which) => ({ text: window.lab.model(which) ?? '' }),
    which,
  )
  const pieces: Buffer[] = []
  for (
    let at = 0, length = await there.evaluate(({ text }) => text.length);
    at < length;
    at += PIECE_BYTES
  )
    pieces.push(
      Buffer.from(
        await there.evaluate(({ text }, range) => text.slice(...range), [at, at + PIECE_BYTES]),
        'base64',
      ),
    )
  await there.dispose()
  return pieces.length > 0 ? Buffer.concat(pieces) : null
}

/** Brings arrays into a page, each in pieces of base64. */
async function handOver(page: Page, arrays: Record<string, ArrayBufferView>) {
  const there = await page.evaluateHandle((): Record<string, string[]> => ({}))
  for (const [name, { buffer, byteOffset, byteLength }] of Object.entries(arrays))
    for (let at = 0; at < byteLength; at += PIECE_BYTES) {
      const piece = Buffer.from(
        buffer,
        byteOffset + at,
        Math.min(PIECE_BYTES, byteLength - at),
      ).toString('base64')
      await there.evaluate(
        (all, [name, piece]) => {
          all[name] = [...(all[name] ?? []), piece]
        },
        [name, piece],
      )
    }
  return there
}

/**
 * Replaces errors of Playwright by a sentence for the user. The lab's own errors stay as they are.
 */
function explained(cause: unknown, browser: Browser): unknown {
  if (!(cause instanceof Error) || 'kind' in cause) return cause
  const because = (message: string) => new TabsError(message, { cause })
  if (!browser.isConnected()) return because(BROWSER_ENDED)
  const reason = reasonOf(cause)
  if (/crashed/i.test(reason))
    return because('a tab crashed. Memory may have run out: take fewer workers or a smaller model.')
  return because(`the tabs could not carry out the run: ${reason}`)
}
