import type { WorkerAlive, WorkerCommand, WorkerEvent } from '../../../cluster/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { startScript } from './job-thread.ts'

/**
 * A worker that dies again within this time is not replaced, because its replacement would die as
 * well.
 */
const RELAPSE_MS = 60_000
/**
 * A worker is silent if it has said nothing between so many checks. They are counted, not timed: a
 * page that slept checks once for all that time. A single step with a large batch may take half a
 * minute on a slow phone.
 */
const MAX_SILENT_CHECKS = 6
const CHECK_INTERVAL_MS = 10_000

/** The training worker's events about a run. */
export type WorkerRunEvent = Extract<WorkerEvent, { run: string }>

interface Listener {
  /** Receives events that no follower takes. */
  onEvent(event: WorkerEvent): void
  /** `replaced`: a new worker has started, but has no settings and no run yet. */
  onDeath(message: string, replaced: boolean): void
  /** Called every minute while the worker is silent: it hangs, or something takes very long. */
  onSilence?(): void
}

/**
 * The page's training worker. Events of a run go to whoever follows that run. If the worker dies,
 * it is replaced, so that nobody has to reload the page. One that hangs cannot be told from one
 * that is busy, so the user decides whether it is restarted.
 */
export class PageWorker {
  private worker: Worker
  private diedAtMs = Number.NEGATIVE_INFINITY
  private readonly closing = new AbortController()
  /**
   * since the worker's last message; starts with its first one, because loading it may take long
   */
  private silentChecks = Number.NEGATIVE_INFINITY
  private readonly silenceTimer = setInterval(() => this.checkSilence(), CHECK_INTERVAL_MS)
  private readonly followers = new Map<string, (news: WorkerRunEvent) => void>()

  constructor(private readonly listener: Listener) {
    this.worker = this.start()
    const { signal } = this.closing
    // In a page that the browser keeps for going back, the worker would keep what later pages need:
    // databases, locks and cores.
    window.addEventListener('pagehide', ({ persisted }) => persisted && this.close(), { signal })
  }

  post = (command: WorkerCommand, transfer: Transferable[] = []): void =>
    this.worker.postMessage(command, transfer)

  /** Sends the events of this run to the handler only, until `leave` is called. */
  follow(run: string, handler: (news: WorkerRunEvent) => void): void {
    this.followers.set(run, handler)
  }

  leave(run: string): void {
    this.followers.delete(run)
  }

  /** Ends the worker for good, with whatever it does. */
  close(): void {
    this.closing.abort()
    clearInterval(this.silenceTimer)
    this.worker.terminate()
  }

  /** Replaces a worker that hangs. */
  restart = (): void => this.onDeath(this.worker, 'it did not answer', { wasAlive: true })

  private start(): Worker {
    const worker = startScript('training')
    let isAlive = false
    this.silentChecks = Number.NEGATIVE_INFINITY
    worker.onmessage = ({ data }: MessageEvent<WorkerEvent | WorkerAlive>) => {
      isAlive = true
      this.silentChecks = 0
      if (data.type !== 'alive') return this.dispatchEvent(data)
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
    const follower = 'run' in event && this.followers.get(event.run)
    if (follower) follower(event)
    else this.listener.onEvent(event)
  }

  private onDeath(worker: Worker, reason: string, { wasAlive }: { wasAlive: boolean }): void {
    if (worker !== this.worker || this.closing.signal.aborted) return
    const nowMs = performance.now()
    const replaced = wasAlive && nowMs - this.diedAtMs >= RELAPSE_MS
    this.diedAtMs = nowMs
    worker.terminate()
    if (replaced) this.worker = this.start()
    const message = pageTexts.workerDied(reason, replaced)
    this.listener.onDeath(message, replaced)
    for (const [run, handler] of this.followers) handler({ type: 'failed', run, message })
  }
}
