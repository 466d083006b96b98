/*
 * A cluster is a group of tabs of one browser that train together, driven through their
 * `window.lab`. Each tab has one worker, whose index is its rank. `lab run` (run-in-tabs.ts) and
 * `tabswarm/playwright` (open-cluster.ts) are both built on it.
 */

import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Browser, BrowserContext, Page } from 'playwright'
import { countWorkers, type RunSummary, type SavedWorkers } from '../../cluster/index.ts'
import {
  type Examples,
  logIgnored,
  type RunConfig,
  toStoredConfig,
  usesClientSampling,
} from '../../engine/index.ts'
import { type RoomController, type RoomListener, runInRoom } from '../runs/room-run.ts'
import { type LabServer, startServer } from '../server/server.ts'
import { tabTuningCache } from '../system/tunings.ts'
import { CrashRecovery } from './crash-recovery.ts'
import {
  DASHBOARD_VIEWPORT,
  extractPlaywrightReason,
  type OpenTabsOptions,
  openTabs,
  readPageState,
  showPage,
  TabsError,
  waitForLinks,
} from './pages.ts'
import { RunFollower } from './run-follower.ts'
import { WorkerStateTransfer } from './worker-state-transfer.ts'

/** After the last metrics, the charts need up to this long to be drawn. */
const CHART_DRAWING_MS = 2_500
/** Large data is copied to and from a page in pieces of this size, because messages are limited. */
const PIECE_BYTES = 2 ** 23
const BROWSER_ENDED_MESSAGE =
  'Chromium ended before the run did. If nobody closed it, memory may have run out: take fewer workers.'

interface ClusterOptions extends Omit<OpenTabsOptions, 'existingPages'> {
  /** The URL of a running lab. Without it, the cluster starts its own server. */
  lab?: URL
  /** Whether the cluster's own server offers the pretrained backbone. */
  offersBackbone: boolean
}

export class TabCluster {
  hasCrashedTab = false
  private openedPages: Page[] = []
  private closing: Promise<void> | null = null

  private constructor(
    private readonly browser: Browser,
    private readonly context: BrowserContext,
    private readonly server: LabServer | null,
    private readonly stateTransfer: WorkerStateTransfer,
    readonly url: string,
    /** The number of tabs that draw their dashboard. */
    private readonly drawnTabs: number,
  ) {
    context.on('page', (page) =>
      page.on('crash', () => {
        this.hasCrashedTab ||= this.openedPages.includes(page)
      }),
    )
  }

  /**
   * Opens the tabs, and leaves nothing open if that fails.
   * @throws TabsError; the signal's reason
   */
  static async open(
    browser: Browser,
    { lab: labUrl, offersBackbone, ...tabOptions }: ClusterOptions,
  ): Promise<TabCluster> {
    const stateTransfer = new WorkerStateTransfer({ hasServer: !labUrl })
    const server = labUrl
      ? null
      : await startServer({ offersBackbone, routes: stateTransfer.routes })
    const address = new URL(server?.url ?? String(labUrl))
    // This keeps the page from starting the simulated example that first-time visitors see.
    address.searchParams.set('simulated', 'false')
    address.hash = `room=run-${randomUUID().slice(0, 8)}`
    let cluster: TabCluster | undefined
    try {
      cluster = new TabCluster(
        browser,
        await browser.newContext({ viewport: DASHBOARD_VIEWPORT }),
        server,
        stateTransfer,
        address.href,
        tabOptions.drawnCount,
      )
      cluster.openedPages = await openTabs(cluster.context, address.href, tabOptions)
      return cluster
    } catch (error) {
      await (cluster ?? server)?.close()
      throw tabOptions.signal?.aborted ? tabOptions.signal.reason : toTabsError(error, browser)
    }
  }

  /** The tabs that are still open, by rank. */
  get pages(): Page[] {
    return this.openedPages.filter((page) => !page.isClosed())
  }

  /** Replaces all tabs by new ones. The browser's storage stays. */
  async reopen(signal?: AbortSignal, count = this.pages.length): Promise<Page[]> {
    await Promise.all(this.context.pages().map((page) => page.close()))
    this.hasCrashedTab = false
    this.openedPages = await openTabs(this.context, this.url, {
      count,
      drawnCount: this.drawnTabs,
      signal,
    })
    return this.openedPages
  }

