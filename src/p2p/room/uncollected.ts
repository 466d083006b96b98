/**
 * Chromium refuses a page's 501st connection (`kMaxPeerConnections` in rtc_peer_connection.cc). It
 * counts closed ones until they are collected as garbage, and those of other tabs in the same
 * process.
 */
const MAX_UNCOLLECTED_CONNECTIONS = 400
/**
 * A garbage collection is provoked whenever the count reaches a multiple of this. A page that
 * creates little garbage may otherwise keep closed connections for hours.
 */
const COLLECT_EVERY_CONNECTIONS = 100
/**
 * The size of the buffer that provokes a garbage collection. Nobody writes to it, so it takes no
 * real memory. Two buffers of 64 MiB made Chromium 156 collect.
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
    this.count++
    if (this.count % COLLECT_EVERY_CONNECTIONS === 0) provokeGarbageCollection()
  }

  /** True if the browser will soon refuse more connections. */
  get isNearLimit(): boolean {
    return this.count >= MAX_UNCOLLECTED_CONNECTIONS
  }
}

function provokeGarbageCollection(): void {
  try {
    new ArrayBuffer(GARBAGE_BYTES)
  } catch {
    // If there is no memory for the buffer, the browser collects anyway.
  }
}
