import type { BackendChoice, RunConfig } from '../../engine/index.ts'
import type { SimulatedWorkerState } from '../simulation/types.ts'

/**
 * A run that somebody controls, wherever its workers are: in the tabs of a room (`RunCoordinator`),
 * or all in this tab (`SimulatedRun` in the dashboard). Each method throws or rejects with
 * RunRefused if that is not possible now.
 *
 *     await run.start(parseRunConfig({ steps: 200, algorithm: { id: 'd-sum' } }))
 *     await run.pause()
 *     await run.save(async (workers) => download(workers))
 */
export interface Run {
  /** With saved workers, the run continues from their states. */
  start(config: RunConfig, saved?: SimulatedWorkerState[]): Promise<void> | void
  /** Pauses all workers at the end of the same round. */
  pause(): Promise<void> | void
  resume(): Promise<void> | void
  /** Trains to the end of the next round and pauses. */
  stepRound(): Promise<void> | void
  stop(): Promise<void> | void
  /**
   * Passes the states of all workers, taken between two rounds, to `write`. Training waits until
   * `write` is done, and then continues if it was not paused before.
   */
  save(write: (workers: SimulatedWorkerState[]) => Promise<void>): Promise<void>
}

/** Returns the states of all workers of a run under way. */
export async function collectStates(run: Pick<Run, 'save'>): Promise<SimulatedWorkerState[]> {
  const states: SimulatedWorkerState[] = []
  await run.save(async (workers) => void states.push(...workers))
  return states
}

/** Everything but the metrics of a run, as an immutable snapshot. */
export interface RunState {
  id: string
  config: RunConfig
  phase: RunPhase
  /** Each worker keeps its index in this list when others leave. */
  workers: WorkerOfRun[]
  /** `shards[worker][class]` is a number of images; null until the workers are ready. */
  shards: number[][] | null
  /** Number of model parameters; null until the workers are ready. */
  parameters: number | null
  /** Tells the user what has happened, in a sentence. May be empty. */
  message: string
  /** Set if all workers are simulated in this tab. */
  simulation: SimulationState | null
}

export type RunPhase = 'preparing' | 'running' | 'paused' | 'finished' | 'stopped' | 'failed'

/** A worker has a number and a shard. Over time, different tabs may train it. */
export interface WorkerOfRun {
  /** The tab that trains for this worker, or the last one that did. */
  id: string
  name: string
  /** True if no tab trains for this worker. */
  lost: boolean
  /** True if a tab is preparing to join the run as this worker. */
  coming?: boolean
}

/** What simulated workers have in common. */
export interface SimulationState {
  /** Null until they are ready. */
  backend: BackendChoice | null
  /** Progress of all workers together before training starts. */
  preparing: { stage: string; fraction: number } | null
  /** The last step after which the browser has stored the run, so that it survives a reload. */
  storedStep?: number
}

/** Thrown for a request that cannot be carried out. The message tells the user why. */
export class RunRefused extends Error {
  readonly kind = 'run-refused'
}
