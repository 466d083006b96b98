/*
 * The caller's side of an additional thread, in which `serveThread` exposes functions with Comlink.
 */

import { type Remote, wrap } from 'comlink'
import { type Backend, LabError, logIgnored, type ThreadPort } from '../../engine/index.ts'
import type { ThreadFailure, ThreadFunctions } from './serve-thread.ts'
import type { SimulationThread, StartThread } from './types.ts'

/**
 * Starts a thread and calls its functions. Unlike plain Comlink, a call rejects if the thread dies,
 * and a LabError keeps its `kind`.
 */
export class ThreadLink<Functions = ThreadFunctions> {
  readonly port: ThreadPort
  readonly end: SimulationThread['end']
  private readonly remote: Remote<Functions>
  private readonly pendingRejects = new Set<(error: Error) => void>()
  private crashError: Error | null = null

  constructor(startThread: StartThread, onBroken?: () => void) {
    const thread = startThread((error) => {
      this.crashError ??= error
      for (const reject of this.pendingRejects) reject(error)
      onBroken?.()
    })
    this.port = thread.port
    this.end = () => thread.end()
    this.remote = wrap<Functions>(thread.port)
  }

  call<Result>(invoke: (remote: Remote<Functions>) => Promise<Result>): Promise<Result> {
    if (this.crashError) return Promise.reject(this.crashError)
    return new Promise((resolve, reject) => {
      this.pendingRejects.add(reject)
      invoke(this.remote)
        .then(resolve, (thrown) => reject(restoreError(thrown)))
        .finally(() => this.pendingRejects.delete(reject))
    })
  }
}

const restoreError = (thrown: Error | ThreadFailure): Error =>
  thrown instanceof Error
    ? thrown
    : Object.assign(new LabError(thrown.kind, thrown.message), { stack: thrown.stack })

/**
 * Starts *helper* threads that compute parts of the backend's batches. Each helps from when it is
 * ready until `end` is called. Results are the same with and without them.
 */
export function startBatchHelpers(
  { choice, shareBatches }: Backend,
  helperCount: number,
  startThread: StartThread,
): { end(): void } {
  // Null after `end`.
  let readyPorts: ThreadPort[] | null = []
  const end = () => {
    readyPorts = null
    // The backend now computes the helpers' unfinished parts itself.
    shareBatches?.([])
    for (const thread of threads) void thread.end()
  }
  const threads = Array.from(
    { length: shareBatches ? helperCount : 0 },
    () => new ThreadLink(startThread, end),
  )
  for (const thread of threads)
    thread
      .call((remote) => remote.becomeHelper(choice.name))
      .then(() => {
        if (!readyPorts) return
        readyPorts = [...readyPorts, thread.port]
        shareBatches?.(readyPorts)
      })
      // Without this thread, training only takes longer.
      .catch(logIgnored('run', 'starting a helper thread'))
  return { end }
}
