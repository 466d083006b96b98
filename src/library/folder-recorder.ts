import type { CheckpointSink, RunningSummary } from '../cluster/index.ts'
import type { Insight, MetricEvent } from '../engine/index.ts'

/** The calls through which a run reports to the writer of its folder. */
export interface FolderRecorder {
  onBegin(summary: RunningSummary): void
  onEvent(event: MetricEvent): void
  /** Receives what a worker sends for display. Only the models of the last evaluation are kept. */
  onInsight(insight: Insight): void
  /** Called with the state of all workers, from which the run can continue. */
  onSave: CheckpointSink
  /** When it fires, the run should stop and return the results that it has. */
  signal: AbortSignal
}
