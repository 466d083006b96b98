/*
 * Moves something large from tab to tab: a run's history, a worker's state, imported weights or a
 * trained model. The receiver asks for one part after the other, so nothing arrives unasked, other
 * messages get through between the parts, and a broken channel costs only one part. The users of
 * this class say only who wants what, and who may have it:
 *
 *     const transfer = new PartTransfer(room, 'model', {
 *       listWanted: () => (file ? [] : [{ from: hostId, item: runId }]),
 *       findOffer: (to, item) => (item === runId && file ? { bytes: file } : null),
 *       onArrival: (from, bytes) => store(bytes),
 *     })
 *     room.subscribe(() => transfer.update())
 *     coordinator.onTick(() => transfer.requestIfDue())
 */

import { z } from 'zod'
import { type DataKind, MAX_MESSAGE_BYTES, type PeerId, type Room } from '../../p2p/index.ts'

/** With such parts, even the largest item stays within a tab's rate limit for requests. */
const DEFAULT_PART_BYTES = 2 ** 20
/** Retries can be rare, because a request or its answer is lost only if the channel breaks. */
const RETRY_MS = 10_000
/** A part begins with the id of its download, its offset and the item's length, as u32. */
export const PART_HEADER_BYTES = 12

const u32 = z.uint32()
const requestSchema = z.object({
  type: z.literal('askPart'),
  kind: z.string().max(20),
  item: z.string().max(100),
  download: u32,
  offset: u32,
})
type Request = z.output<typeof requestSchema>

export interface Offer {
  bytes: Uint8Array
  /** While the item is still arriving here, how many of its bytes can be passed on. */
  readyBytes?: number
}

export interface TransferRules {
  partBytes?: number
  /** The length of the longest item. A tab that announces a longer one is disconnected. */
  maxBytes?: number
  /**
   * What this tab wants now, at most one item from each tab. An item arrives once for as long as it
   * stays in the list, and is dropped if it leaves the list before.
   */
  listWanted(): { from: PeerId; item: string }[]
  /** Asked before every part. With null, the request waits for the next `update`. */
  findOffer(to: PeerId, item: string, offset: number): Offer | null
  onProgress?(from: PeerId, fraction: number): void
  onArrival(from: PeerId, bytes: Uint8Array<ArrayBuffer>): void
}

interface Download {
  id: number
  item: string
  /** Null before the first part, and after the last. */
  bytes: Uint8Array<ArrayBuffer> | null
  receivedBytes: number
  isComplete: boolean
  lastActivityMs: number
}

export class PartTransfer {
  private readonly downloads = new Map<PeerId, Download>()
  private downloadCount = 0
  /** The part that each tab waits for. Its request may arrive before this tab has the item. */
  private readonly requests = new Map<PeerId, Request>()
  private readonly partBytes: number

  constructor(
    private readonly room: Room,
    private readonly kind: DataKind,
    private readonly rules: TransferRules,
  ) {
    this.partBytes = rules.partBytes ?? DEFAULT_PART_BYTES
    room.setReceiver(kind, {
      allowedBytes: (from) => (this.findDownload(from) ? PART_HEADER_BYTES + this.partBytes : 0),
      onProgress: (from, fractionOfPart) => this.reportProgress(from, fractionOfPart),
      onArrival: (from, part) => this.receivePart(from, part),
    })
    room.onMessage((from, body) => this.receiveRequest(from, body))
  }

  /** Must be called when what this tab wants or offers may have changed. */
  update(): void {
    this.requestIfDue()
    this.serveRequests()
  }

  /** Starts, repeats and drops requests. Must be called every second or so. */
  requestIfDue(): void {
    const wanted = this.rules.listWanted()
    for (const [source, download] of this.downloads)
      if (!wanted.some(({ from, item }) => from === source && item === download.item))
        this.downloads.delete(source)
    for (const { from, item } of wanted) {
      const download = this.downloads.get(from)
      if (!download) {
        if (this.room.isConnectedTo([from])) this.startDownload(from, item)
      } else if (!download.isComplete && performance.now() - download.lastActivityMs > RETRY_MS)
        this.requestPart(from, download)
    }
  }

