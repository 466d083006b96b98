/**
 * Returns a function that runs `action` at most once per interval. Calls that come sooner lead to a
 * single call at the end of the interval.
 */
export function throttle(intervalMs: number, action: () => void): () => void {
  let lastRunAtMs = Number.NEGATIVE_INFINITY
  let isScheduled = false
  const runAction = () => {
    isScheduled = false
    lastRunAtMs = performance.now()
    action()
  }
  return () => {
    if (isScheduled) return
    const waitMs = lastRunAtMs + intervalMs - performance.now()
    isScheduled = waitMs > 0
    if (isScheduled) setTimeout(runAction, waitMs)
    else runAction()
  }
}
