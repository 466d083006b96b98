/*
 * The actions that components and extras (optional features) can ask of this tab. actions.ts
 * implements them. A run trains either in the tabs of a room, coordinated by its host tab, or with
 * simulated workers in this tab.
 */

import type { Faults, Run, RunState, SimulatedWorkerState, Tab } from '../../cluster/index.ts'
import type {
  Examples,
  Insight,
  MetricEvent,
  RunConfig,
  RunConfigInput,
  SettingValues,
} from '../../engine/index.ts'
import type { PeerId } from '../../p2p/index.ts'
import type { ArchivedRun } from '../record/past-runs/archive.ts'

/**
 * The error of a refused action appears in the page's log. Actions that return a promise also
 * reject with it.
 */
export interface LabActions extends RunActions, RoomActions {
  readonly tab: Tab
  /**
   * Resolves with whether anybody is in a room, or with null if that cannot be found out. An empty
   * `secret` means a room on the server that serves this page.
   */
  isRoomOccupied(room: string, secret: string): Promise<boolean | null>
  /** Prepares the official files of a data set in this browser. */
  prepareDatasetFiles(files: readonly File[]): Promise<void>
  /** Makes this tab's worker train slowly or lose messages on purpose, until the next call. */
  injectFaults(faults: Faults): void
}

export interface RunActions {
  /**
   * Asks the host to start a run in the tabs of the room, or starts simulated workers in this tab.
   */
  start(config: RunConfigInput, simulated?: boolean, choices?: SettingValues): Promise<void>
  /**
   * Starts a new or continued run, after the extras have added what it needs. Unlike the other
   * actions, it does not log its errors.
   */
  launch(request: LaunchRequest): Promise<void>
  /** Stops the simulations in this browser's tabs, and starts the run that the form describes. */
  trainTogether(simulated?: boolean): Promise<void>
  pause(): void
  resume(): void
  /** Trains to the end of the next round, and pauses. */
  stepRound(): void
  /** Stops at the end of the round, which is stored. A second call stops at once. */
  stop(): void
  /** Downloads a checkpoint of the run under way. */
  saveRun(): Promise<void>
  /** Continues a run from a checkpoint file. */
  openRun(file: File): Promise<void>
  /** Continues a stored run, by default where it has trained: in the room's tabs, or simulated. */
  continueRun(interrupted: InterruptedRun, simulated?: boolean): Promise<void>
  /** Clears this tab's charts and resets the form. It stops no run, and can be undone. */
  reset(): void
}

export interface RoomActions {
  /**
   * Renames this tab. If another tab has that name, a number is appended, so that nobody can
   * impersonate somebody else.
   */
  rename(name: string): void
  /** For the host. In a locked room, only the host controls runs. */
  setLocked(locked: boolean): void
  /**
   * For the host: changes the room's plan, which says who trains in the next run and which lesson
   * all tabs show. Showing a lesson also locks the room.
   */
  changePlan(changes: Parameters<Tab['coordinator']['changePlan']>[0]): void
  /** For the host: removes a tab from the room for good. */
  removeTab(id: PeerId): void
  /** For the host: makes another tab the host. Only that tab can give the role back. */
  makeHost(id: PeerId): void
  /** For a removed tab: reloads the page, so that it enters as a new visitor. */
  reenterRoom(): void
}

/** A run that is about to begin. */
export interface LaunchRequest {
  config: RunConfigInput & Pick<RunConfig, 'earlierTrainer'>
  /** What the user has chosen of a complete `config`. The rest may still be adapted to the room. */
  choices?: SettingValues
  simulated: boolean
  /**
   * `new`: an ordinary start. `agreed`: the tabs have already agreed on which user data to train
   * on. `continued`: the run resumes from the checkpoint in `savedWorkers`.
   */
  kind: 'new' | 'agreed' | 'continued'
  savedWorkers?: SimulatedWorkerState[]
  /** the metrics from before a checkpoint file, to be sent to all tabs of the room */
  earlierEvents?: MetricEvent[]
  /** the user data of each simulated worker */
  userExamples?: Examples[]
  /** the examples per worker and class with which a continued run was trained, if they are known */
  earlierShards?: number[][] | null
  /** Starts the run in the room, in place of the usual request to the host. */
  startInRoom?(): Promise<void>
}

/** A run that has not finished, and that can go on from its checkpoint at `step`. */
export interface InterruptedRun {
  run: ArchivedRun
  step: number
  wasInTabs: boolean
  /** the numbers of the workers that trained at that step */
  members: number[]
  /** those of them whose states this browser has */
  stored: number[]
  /** It has the whole states of all the run's workers, as a checkpoint file needs them. */
  isWhole: boolean
}

/** A run of simulated workers in this tab, as extras see it. run/simulated-run.ts implements it. */
export interface SimulationControls extends Run {
  readonly active: boolean
  start(
    config: RunConfig,
    savedWorkers?: SimulatedWorkerState[],
    examplesByWorker?: Examples[],
  ): void
  getState(): RunState | null
  listen(listener: SimulationListener): void
  /** Discards the run. */
  forget(): void
}

export interface SimulationListener {
  onState(state: RunState | null): void
  onMetrics(events: MetricEvent[]): void
  /** Receives an *insight*: a diagnostic of a worker that the dashboard visualizes. */
  onInsight(runId: string, insight: Insight): void
}
