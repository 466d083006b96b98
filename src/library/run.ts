import { logIgnored } from '../engine/index.ts'
import type { RunEvent } from './tabswarm.d.ts'

/**
 * Makes a run of some work, which begins at once. Events are kept only while a loop waits for them.
 * @param work ends with the signal's reason, which also fires when a loop is left early
 */
export function runOf<Result>(
  work: (tell: (event: RunEvent) => void, signal: AbortSignal) => Promise<Result>,
  given?: AbortSignal,
): Promise<Result> & AsyncIterable<RunEvent> {
  const ending = new AbortController()
  const abort = () => ending.abort(given?.reason)
  if (given?.aborted) abort()
  given?.addEventListener('abort', abort)
  const loops = new Set<{ events: RunEvent[]; wake(): void }>()
  let isOver = false
  const tell = (event: RunEvent) => {
    for (const loop of loops) {
      loop.events.push(event)
      loop.wake()
    }
  }
  // The caller gets to begin its loop before the first event.
  const result = Promise.resolve()
    .then(() => {
      ending.signal.throwIfAborted()
      return work(tell, ending.signal)
    })
    .finally(() => {
      isOver = true
      given?.removeEventListener('abort', abort)
      for (const { wake } of loops) wake()
    })

  async function* events(): AsyncGenerator<RunEvent> {
    // The loop throws what goes wrong, so nobody has to await the result as well.
    result.catch(logIgnored('run', 'the run'))
    const loop = { events: [] as RunEvent[], wake() {} }
    loops.add(loop)
    try {
      while (!isOver || loop.events.length > 0)
        if (loop.events.length > 0) yield* loop.events.splice(0)
        else await new Promise<void>((resolve) => (loop.wake = resolve))
      await result
    } finally {
      loops.delete(loop)
      ending.abort(new DOMException('the loop over this run was left', 'AbortError'))
    }
  }
  return Object.assign(result, { [Symbol.asyncIterator]: events })
}

/** Rejects with the signal's reason as soon as it fires, and otherwise settles like the promise. */
export function unlessAborted<Value>(
  promise: Promise<Value>,
  signal?: AbortSignal,
): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason)
    if (signal?.aborted) abort()
    signal?.addEventListener('abort', abort)
    promise.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort))
  })
}
