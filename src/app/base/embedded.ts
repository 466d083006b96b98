/**
 * Whether the URL has `?embed`, which is for an iframe in somebody's article. Such a page joins no
 * room, stores nothing and does not change the browser's history. So it connects neither to other
 * frames nor to the reader's own tabs, and it works where browsers block storage in frames.
 */
export const isEmbedded = new URLSearchParams(globalThis.location?.search).has('embed')
