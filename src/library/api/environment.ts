import type { ChargeStore, RunSummary, WorkerCommand, WorkerEvent } from '../../cluster/index.ts'
import type { Provenance } from '../../engine/index.ts'
import type { FolderRecorder } from '../folder-recorder.ts'

/** The handle of a thread that does the training. */
export interface StartedWorker {
  post(command: WorkerCommand, transfer?: Transferable[]): void
  /** @param isIdle its run has finished, so the environment may give the thread to the next one */
  close(isIdle?: boolean): void
}

/** What the library needs from its platform: Node, the lab's own pages, or another site's page. */
export interface Environment {
  /**
   * Starts a training thread.
   * @param onError gets a message if the thread fails
   * @param datasetsUrl where to fetch data sets; empty for those stored on this computer
   */
  startWorker(
    onEvent: (event: WorkerEvent) => void,
    onError: (message: string) => void,
    datasetsUrl: string,
  ): StartedWorker
  cores: number
  /** Writes a run into a new folder in `root`, and resolves with its path. Absent in a page. */
  recordInFolder?(
    options: { root: string; notes: string[]; provenance?: Provenance; signal: AbortSignal },
    train: (recorder: FolderRecorder) => Promise<{ summary: RunSummary }>,
  ): Promise<string>
  /** Has the privacy budgets that this device has spent. */
  chargeStore: ChargeStore
  /** The URL of the lab's server, which serves data sets and resolves room codes; null in Node. */
  lab: URL | null
  /** Returns the file of the pretrained backbone (DINOv2). */
  loadBackbone(): Promise<Uint8Array>
  /**
   * Makes WebRTC available. Returns those of the ICE servers that it supports, and a function that
   * releases it.
   */
  openWebRtc?(iceServers: RTCIceServer[]): Promise<{ iceServers: RTCIceServer[]; close(): void }>
}
