/**
 * Whether this is a page or one of its workers, and not Node, Deno or Bun. Deno's workers have a
 * `location` too.
 */
export const inBrowser = (): boolean => typeof location !== 'undefined' && !('Deno' in globalThis)
