import type { Page } from '@playwright/test'

/**
 * Runs in a page. Records all bytes that it sends over WebRTC and WebSockets in the global `sent`.
 */
export function recordSent(): void {
  const sent: Uint8Array[] = []
  Object.assign(globalThis, { sent })
  const record = (data: unknown) => {
    if (typeof data === 'string') sent.push(new TextEncoder().encode(data))
    else if (data instanceof ArrayBuffer) sent.push(new Uint8Array(data.slice(0)))
    else if (ArrayBuffer.isView(data))
      sent.push(new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice())
    else throw new Error(`the page sends ${typeof data}, which this test does not read`)
  }
  for (const { prototype } of [RTCDataChannel, WebSocket]) {
    const send = prototype.send as (data: unknown) => void
    prototype.send = function (this: unknown, data: unknown) {
      record(data)
      send.call(this, data)
    }
  }
}

/** Counts which of these byte sequences, given as latin1 text, the page has sent. */
export const countSent = (page: Page, stretches: string[]) =>
  page.evaluate((stretches) => {
    const decoder = new TextDecoder('latin1')
    const { sent } = globalThis as unknown as { sent: Uint8Array[] }
    // The decoder for latin1 is that of windows-1252, so the texts to search for must be decoded in
    // the same way.
    const wanted = stretches.map((text) =>
      decoder.decode(Uint8Array.from(text, (letter) => letter.charCodeAt(0))),
    )
    const found = new Set<string>()
    for (const bytes of sent) {
      const text = decoder.decode(bytes)
      for (const stretch of wanted) if (text.includes(stretch)) found.add(stretch)
    }
    return { found: found.size, bytes: sent.reduce((sum, { length }) => sum + length, 0) }
  }, stretches)
