/*
 * Runs a simulation to its end, and builds its summary from the metric events.
 */

import type { BackendChoice, MetricEvent, RunConfig } from '../../engine/index.ts'
import { Checkpointing, type CheckpointSink } from '../checkpoint/checkpointing.ts'
import { RunningSummary, type RunSummary } from '../results/summary.ts'
import type { SimulatedTime, Simulation, SimulationOptions } from './types.ts'

export interface SimulationResult {
  summary: RunSummary & { simulatedTime?: SimulatedTime }
}

export interface WholeRunOptions {
  /** The run's id. */
  run: string
  config: RunConfig
  /** Called when the workers are ready. The summary is kept up to date during the run. */
  onBegin?(summary: RunningSummary): void
  /** Events are not kept, so a caller that wants all of them must collect them here. */
  onEvent?(event: MetricEvent): void
  /** The saved states from which the workers continue. */
  saved?: SimulationOptions['saved']
  /**
   * Receives the states of all workers between two rounds: at intervals, and once more before
   * `signal` stops them. By then, exactly the events up to that point have been reported.
   */
  onSave?: CheckpointSink
  /** Whether `onSave` is also called after the last step, so that the run can be made longer. */
  savesEnd?: boolean
  signal?: AbortSignal
}

/**
 * Runs a simulation from its beginning to its summary. The signal stops its training; the summary
 * then covers what was done.
 */
export async function runToSummary(
  { run, config, onBegin, onEvent, onSave, savesEnd, signal }: WholeRunOptions,
  /** Backend of each worker. */
  backendChoice: BackendChoice,
  prepareSimulation: (onEvent: (event: MetricEvent) => void) => Promise<Simulation>,
): Promise<SimulationResult> {
  let runningSummary: RunningSummary | null = null
  const simulation = await prepareSimulation((event) => {
    runningSummary?.add(event)
    onEvent?.(event)
  })
  const checkpointing = onSave && !signal?.aborted ? new Checkpointing(simulation, onSave) : null
  const stop = () => void (checkpointing ? checkpointing.saveAndStop() : simulation.stop())
  try {
    const backends = Array.from({ length: config.workers }, () => ({
      ...backendChoice,
      selfTest: simulation.facts.selfTest,
    }))
    runningSummary = new RunningSummary({ run, config, backends, simulated: true })
    onBegin?.(runningSummary)
    signal?.addEventListener('abort', stop)
    if (signal?.aborted) stop()
    const isFinished = await (checkpointing ?? simulation).run()
    const summary = runningSummary.build(isFinished ? 'finished' : 'stopped')
    if (savesEnd && summary.status === 'finished') await onSave?.(simulation.save())
    const simulatedTime = simulation.simulatedTime()
    return { summary: simulatedTime ? { ...summary, simulatedTime } : summary }
  } finally {
    signal?.removeEventListener('abort', stop)
    await simulation.dispose()
  }
}