  /** @throws TabsError if there are no tabs any more */
  checkOpen(): void {
    if (this.closing) throw new TabsError('the cluster has been closed')
    if (this.pages.length === 0)
      throw new TabsError(
        this.browser.isConnected() ? 'all tabs have been closed' : BROWSER_ENDED_MESSAGE,
      )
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
    savedWorkers?: SavedWorkers,
  ): Promise<{ summary: RunSummary; model: Uint8Array | null }> {
    return this.runInFirstTab(async () => {
      const [page] = this.hasCrashedTab ? await this.reopen(listener.signal) : this.pages
      await waitForLinks(this.pages, this.pages.length, listener.signal)
      // Cached autotuning results are used only with the cluster's own server, because another lab
      // may be of another release.
      const cachedTunings = this.server && (await tabTuningCache.read())
      if (cachedTunings)
        await page.evaluate((cachedTunings) => window.lab.tunings(cachedTunings), cachedTunings)
      const follower = new RunFollower(page, () => this.pages, (await readPageState(page))?.run?.id)
      const summary = await runInRoom(
        this.createRoomController(follower, config, listener, savedWorkers),
        config,
        listener,
        savedWorkers,
      ).catch(async (error) => {
        // The tabs would train on, or wait for ever for a program's hook that has thrown.
        await follower.page
          .evaluate(() => window.lab.stop())
          .catch(logIgnored('run', 'stopping a failed run'))
        throw error
      })
      if (cachedTunings)
        await tabTuningCache.addNew(
          await follower.page.evaluate(() => window.lab.tunings()),
          cachedTunings,
        )
      return { summary, model: await readModelFromPage(follower.page) }
    }, listener.signal)
  }

  /** Returns the file of each tab's local model after a run, with its rank. */
  async readLocalModels(): Promise<{ rank: number; file: Uint8Array }[]> {
    const readLocalModel = async (page: Page) => {
      // A reloaded tab changes its position in the room but keeps its worker, so ask the tab.
      const reportedRank = await page.evaluate(
        () =>
          window.lab
            .state()
            .run?.backends.findIndex((_, worker) => window.lab.checkpoints.hasWorker(worker)) ?? -1,
      )
      const model = await readModelFromPage(page, 'own')
      const rank = reportedRank >= 0 ? reportedRank : this.openedPages.indexOf(page)
      return model ? [{ rank, file: model }] : []
    }
    return (await Promise.all(this.pages.map(readLocalModel))).flat()
  }

  /** Gives each tab the shard of its rank, and nothing of the others. */
  distributeShards(shards: readonly Examples[], signal?: AbortSignal): Promise<void> {
    const sendShard = async (page: Page) => {
      const rank = (await readPageState(page))?.room.members.findIndex(({ self }) => self) ?? 0
      const arrays = await copyArraysToPage(page, { ...shards[rank] })
      await arrays.evaluate((piecesByName) => window.lab.takeShard(piecesByName))
      await arrays.dispose()
    }
    return this.runInFirstTab(async () => {
      await waitForLinks(this.pages, this.pages.length, signal)
      await Promise.all(this.pages.map(sendShard))
    }, signal)
  }

  /**
   * Returns a PNG of the first tab's dashboard.
   * @throws TabsError
   */
  screenshot(options?: { path?: string; fullPage?: boolean }): Promise<Buffer> {
    return this.runInFirstTab(async (page) => {
      await page.bringToFront()
      await showPage(page)
      await sleep(CHART_DRAWING_MS)
      return page.screenshot(options)
    })
  }

  /** Closes the tabs and the cluster's own server, but not the browser. */
  close(): Promise<void> {
    // Closing the context fails if the browser has already ended, which is harmless.
    this.closing ??= this.context
      .close()
      .catch(logIgnored('system', 'closing the browser'))
      .then(() => this.server?.close())
    return this.closing
  }

  private async findHostPage(): Promise<Page> {
    for (const page of this.context.pages()) {
      const state = await readPageState(page).catch(() => null)
      if (state?.room.members.some(({ self, host }) => self && host)) return page
    }
    throw new TabsError('the host of the room is in another browser')
  }

  /** Runs a task with the first open tab, and rewords Playwright's errors for the user. */
  private async runInFirstTab<Result>(
    work: (page: Page) => Promise<Result>,
    signal?: AbortSignal,
  ): Promise<Result> {
    this.checkOpen()
    try {
      return await work(this.pages[0])
    } catch (error) {
      if (signal?.aborted && error === signal.reason) throw error
      this.checkOpen()
      throw toTabsError(error, this.browser)
    }
  }

