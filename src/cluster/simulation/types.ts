/*
 * The interface of a simulation: all workers of a run in one process, in one thread or in several.
 */

import type { Backend, Insight, MetricEvent, RunConfig, WorkerState } from '../../engine/index.ts'
import type { ClockState, LinkModel } from '../../p2p/index.ts'
import type { DataAccess, DataRun } from '../worker/data-loader.ts'
import type { Training } from '../worker/types.ts'

/** How long the run would take on the simulated network, measured by its slowest worker. */
export interface SimulatedTime {
  totalSeconds: number
  /** Time for gradients, as measured on this computer. */
  computingSeconds: number
  /** Time spent waiting for messages from others. */
  communicatingSeconds: number
}

/** State of a simulated worker between two rounds, as plain data. */
export interface SimulatedWorkerState extends WorkerState {
  /** Set if time is simulated. */
  clock?: ClockState
}

/**
 * The states of a checkpoint's workers, by rank. They may be given as a function, which is called
 * for one worker after the other, because all states together may be too large for the memory.
 * Its `workerCount` is more than `config.workers` if workers have joined the run.
 */
export type SavedWorkers =
  | readonly SimulatedWorkerState[]
  | { (rank: number): Promise<SimulatedWorkerState>; workerCount?: number }

export interface SimulationOptions extends Pick<DataRun, 'userExamples'> {
  /** The run's id. */
  run: string
  config: RunConfig
  /** By default, there is only the built-in data set. */
  dataAccess?: DataAccess
  backend: Backend
  onEvent?(event: MetricEvent): void
  /** Receives data that only the UI needs, such as the workers' models. */
  onInsight?(insight: Insight): void
  /** Called when all workers wait before this step (counted from 0) because of `runUntil`. */
  onPaused?(step: number): void
  onProgress?(stage: string, fraction: number): void
  /** Properties of the simulated links between the workers. By default no time is simulated. */
  links?: LinkModel
  /** The states from which the workers continue. */
  saved?: SavedWorkers
  /** Also evaluate the untrained model, which changes nothing that is trained. */
  evaluatesAtStart?: boolean
  /**
   * The port to the thread that has the worker, by rank; null for workers in this thread. By
   * default all are in this thread.
   */
  ports?: readonly (MessagePort | null)[]
  /** In a simulation with several threads: makes all of them call `renewRoster`. */
  askForRoster?(message: string): void
  signal?: AbortSignal
}

/** All workers of a run, ready to train, in this thread or in several. */
export interface Simulation extends Training {
  /**
   * Pauses all workers before the same step: this one or, if a worker is beyond it already, the end
   * of the next round.
   */
  runUntil(step: number | null): void
  /**
   * Yields the states of the workers by rank, which another simulation can continue as `saved`.
   * Allowed before and after the run, and during a pause, for which it waits. Each worker is copied
   * when it is asked for, so the run must not continue before the last one. Throws if the run ends
   * while it waits.
   */
  save(): AsyncGenerator<SimulatedWorkerState, void>
  /** Undefined without `links`. */
  simulatedTime(): SimulatedTime | undefined
  dispose(): void | Promise<void>
}

/** A simulation with workers in this thread. The others, if there are any, are in other threads. */
export interface LocalSimulation extends Simulation {
  /** Also returns the step before which the workers will wait; Infinity for null. */
  runUntil(step: number | null): number
  /**
   * Gives all workers a new *roster* (list of workers) with the same members, which makes them
   * repair their common state. `message` says why.
   */
  renewRoster(message: string): void
}
