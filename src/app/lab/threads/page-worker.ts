import type { WorkerAlive, WorkerCommand, WorkerEvent } from '../../../cluster/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { startScript } from './job-thread.ts'

/** A worker that dies again within this time is not replaced, because its replacement would die as well. */
const RELAPSE_MS = 60_000
/**
 * A worker is silent if it has said nothing between so many looks. They are counted, not timed: a page that slept looks once for all that time. A single
 * step with a large batch may take half a minute on a slow phone.
 */
const SILENT_LOOKS = 6
const LOOK_EVERY_MS = 10_000

/** The training worker's events about a run. */
export type RunNews = Extract<WorkerEvent, { run: string }>

interface Listener {
  /** Receives events that no follower takes. */
  onEvent(event: WorkerEvent): void
  /** `replaced`: a new worker has started, but has no settings and no run yet. */
  onDeath(message: string, replaced: boolean): void
  /** Called every minute while the worker is silent: it hangs, or something takes very long. */
  onSilence?(): void
}

/**
 * The page's training worker. Events of a run go to whoever follows that run. If the worker dies, it is replaced, so that nobody has to reload the
 * page. One that hangs cannot be told from one that is busy, so the user decides whether it is restarted.
 */
export class PageWorker {
  private worker: Worker
  private diedAtMs = Number.NEGATIVE_INFINITY
  private readonly closing = new AbortController()
  /** since the worker's last message; starts with its first one, because loading it may take long */
  private looks = Number.NEGATIVE_INFINITY
  private readonly looking = setInterval(() => this.look(), LOOK_EVERY_MS)
  private readonly followers = new Map<string, (news: RunNews) => void>()

  constructor(private readonly listener: Listener) {
    this.worker = this.start()
    const { signal } = this.closing
    // In a page that the browser keeps for going back, the worker would keep what later pages need: databases, locks and cores.
    window.addEventListener('pagehide', ({ persisted }) => persisted && this.close(), { signal })
  }

  post = (command: WorkerCommand, transfer: Transferable[] = []): void => this.worker.postMessage(command, transfer)

  /** Sends the events of this run to `take` only, until `leave` is called. */
  follow(run: string, take: (news: RunNews) => void): void {
    this.followers.set(run, take)
  }

  leave(run: string): void {
    this.followers.delete(run)
  }

  /** Ends the worker for good, with whatever it does. */
  close(): void {
    this.closing.abort()
    clearInterval(this.looking)
    this.worker.terminate()
  }

  /** Replaces a worker that hangs. */
  restart = (): void => this.onDeath(this.worker, 'it did not answer', true)

  private start(): Worker {
    const worker = startScript('training')
    let isAlive = false
    this.looks = Number.NEGATIVE_INFINITY
    worker.onmessage = ({ data }: MessageEvent<WorkerEvent | WorkerAlive>) => {
      isAlive = true
      this.looks = 0
      if (data.type !== 'alive') return this.take(data)
      void navigator.locks.request(data.lock, () => this.onDeath(worker, 'it ended without a word', true))
    }
    worker.onerror = ({ message }) => this.onDeath(worker, message || 'its script could not be loaded', isAlive)
    return worker
  }

  private look(): void {
    if (++this.looks < SILENT_LOOKS) return
    this.looks = 0
    this.listener.onSilence?.()
  }

  private take(event: WorkerEvent): void {
    const follower = 'run' in event && this.followers.get(event.run)
    if (follower) follower(event)
    else this.listener.onEvent(event)
  }

  private onDeath(worker: Worker, reason: string, wasAlive: boolean): void {
    if (worker !== this.worker || this.closing.signal.aborted) return
    const nowMs = performance.now()
    const replaced = wasAlive && nowMs - this.diedAtMs >= RELAPSE_MS
    this.diedAtMs = nowMs
    worker.terminate()
    if (replaced) this.worker = this.start()
    const message = pageTexts.workerDied(reason, replaced)
    this.listener.onDeath(message, replaced)
    for (const [run, take] of this.followers) take({ type: 'failed', run, message })
  }
}
