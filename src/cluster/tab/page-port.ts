import type { MetricEvent } from '../../engine/index.ts'
import type { WorkerEvent } from './protocol.ts'

/** Metrics are collected for this long, because the page shares the CPU with the workers. */
const METRICS_BATCH_MS = 200

export type PostToPage = (event: WorkerEvent, transfer?: Transferable[]) => void

/** Sends the training thread's events to its page, with the metrics in batches. */
export class PagePort {
  private batch: { run: string; events: MetricEvent[] } | null = null

  constructor(private readonly postToPage: PostToPage) {}

  post(event: WorkerEvent, transfer?: Transferable[]): void {
    // Metrics must arrive before the events that follow them, such as a pause.
    if (event.type !== 'frame') this.flushMetrics()
    this.postToPage(event, transfer)
  }

  addMetric(runId: string, event: MetricEvent): void {
    if (this.batch?.run !== runId) {
      this.flushMetrics()
      this.batch = { run: runId, events: [] }
      setTimeout(() => this.flushMetrics(), METRICS_BATCH_MS)
    }
    this.batch.events.push(event)
  }

  flushMetrics(): void {
    const { batch } = this
    this.batch = null
    if (batch) this.postToPage({ type: 'metrics', ...batch })
  }
}
