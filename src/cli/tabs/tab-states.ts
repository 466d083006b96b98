/*
 * Moves the states of workers between this process and its tabs. A worker of ResNet-18 has 500 MB,
 * and Playwright's own messages carry about 20 MB a second. So states travel by HTTP, and in parts,
 * which keeps a tab from holding all of one twice.
 */

import { randomUUID } from 'node:crypto'
import { Router } from 'express'
import type { Page } from 'playwright'
import { packWorker, type SimulatedWorkerState, unpackWorker } from '../../cluster/index.ts'
import type { OwnMember } from '../runs/room-run.ts'

export class TabStates {
  /** by the secret address to which a page has been told to send them */
  private readonly awaited = new Map<string, Buffer<ArrayBuffer>[]>()
  /** by the secret address from which a page has been told to read them */
  private readonly offered = new Map<string, Blob>()
  /** for the cluster's own server */
  readonly routes = Router()
    .post('/states/:id', async (request, response) => {
      const chunks = this.awaited.get(request.path)
      if (chunks) for await (const chunk of request) chunks.push(chunk)
      response.sendStatus(chunks ? 204 : 404)
    })
    .get('/states/:id', async (request, response) => {
      const piece = await this.pieceAt(request.url)
      response
        .status(piece ? 200 : 404)
        .set('Cache-Control', 'no-store')
        .end(piece)
    })

  /** @param hasServer if not, states can only be restored, and Playwright answers in its place */
  constructor(private readonly hasServer: boolean) {}

  memberOf = (page: Page): OwnMember => ({
    // A page that is being loaded again has none.
    hasWorker: (worker) =>
      page
        .evaluate((worker) => window.lab.checkpoints.hasWorker(worker), worker)
        .catch(() => false),
    saveOwn: () => this.save(page),
    restoreOwn: (worker) => this.restore(page, worker),
  })

  private async restore(page: Page, worker: SimulatedWorkerState): Promise<void> {
    const url = `/states/${randomUUID()}`
    const file = new Blob(await packWorker(worker))
    const isOwn = ({ pathname }: URL) => pathname === url
    this.offered.set(url, file)
    try {
      if (!this.hasServer)
        await page.route(isOwn, async (route) =>
          route.fulfill({ body: await this.pieceAt(route.request().url()) }),
        )
      await page.evaluate(({ url, size }) => window.lab.checkpoints.restoreOwn(url, size), {
        url,
        size: file.size,
      })
      await page.unroute(isOwn)
    } finally {
      this.offered.delete(url)
    }
  }

  private async pieceAt(url: string): Promise<Buffer | undefined> {
    const { pathname, searchParams } = new URL(url, 'http://localhost')
    const piece = this.offered
      .get(pathname)
      ?.slice(Number(searchParams.get('start')), Number(searchParams.get('end')))
    return piece && Buffer.from(await piece.arrayBuffer())
  }

  private async save(page: Page): Promise<SimulatedWorkerState | null> {
    const whole = await this.savePart(page, 0)
    for (let part = 1; whole; part++) {
      const next = await this.savePart(page, part)
      if (next?.steps !== whole.steps) return null
      if (Object.keys(next.algorithm.vectors).length === 0) break
      whole.algorithm.vectors = { ...whole.algorithm.vectors, ...next.algorithm.vectors }
    }
    return whole
  }

  private async savePart(page: Page, part: number): Promise<SimulatedWorkerState | null> {
    const url = `/states/${randomUUID()}`
    const chunks: Buffer<ArrayBuffer>[] = []
    const pieces = await page.evaluateHandle((part) => window.lab.checkpoints.saveOwn(part), part)
    this.awaited.set(url, chunks)
    try {
      // An idle page collects no garbage. Its blobs would stay in memory, until the browser refuses
      // more.
      while (await pieces.evaluate(postSome, url)) await page.requestGC()
      await pieces.dispose()
    } finally {
      this.awaited.delete(url)
    }
    return chunks.length > 0 ? unpackWorker(new Blob(chunks)) : null
  }
}

/**
 * Runs in the page, and posts about 30 MB as a blob, which unlike other bodies is not copied to
 * Playwright. Returns false if nothing was left.
 */
async function postSome(pieces: Uint8Array<ArrayBuffer>[], url: string): Promise<boolean> {
  let count = 0
  for (let bytes = 0; count < pieces.length && bytes < 30e6; count++) bytes += pieces[count].length
  if (count > 0) await fetch(url, { method: 'POST', body: new Blob(pieces.splice(0, count)) })
  return count > 0
}
