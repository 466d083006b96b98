/*
 * `window.lab`, through which scripts control a page of the lab (docs/guides/playwright.md). The
 * command `lab run` uses it to train in browsers that it starts itself. All names here are public.
 */

import type {
  BackendChoice,
  ClientProgress,
  MetricEvent,
  RunConfig,
  RunConfigInput,
} from '../../engine/index.ts'
import type { ByteCount, ChannelMeasurement, LinkCounts, PayloadByKind } from '../../p2p/index.ts'
import type { RunSummary } from '../results/summary.ts'
import type { Faults } from './fault-injection.ts'

/** What the page knows, as plain JSON. */
export interface AutomationState {
  room: {
    phase: string
    message: string
    members: {
      id: string
      name: string
      rank: number
      /** Whether this member is this tab. */
      self: boolean
      /** Whether this member coordinates the room. */
      host: boolean
      link: 'connecting' | 'open'
      backend: BackendChoice | null
    }[]
  }
  run: {
    id: string
    simulated: boolean
    /** `replay` means that the page shows a recording. */
    phase: 'preparing' | 'running' | 'paused' | 'finished' | 'stopped' | 'failed' | 'replay'
    message: string
    /** Backend of each worker, by rank; null where it is unknown. */
    backends: (BackendChoice | null)[]
    /** Number of workers that are training now. */
    workers: number
    /** Gradient steps that the slowest of these workers has done. */
    step: number
    /**
     * In cross-device federated learning: how many of its simulated clients each worker has trained
     * in a long round.
     */
    clients: ClientProgress[]
  } | null
}

/**
 * Bytes sent over the channel between this tab and another one since it opened, for all runs
 * together.
 */
export interface AutomationLink {
  /** Id of the other tab, as in `state().room.members` */
  peer: string
  sent: ByteCount
  received: ByteCount
  /** The bytes of the vectors that training sends, split by what the vectors hold. */
  sentByKind: PayloadByKind
  receivedByKind: PayloadByKind
  /**
   * All bytes according to the browser's own statistics (RTCPeerConnection.getStats), to check the
   * counts above, and the route that they take. Null if the browser has none.
   */
  measured: ChannelMeasurement | null
  /**
   * Bytes that the two workers have exchanged within this browser, without the WebRTC channel. Null
   * if they never had such a link.
   */
  direct: LinkCounts | null
}

/** The object `window.lab`. All answers are plain JSON. */
export interface LabAutomation {
  state(): AutomationState
  /**
   * Asks the room's host to start a run. With `simulated`, starts `config.workers` simulated
   * workers in this tab instead.
   *
   * Without `config`, the run has the settings of the page's form. With it, the form is ignored,
   * and missing fields get the defaults that flags get. A stored config, which has a `version`, is
   * migrated. Rejects with a message when the config is wrong or the run is refused.
   */
  start(config?: RunConfigInput, options?: { simulated?: boolean }): Promise<void>
  /**
   * For `lab run`: gives this tab its shard of user data, each array in pieces of base64. Resolves
   * when all tabs of the room have theirs.
   */
  takeShard(shard: Record<string, string[]>): Promise<void>
  /** Saves and restores workers for the checkpoints of `lab run`. "Own" means this tab's worker. */
  checkpoints: {
    /**
     * On the host: starts a run whose workers each wait for `restoreOwn` in their tab.
     * @param workerCount more than `config.workers` if workers have joined the run
     */
    restore(config: RunConfig, workerCount?: number): void
    /**
     * On the host: continues an interrupted run from the checkpoint that its tabs have stored.
     * Resolves with its step, or with null if this browser has none with all initial workers.
     */
    continueRun(runId: string): Promise<number | null>
    /** Trains on, and pauses before this step. Allowed while the run is prepared. */
    runUntil(step: number): Promise<void>
    /** Whether this tab trains the worker with this number. */
    hasWorker(worker: number): boolean
    /** Returns one part of the worker's state, serialized. */
    saveOwn(part: number): Promise<Uint8Array<ArrayBuffer>[]>
    /** On the host: collects the states of all workers through the room, each serialized. */
    saveAll(): Promise<Uint8Array<ArrayBuffer>[][]>
    /**
     * Reads the worker's serialized state from this address (cli/tabs/worker-state-transfer.ts).
     */
    restoreOwn(url: string, size: number): Promise<void>
  }
  /**
   * Adds results of GPU autotuning, and resolves with all results that the page has. `lab run`
   * needs this, because its browser keeps nothing between runs.
   */
  tunings(known?: Record<string, unknown>): Promise<Record<string, unknown>>
  pause(): void
  resume(): void
  stepRound(): void
  /** Stops at the end of the round, for which it waits up to 10 seconds. */
  stop(): Promise<void>
  /** Slows this tab's worker down, or loses its messages. */
  misbehave(faults: Faults): void
  /**
   * Metric events of all workers in the order in which they arrived, without the first `from`. In a
   * long run, old steps are thinned out.
   */
  metrics(from?: number): MetricEvent[]
  /** Summary so far of the run on screen; null if there is none. */
  summary(): RunSummary | null
  /**
   * The averaged model of the last evaluation that this tab took part in, as a safetensors file in
   * base64; null before the first evaluation. With `'own'`, this tab's local model.
   */
  model(which?: 'own'): string | null
  /** The open links of this tab. */
  links(): Promise<AutomationLink[]>
}

declare global {
  interface Window {
    /** absent while the page loads */
    lab: LabAutomation
  }
}
