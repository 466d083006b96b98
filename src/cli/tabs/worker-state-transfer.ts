/*
 * Moves the training states of workers between this process and its browser tabs, for checkpoints.
 * A worker of ResNet-18 has 500 MB, and Playwright's own messages carry only about 20 MB a second,
 * so states travel by HTTP. A state is saved in several parts, each with some of its vectors, so
 * that a tab never holds a whole state twice. A part is in turn a list of byte arrays, called
 * pieces.
 */

import { randomUUID } from 'node:crypto'
import { Router } from 'express'
import type { JSHandle, Page } from 'playwright'
import { packWorker, type SimulatedWorkerState, unpackWorker } from '../../cluster/index.ts'
import type { RoomMember } from '../runs/room-states.ts'

export class WorkerStateTransfer {
  /** The chunks received so far, by the secret URL to which a page has been told to send them. */
  private readonly uploadsByUrl = new Map<string, Buffer<ArrayBuffer>[]>()
  /** The states to restore, by the secret URL from which a page has been told to read them. */
  private readonly downloadsByUrl = new Map<string, Blob>()
  /** The routes to mount on the lab's server, if this process runs it. */
  readonly routes = Router()
    .post('/states/:id', async (request, response) => {
      const chunks = this.uploadsByUrl.get(request.path)
      if (chunks) for await (const chunk of request) chunks.push(chunk)
      response.sendStatus(chunks ? 204 : 404)
    })
    .get('/states/:id', async (request, response) => {
      const piece = await this.readRequestedRange(request.url)
      response
        .status(piece ? 200 : 404)
        .set('Cache-Control', 'no-store')
        .end(piece)
    })

  /**
   * @param options.hasServer whether `routes` are mounted. If not, Playwright answers the page's
   * requests instead
   */
  constructor(private readonly options: { hasServer: boolean }) {}

  /** Returns the interface through which a checkpoint saves and restores the worker of a tab. */
  createRoomMember = (page: Page): RoomMember => ({
    // A page that is being reloaded has no worker.
    hasWorker: (worker) =>
      page
        .evaluate((worker) => window.lab.checkpoints.hasWorker(worker), worker)
        .catch(() => false),
    saveOwn: () => this.save(page),
    restoreOwn: (worker) => this.restore(page, worker),
  })

  /** Has the page of the room's host collect the states of all workers. */
  async saveAll(host: Page): Promise<SimulatedWorkerState[]> {
    const packedStates = await host.evaluateHandle(() => window.lab.checkpoints.saveAll())
    const states: SimulatedWorkerState[] = []
    for (const pieces of (await packedStates.getProperties()).values())
      states.push((await this.upload(host, pieces)) as SimulatedWorkerState)
    await packedStates.dispose()
    return states
  }

  private async restore(page: Page, worker: SimulatedWorkerState): Promise<void> {
    const url = `/states/${randomUUID()}`
    const packedState = new Blob(await packWorker(worker))
    const isStateUrl = ({ pathname }: URL) => pathname === url
    this.downloadsByUrl.set(url, packedState)
    try {
      if (!this.options.hasServer)
        await page.route(isStateUrl, async (route) =>
          route.fulfill({ body: await this.readRequestedRange(route.request().url()) }),
        )
      await page.evaluate(({ url, size }) => window.lab.checkpoints.restoreOwn(url, size), {
        url,
        size: packedState.size,
      })
      await page.unroute(isStateUrl)
    } finally {
      this.downloadsByUrl.delete(url)
    }
  }

  private async readRequestedRange(url: string): Promise<Buffer | undefined> {
    const { pathname, searchParams } = new URL(url, 'http://localhost')
    const range = this.downloadsByUrl
      .get(pathname)
      ?.slice(Number(searchParams.get('start')), Number(searchParams.get('end')))
    return range && Buffer.from(await range.arrayBuffer())
  }

  /**
   * Reads a worker's state part by part, until a part has no vectors. Returns null if the worker
   * has trained further steps in the meantime, because the parts would then not fit together.
   */
  private async save(page: Page): Promise<SimulatedWorkerState | null> {
    const state = await this.savePart(page, 0)
    for (let part = 1; state; part++) {
      const nextPart = await this.savePart(page, part)
      if (nextPart?.steps !== state.steps) return null
      if (Object.keys(nextPart.algorithm.vectors).length === 0) break
      state.algorithm.vectors = { ...state.algorithm.vectors, ...nextPart.algorithm.vectors }
    }
    return state
  }

  private async savePart(page: Page, part: number): Promise<SimulatedWorkerState | null> {
    const pieces = await page.evaluateHandle((part) => window.lab.checkpoints.saveOwn(part), part)
    return this.upload(page, pieces)
  }

  /** Moves a packed state from a page into this process. Returns null if it has no pieces. */
  private async upload(
    page: Page,
    pieces: JSHandle<Uint8Array<ArrayBuffer>[]>,
  ): Promise<SimulatedWorkerState | null> {
    const url = `/states/${randomUUID()}`
    const chunks: Buffer<ArrayBuffer>[] = []
    this.uploadsByUrl.set(url, chunks)
    try {
      if (!this.options.hasServer)
        await page.route(`**${url}`, (route) => {
          chunks.push(Buffer.from(route.request().postDataBuffer() ?? []))
          return route.fulfill({ status: 204 })
        })
      // An idle page collects no garbage. Its blobs would stay in memory, until the browser refuses
      // more.
      while (await pieces.evaluate(postNextPieces, { url, ...this.options })) await page.requestGC()
      await pieces.dispose()
      await page.unroute(`**${url}`)
    } finally {
      this.uploadsByUrl.delete(url)
    }
    return chunks.length > 0 ? unpackWorker(new Blob(chunks)) : null
  }
}

/**
 * Removes the next pieces from the list and posts them. Returns false if none were left. This runs
 * in the page. For a server, the body is a blob, because the browser copies any other body to
 * Playwright too.
 */
async function postNextPieces(
  pieces: Uint8Array<ArrayBuffer>[],
  { url, hasServer }: { url: string; hasServer: boolean },
): Promise<boolean> {
  const bytesPerPost = 30e6
  let count = 0
  for (let bytes = 0; count < pieces.length && bytes < bytesPerPost; count++)
    bytes += pieces[count].length
  const blob = new Blob(pieces.splice(0, count))
  if (count > 0)
    await fetch(url, { method: 'POST', body: hasServer ? blob : await blob.arrayBuffer() })
  return count > 0
}
