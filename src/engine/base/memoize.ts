/**
 * The cache must hold the texts of the settings form and of the displayed run, each as typed and in
 * its short form.
 */
const MAX_CACHED_RESULTS = 8

/** Memoizes a slow parser with a small least-recently-used cache. */
export function memoizeByText<Result>(parse: (text: string) => Result): (text: string) => Result {
  const cache = new Map<string, Result>()
  return (text) => {
    const result = cache.get(text) ?? parse(text)
    cache.delete(text)
    cache.set(text, result)
    if (cache.size > MAX_CACHED_RESULTS) cache.delete([...cache.keys()][0])
    return result
  }
}
