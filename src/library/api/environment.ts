import type { WorkerCommand, WorkerEvent } from '../../cluster/index.ts'

/** A training worker in a thread of its own. */
export interface StartedWorker {
  post(command: WorkerCommand, transfer?: Transferable[]): void
  close(): void
}

/** What differs between Node, the lab's own pages and those of others. */
export interface Environment {
  /** @param datasetsUrl empty for the data sets of this computer */
  startWorker(
    onEvent: (event: WorkerEvent) => void,
    onBroken: (message: string) => void,
    datasetsUrl: string,
  ): StartedWorker
  cores: number
  /** the lab that has the data sets, and in which codes of rooms are looked up; null in Node */
  lab: URL | null
  loadBackbone(): Promise<Uint8Array>
  /**
   * Makes WebRTC usable, and returns those of the servers that it can use, and a function for when
   * it is no longer needed.
   */
  openWebRtc?(iceServers: RTCIceServer[]): Promise<{ iceServers: RTCIceServer[]; close(): void }>
}