  private createRoomController(
    follower: RunFollower,
    config: RunConfig,
    listener: RoomListener,
    savedWorkers?: SavedWorkers,
  ): RoomController {
    const { onInsight } = listener
    const recovery = new CrashRecovery(this, follower, config, savedWorkers)
    return {
      recoverIfCrashed: async () => (recovery.shouldRecover ? recovery.recover(listener) : null),
      start: (saved) =>
        saved
          ? follower.page.evaluate(
              ({ config, count }) => window.lab.checkpoints.restore(config, count),
              { config, count: countWorkers(config, saved) },
            )
          : follower.page.evaluate(
              (config) => window.lab.start(config, { simulated: false }),
              toStoredConfig(config),
            ),
      poll: async () => {
        const run = await follower.poll().catch((error) => {
          if (!recovery.shouldRecover) throw error
        })
        if (!run) return null
        if (run.phase === 'failed' && run.events.length === 0)
          throw new TabsError(run.message || 'the run failed')
        // In cross-device learning, workers simulate many clients. Each page knows the progress of
        // only its own worker's clients, so all pages are asked.
        if (onInsight && usesClientSampling(config)) {
          const states = await Promise.all(
            this.pages.map((tab) => readPageState(tab).catch(() => null)),
          )
          for (const clients of states.flatMap((state) => state?.run?.clients ?? []))
            onInsight({ ...clients, type: 'clients' })
        }
        return run
      },
      sendCommand: (command) => follower.page.evaluate((command) => window.lab[command](), command),
      runUntil: (step) =>
        follower.page.evaluate((step) => window.lab.checkpoints.runUntil(step), step),
      // The user may have opened further tabs in this browser's window.
      listMembers: () => this.context.pages().map(this.stateTransfer.createRoomMember),
      saveThroughRoom: async () => this.stateTransfer.saveAll(await this.findHostPage()),
    }
  }
}

/**
 * Reads the file of the averaged model or, with `own`, of the tab's local model. The file is copied
 * in pieces, because the browser makes several copies of each message.
 */
async function readModelFromPage(page: Page, kind?: 'own'): Promise<Buffer | null> {
  const handle = await page.evaluateHandle((kind) => ({ text: window.lab.model(kind) ?? '' }), kind)
  const pieces: Buffer[] = []
  const length = await handle.evaluate(({ text }) => text.length)
  for (let offset = 0; offset < length; offset += PIECE_BYTES) {
    const base64 = await handle.evaluate(
      ({ text }, range) => text.slice(...range),
      [offset, offset + PIECE_BYTES],
    )
    pieces.push(Buffer.from(base64, 'base64'))
  }
  await handle.dispose()
  return pieces.length > 0 ? Buffer.concat(pieces) : null
}

/** Copies arrays into a page, each in pieces of base64, and returns a handle to them. */
async function copyArraysToPage(page: Page, arrays: Record<string, ArrayBufferView>) {
  const handle = await page.evaluateHandle((): Record<string, string[]> => ({}))
  for (const [name, { buffer, byteOffset, byteLength }] of Object.entries(arrays))
    for (let offset = 0; offset < byteLength; offset += PIECE_BYTES) {
      const piece = Buffer.from(
        buffer,
        byteOffset + offset,
        Math.min(PIECE_BYTES, byteLength - offset),
      ).toString('base64')
      await handle.evaluate(
        (piecesByName, [name, piece]) => {
          piecesByName[name] = [...(piecesByName[name] ?? []), piece]
        },
        [name, piece],
      )
    }
  return handle
}

/**
 * Replaces errors of Playwright by a sentence for the user. The lab's own errors stay as they are.
 */
function toTabsError(cause: unknown, browser: Browser): unknown {
  // Only the lab's own errors have a `kind`.
  if (!(cause instanceof Error) || 'kind' in cause) return cause
  const createError = (message: string) => new TabsError(message, { cause })
  if (!browser.isConnected()) return createError(BROWSER_ENDED_MESSAGE)
  const reason = extractPlaywrightReason(cause)
  if (/crashed/i.test(reason))
    return createError(
      'a tab crashed. Memory may have run out: take fewer workers or a smaller model.',
    )
  return createError(`the tabs could not carry out the run: ${reason}`)
}
