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
      self: boolean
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
    /** How far the clients that this tab simulates have come in a round that takes long. */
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
  /** The payload, split by what the vectors hold. */
  sentByKind: PayloadByKind
  receivedByKind: PayloadByKind
  /**
   * All bytes according to the browser's own statistics (RTCPeerConnection.getStats), to check the
   * counts above, and the route that they take. Null if the browser has none.
   */
  measured: ChannelMeasurement | null
  /**
   * Bytes sent directly between the two workers within this browser, past the channel. Null if they
   * never had such a link.
   */
  direct: LinkCounts | null
}

/**
 * `window.lab`: the page for scripts, described in docs/guides/playwright.md. All answers are plain
 * JSON.
 */
export interface LabAutomation {
  state(): AutomationState
  /**
   * Asks the host to start a run, or starts `config.workers` simulated workers in this tab. Without
   * `config`, the run has the settings of the page's form. With it, the form is ignored, and fields
   * that are left out have the defaults of `config.version` (engine/settings/versions/versions.ts).
   * Without a version, it also gets its model's recipe. Rejects with a message when the
   * configuration is wrong or the run is refused.
   */
  start(config?: RunConfigInput, options?: { simulated?: boolean }): Promise<void>
  /**
   * For `lab run`: gives this tab its shard of user data, each array in pieces of base64. Resolves
   * when all tabs of the room have theirs.
   */
  takeShard(shard: Record<string, string[]>): Promise<void>
  /**
   * For the checkpoints of `lab run`, as in RunCoordinator. A worker is packed; `restoreOwn` reads
   * it from an address (cli/tabs/worker-state-transfer.ts).
   */
  checkpoints: {
    restore(config: RunConfig): void
    /**
     * On the host: continues an interrupted run from its common checkpoint, under a new id. Null if
     * this browser has none. Labs up to release 0.3.0 lack this function.
     */
    continueRun?(runId: string): Promise<{ runId: string; step: number } | null>
    hasWorker(worker: number): boolean
    saveOwn(part: number): Promise<Uint8Array<ArrayBuffer>[]>
    restoreOwn(url: string, size: number): Promise<void>
  }
  /**
   * For `lab run`, whose browser keeps nothing: adds results of autotuning by their keys, and
   * resolves with all that are known.
   */
  tunings(known?: Record<string, unknown>): Promise<Record<string, unknown>>
  pause(): void
  resume(): void
  stepRound(): void
  stop(): void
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
