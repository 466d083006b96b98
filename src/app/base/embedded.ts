/**
 * Whether the address has `?embed`, for a frame in somebody's article. Such a page is in no room,
 * stores nothing and leaves the history alone. So it meets neither other frames nor the reader's
 * own tabs, and works the same where browsers block storage in frames.
 */
export const isEmbedded = new URLSearchParams(globalThis.location?.search).has('embed')
