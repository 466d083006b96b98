/**
 * Chromium refuses a page's 501st connection (`kMaxPeerConnections` in rtc_peer_connection.cc). It
 * counts closed ones until they are collected as garbage, and those of other tabs in the same
 * process.
 */
const MAX_UNCOLLECTED = 400
/** A page that creates little garbage may keep closed connections for hours. */
const COLLECT_EVERY = 100
/**
 * Nobody writes to this buffer, so it takes no real memory, but it counts as garbage. Two buffers
 * of 64 MiB made Chromium 156 collect.
 */
const GARBAGE_BYTES = 2 ** 27

/** Counts the WebRTC connections that the browser still has in memory, open or closed. */
export class UncollectedConnections {
  count = 0
  private readonly registry = new FinalizationRegistry(() => {
    this.count--
  })

  add(connection: RTCPeerConnection): void {
    this.registry.register(connection, null)
    if (++this.count % COLLECT_EVERY === 0) makeGarbage()
  }

  /** True if the browser will soon refuse more connections. */
  get areTooMany(): boolean {
    return this.count >= MAX_UNCOLLECTED
  }
}

function makeGarbage(): void {
  try {
    new ArrayBuffer(GARBAGE_BYTES)
  } catch {
    // If there is no memory for the buffer, the browser collects anyway.
  }
}
