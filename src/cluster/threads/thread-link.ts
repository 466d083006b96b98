/*
 * This side of a thread that computes some of a simulation's workers. Orders go there as messages. The answers come back as promises, which reject
 * when something fails in the thread.
 */

import { type Backend, type Insight, LabError, type MetricEvent, type ThreadPort } from '../../engine/index.ts'
import type { SimulatedWorkerState } from '../simulation/simulation.ts'
import type { TrainingFacts } from '../worker/run-worker.ts'
import type { ThreadCommand, ThreadEvent } from './protocol.ts'

/** A thread in which `serveThread` listens at the other end of the port. */
export interface SimulationThread {
  port: ThreadPort
  /** Ends the thread at once, whatever it is doing. */
  end(): void | Promise<void>
}

/** Starts a thread. `onBroken` is called if it ends by itself. */
export type StartThread = (onBroken: (error: Error) => void) => SimulationThread

type Ended = Extract<ThreadEvent, { type: 'ended' }>

/** Handles what a thread reports on its own. */
export interface ThreadListener {
  onEvents(events: MetricEvent[]): void
  onInsight(insight: Insight): void
  onPaused(step: number): void
  onProgress(stage: string, fraction: number): void
  renewRoster(message: string): void
  /** Resolves with the state from which the thread continues a worker. */
  onWanted(rank: number): Promise<SimulatedWorkerState>
}

export class ThreadLink {
  private readonly thread: SimulationThread
  private readonly whenReady = deferred<TrainingFacts>()
  private readonly whenEnded = deferred<Ended>()
  private limited = deferred<number>()
  private saved = deferred<SimulatedWorkerState | null>()

  constructor(
    start: StartThread,
    private readonly listener: ThreadListener,
  ) {
    this.thread = start((error) => this.fail(error))
    this.thread.port.onmessage = ({ data }: MessageEvent<ThreadEvent>) => this.take(data)
  }

  get ready(): Promise<TrainingFacts> {
    return this.whenReady.promise
  }

  get ended(): Promise<Ended> {
    return this.whenEnded.promise
  }

  post(command: ThreadCommand, transfer: Transferable[] = []): void {
    this.thread.port.postMessage(command, transfer)
  }

  /** Resolves with the step before which the thread's workers will wait. The next call must wait for that. */
  runUntil(step: number | null): Promise<number> {
    this.limited = deferred()
    this.post({ type: 'runUntil', step })
    return this.limited.promise
  }

  /** Resolves with null after the last of the thread's workers, or if the run is over. The next call must wait for that. */
  save(which: 'first' | 'next'): Promise<SimulatedWorkerState | null> {
    this.saved = deferred()
    this.post({ type: 'save', which })
    return this.saved.promise
  }

  end(): void | Promise<void> {
    return this.thread.end()
  }

  private take(event: ThreadEvent): void {
    switch (event.type) {
      case 'progress':
        return this.listener.onProgress(event.stage, event.fraction)
      case 'ready':
        return this.whenReady.resolve(event.facts)
      case 'metrics':
        return this.listener.onEvents(event.events)
      case 'insight':
        return this.listener.onInsight(event.insight)
      case 'paused':
        return this.listener.onPaused(event.step)
      case 'renewRoster':
        return this.listener.renewRoster(event.message)
      case 'limited':
        return this.limited.resolve(event.step)
      case 'saved':
        return this.saved.resolve(event.worker)
      case 'wanted':
        return void this.restore(event.rank)
      case 'ended':
        return this.whenEnded.resolve(event)
      case 'failed':
        return this.fail(errorOf(event))
      default:
        return event satisfies never
    }
  }

  private async restore(rank: number): Promise<void> {
    try {
      this.post({ type: 'restore', worker: await this.listener.onWanted(rank) })
    } catch (error) {
      this.fail(error instanceof Error ? error : new Error(String(error)))
    }
  }

  private fail(error: Error): void {
    for (const { reject } of [this.whenReady, this.whenEnded, this.limited, this.saved]) reject(error)
  }
}

/** Restores an error from the thread with its type, which cloning would lose. */
function errorOf({ kind, message, stack }: Extract<ThreadEvent, { type: 'failed' }>): Error {
  return Object.assign(kind ? new LabError(kind, message) : new Error(message), { stack })
}

function deferred<T>() {
  let resolve: (value: T) => void = () => {}
  let reject: (error: Error) => void = () => {}
  const promise = new Promise<T>((yes, no) => {
    resolve = yes
    reject = no
  })
  // A thread may fail while nobody waits for this promise. Later callers still receive the error.
  promise.catch(() => {})
  return { promise, resolve, reject }
}

/** Starts threads that compute parts of the backend's batches, each from the moment when it is ready until `end`. The results stay the same. */
export function startBatchHelpers({ choice, shareBatches }: Backend, count: number, startThread: StartThread): { end(): void } {
  let ready: ThreadPort[] = []
  const end = () => {
    ready = []
    // The backend itself now computes the parts that they had been asked for.
    shareBatches?.(ready)
    for (const thread of threads) void thread.end()
  }
  const threads = Array.from({ length: shareBatches ? count : 0 }, () => startThread(end))
  for (const { port } of threads) {
    port.onmessage = () => {
      ready = [...ready, port]
      shareBatches?.(ready)
    }
    port.postMessage({ type: 'help', backend: choice.name } satisfies ThreadCommand)
  }
  return { end }
}
