/**
 * Returns a function that runs `action` at most once every `ms` milliseconds. Calls that come
 * sooner lead to a single one at the end of that time.
 */
export function atMostEvery(ms: number, action: () => void): () => void {
  let actedAtMs = Number.NEGATIVE_INFINITY
  let due = false
  const act = () => {
    due = false
    actedAtMs = performance.now()
    action()
  }
  return () => {
    if (due) return
    const waitMs = actedAtMs + ms - performance.now()
    due = waitMs > 0
    if (due) setTimeout(act, waitMs)
    else act()
  }
}
