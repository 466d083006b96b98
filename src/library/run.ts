/*
 * The object that the library's `simulate` and `train` return: a promise of the result, which is
 * also an async iterable of the run's events.
 */

import { logIgnored } from '../engine/index.ts'
import type { RunEvent } from './tabswarm.d.ts'

/**
 * Starts the work, and returns its handle. Events are buffered only while a `for await` loop reads
 * them.
 * @param work must reject with the signal's reason when the signal aborts, which also happens if a
 * loop is left early
 */
export function createRunHandle<Result>(
  work: (emit: (event: RunEvent) => void, signal: AbortSignal) => Promise<Result>,
  callerSignal?: AbortSignal,
): Promise<Result> & AsyncIterable<RunEvent> {
  const abortController = new AbortController()
  const abort = () => abortController.abort(callerSignal?.reason)
  if (callerSignal?.aborted) abort()
  callerSignal?.addEventListener('abort', abort)
  const consumers = new Set<{ events: RunEvent[]; wake(): void }>()
  let isOver = false
  const emit = (event: RunEvent) => {
    for (const consumer of consumers) {
      consumer.events.push(event)
      consumer.wake()
    }
  }
  // The work starts in a microtask, so that the caller can begin its loop before the first event.
  const result = Promise.resolve()
    .then(() => {
      abortController.signal.throwIfAborted()
      return work(emit, abortController.signal)
    })
    .finally(() => {
      isOver = true
      callerSignal?.removeEventListener('abort', abort)
      for (const { wake } of consumers) wake()
    })

  async function* iterateEvents(): AsyncGenerator<RunEvent> {
    // The loop rethrows any error, so the caller need not await the result as well.
    result.catch(logIgnored('run', 'the run'))
    const consumer = { events: [] as RunEvent[], wake() {} }
    consumers.add(consumer)
    try {
      while (!isOver || consumer.events.length > 0)
        if (consumer.events.length > 0) yield* consumer.events.splice(0)
        else await new Promise<void>((resolve) => (consumer.wake = resolve))
      await result
    } finally {
      consumers.delete(consumer)
      abortController.abort(new DOMException('the loop over this run was left', 'AbortError'))
    }
  }
  return Object.assign(result, { [Symbol.asyncIterator]: iterateEvents })
}

/** Rejects with the signal's reason as soon as it fires, and otherwise settles like the promise. */
export function raceWithAbort<Value>(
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
