/* This side of a further thread, in which `serveThread` exposes functions with Comlink. */

import { type Remote, wrap } from 'comlink'
import { type Backend, LabError, logIgnored, type ThreadPort } from '../../engine/index.ts'
import type { ThreadFailure, ThreadFunctions } from './serve-thread.ts'
import type { SimulationThread, StartThread } from './types.ts'

/**
 * Comlink would wait forever for a thread that has died, and loses the kind of a LabError. Calls
 * through this do neither.
 */
export class ThreadLink<Functions = ThreadFunctions> {
  readonly port: ThreadPort
  readonly end: SimulationThread['end']
  private readonly remote: Remote<Functions>
  private readonly waiting = new Set<(error: Error) => void>()
  private broken: Error | null = null

  constructor(start: StartThread, onBroken?: () => void) {
    const thread = start((error) => {
      this.broken ??= error
      for (const reject of this.waiting) reject(error)
      onBroken?.()
    })
    this.port = thread.port
    this.end = () => thread.end()
    this.remote = wrap<Functions>(thread.port)
  }

  call<Result>(use: (remote: Remote<Functions>) => Promise<Result>): Promise<Result> {
    if (this.broken) return Promise.reject(this.broken)
    return new Promise((resolve, reject) => {
      this.waiting.add(reject)
      use(this.remote)
        .then(resolve, (thrown) => reject(errorOf(thrown)))
        .finally(() => this.waiting.delete(reject))
    })
  }
}

const errorOf = (thrown: Error | ThreadFailure): Error =>
  thrown instanceof Error
    ? thrown
    : Object.assign(new LabError(thrown.kind, thrown.message), { stack: thrown.stack })

/**
 * Starts threads that compute parts of the backend's batches, each from the moment when it is ready
 * until `end`. The results stay the same.
 */
export function startBatchHelpers(
  { choice, shareBatches }: Backend,
  count: number,
  startThread: StartThread,
): { end(): void } {
  let ready: ThreadPort[] | null = []
  const end = () => {
    ready = null
    // The backend itself now computes the parts that they had been asked for.
    shareBatches?.([])
    for (const thread of threads) void thread.end()
  }
  const threads = Array.from(
    { length: shareBatches ? count : 0 },
    () => new ThreadLink(startThread, end),
  )
  for (const thread of threads)
    thread
      .call((remote) => remote.help(choice.name))
      .then(() => {
        ready &&= [...ready, thread.port]
        if (ready) shareBatches?.(ready)
      })
      // Without this thread, training only takes longer.
      .catch(logIgnored('run', 'starting a helper thread'))
  return { end }
}
