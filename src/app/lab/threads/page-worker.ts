/*
 * Supervises the Web Worker in which this tab trains. In this file, “worker” means that thread.
 */

import type { WorkerAlive, WorkerCommand, WorkerEvent } from '../../../cluster/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { startPageThread } from './job-thread.ts'

/**
 * A worker that dies again within this time is not replaced, because its replacement would die as
 * well.
 */
const MIN_MS_BETWEEN_RESTARTS = 60_000
/**
 * A worker counts as silent after this many checks without a message, which is about a minute. One
 * step with a large batch may take half a minute on a slow phone. Checks are counted instead of
 * elapsed time, so that a page that was asleep does not raise a false alarm.
 */
const MAX_SILENT_CHECKS = 6
const CHECK_INTERVAL_MS = 10_000

/** The training worker's events about a run. */
export type WorkerRunEvent = Extract<WorkerEvent, { run: string }>

interface Listener {
  /** Receives the events for which no run handler is registered. */
  onEvent(event: WorkerEvent): void
  /** If `wasReplaced`, a new worker has started, but has no settings and no run yet. */
  onDeath(message: string, wasReplaced: boolean): void
  /** Called every minute while the worker is silent: it hangs, or something takes very long. */
  onSilence?(): void
}

/**
 * Routes the worker's events to the handler of their run. If the worker dies, it is replaced, so
 * that nobody has to reload the page. A worker that hangs cannot be told from one that is busy, so
 * the user decides whether it is restarted.
 */
export class PageWorker {
  private worker: Worker
  private diedAtMs = Number.NEGATIVE_INFINITY
  private readonly closeController = new AbortController()
  /**
   * the number of checks since the worker's last message. Counting starts with its first message,
   * because loading may take long
   */
  private silentChecks = Number.NEGATIVE_INFINITY
  private readonly silenceTimer = setInterval(() => this.checkSilence(), CHECK_INTERVAL_MS)
  private readonly runHandlers = new Map<string, (event: WorkerRunEvent) => void>()

  constructor(private readonly listener: Listener) {
    this.worker = this.start()
    const { signal } = this.closeController
    // In the back/forward cache, the worker would hold on to what later pages need: databases,
    // locks and cores.
    window.addEventListener('pagehide', ({ persisted }) => persisted && this.close(), { signal })
  }

  post = (command: WorkerCommand, transfer: Transferable[] = []): void =>
    this.worker.postMessage(command, transfer)

  /** Sends the events of this run only to the handler, until `unsubscribeFromRun` is called. */
  subscribeToRun(runId: string, handler: (event: WorkerRunEvent) => void): void {
    this.runHandlers.set(runId, handler)
  }

  unsubscribeFromRun(runId: string): void {
    this.runHandlers.delete(runId)
  }

  /** Terminates the worker without replacing it. */
  close(): void {
    this.closeController.abort()
    clearInterval(this.silenceTimer)
    this.worker.terminate()
  }

  /** Replaces a worker that hangs. */
  restart = (): void => this.onDeath(this.worker, 'it did not answer', { wasAlive: true })

  private start(): Worker {
    const worker = startPageThread('training')
    let isAlive = false
    this.silentChecks = Number.NEGATIVE_INFINITY
    worker.onmessage = ({ data }: MessageEvent<WorkerEvent | WorkerAlive>) => {
      isAlive = true
      this.silentChecks = 0
      if (data.type !== 'alive') return this.dispatchEvent(data)
      /**
       * The worker holds this lock for as long as it lives, so getting the lock means that it has
       * died.
       */
      void navigator.locks.request(data.lock, () =>
        this.onDeath(worker, 'it ended without a word', { wasAlive: true }),
      )
    }
    worker.onerror = ({ message }) =>
      this.onDeath(worker, message || 'its script could not be loaded', { wasAlive: isAlive })
    return worker
  }

  private checkSilence(): void {
    if (++this.silentChecks < MAX_SILENT_CHECKS) return
    this.silentChecks = 0
    this.listener.onSilence?.()
  }

  private dispatchEvent(event: WorkerEvent): void {
    const handlerOfRun = 'run' in event && this.runHandlers.get(event.run)
    if (handlerOfRun) handlerOfRun(event)
    else this.listener.onEvent(event)
  }

  private onDeath(worker: Worker, reason: string, { wasAlive }: { wasAlive: boolean }): void {
    if (worker !== this.worker || this.closeController.signal.aborted) return
    const nowMs = performance.now()
    const wasReplaced = wasAlive && nowMs - this.diedAtMs >= MIN_MS_BETWEEN_RESTARTS
    this.diedAtMs = nowMs
    worker.terminate()
    if (wasReplaced) this.worker = this.start()
    const message = pageTexts.threadCrashed(reason, wasReplaced)
    this.listener.onDeath(message, wasReplaced)
    for (const [runId, handler] of this.runHandlers)
      handler({ type: 'failed', run: runId, message })
  }
}