  /** Returns what has arrived of an unfinished item, so that it can be passed on meanwhile. */
  findPartialOffer(): Offer | null {
    const [download] = this.downloads.values()
    return download?.bytes ? { bytes: download.bytes, readyBytes: download.receivedBytes } : null
  }

  private findDownload(from: PeerId): Download | undefined {
    const download = this.downloads.get(from)
    return download?.isComplete ? undefined : download
  }

  private startDownload(from: PeerId, item: string): void {
    const id = this.downloadCount++
    const download = {
      id,
      item,
      bytes: null,
      receivedBytes: 0,
      isComplete: false,
      lastActivityMs: 0,
    }
    this.downloads.set(from, download)
    this.rules.onProgress?.(from, 0)
    this.requestPart(from, download)
  }

  private requestPart(from: PeerId, download: Download): void {
    const { id, item, receivedBytes: offset } = download
    download.lastActivityMs = performance.now()
    const request: Request = { type: 'askPart', kind: this.kind, item, download: id, offset }
    this.room.send(from, request)
  }

  /** On a slow link, a single part can take longer than anybody would wait without news. */
  private reportProgress(from: PeerId, fractionOfPart: number): void {
    const download = this.findDownload(from)
    if (!download) return
    download.lastActivityMs = performance.now()
    const { bytes, receivedBytes } = download
    const bytesOfPart = Math.min(this.partBytes, (bytes?.length ?? 0) - receivedBytes)
    const fraction = bytes ? (receivedBytes + fractionOfPart * bytesOfPart) / bytes.length : 0
    this.rules.onProgress?.(from, fraction)
  }

  private receivePart(from: PeerId, part: ArrayBuffer): void {
    const download = this.findDownload(from)
    if (!download || part.byteLength < PART_HEADER_BYTES) return
    const [id, offset, totalBytes] = new Uint32Array(part, 0, 3)
    // A request that was repeated can get two answers.
    if (id !== download.id || offset !== download.receivedBytes) return
    const content = new Uint8Array(part, PART_HEADER_BYTES)
    const hasItemChanged = download.bytes && download.bytes.length !== totalBytes
    if (hasItemChanged) return this.startDownload(from, download.item)
    const { maxBytes = MAX_MESSAGE_BYTES } = this.rules
    if (totalBytes > maxBytes || content.length !== Math.min(this.partBytes, totalBytes - offset))
      return this.room.banPeer(from, 'it sent a part that makes no sense')
    download.bytes ??= new Uint8Array(totalBytes)
    const { bytes } = download
    bytes.set(content, offset)
    download.receivedBytes += content.length
    this.rules.onProgress?.(from, download.receivedBytes / totalBytes)
    if (download.receivedBytes < totalBytes) this.requestPart(from, download)
    else {
      // The last part is not passed on before `onArrival` has checked the whole.
      download.bytes = null
      download.isComplete = true
      this.rules.onArrival(from, bytes)
    }
    this.serveRequests()
  }

  private receiveRequest(from: PeerId, body: unknown): void {
    if (Object(body).type !== 'askPart') return
    const { data: request } = requestSchema.safeParse(body)
    if (!request) return this.room.banPeer(from, 'it asked for a part that makes no sense')
    if (request.kind !== this.kind) return
    this.requests.set(from, request)
    this.serveRequest(from, request)
  }

  private serveRequests(): void {
    for (const [to, request] of this.requests)
      if (this.room.isConnectedTo([to])) this.serveRequest(to, request)
      else this.requests.delete(to)
  }

  private serveRequest(to: PeerId, { item, download, offset }: Request): void {
    const offer = this.rules.findOffer(to, item, offset)
    if (!offer) return
    const { bytes, readyBytes = bytes.length } = offer
    const content = bytes.subarray(offset, offset + this.partBytes)
    if (content.length > 0 && offset + content.length > readyBytes) return
    const part = new Uint8Array(PART_HEADER_BYTES + content.length)
    new Uint32Array(part.buffer, 0, 3).set([download, offset, bytes.length])
    part.set(content, PART_HEADER_BYTES)
    this.requests.delete(to)
    this.room.sendData(to, this.kind, part.buffer)
  }
}
