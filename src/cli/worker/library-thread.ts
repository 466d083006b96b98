/*
 * The training threads of the library in Node. A thread whose run has finished waits a moment for
 * the next one, which then finds its code compiled and its images rendered.
 */

import type { MessagePort as NodePort } from 'node:worker_threads'
import type { WorkerCommand, WorkerEvent } from '../../cluster/index.ts'
import { startTrainingThread } from './start-training-thread.ts'

/** After this time, a waiting thread ends, and frees the memory of its last run. */
const IDLE_TIMEOUT_MS = 5_000

class LibraryThread {
  readonly port: MessagePort
  private readonly thread: ReturnType<typeof startTrainingThread>
  private idleTimer: NodeJS.Timeout | undefined
  onError: (message: string) => void = () => this.end()

  constructor(readonly readsLocalFiles: boolean) {
    const { port1, port2 } = new MessageChannel()
    this.port = port1
    const workers = [{ port: port2, folder: null, sendsModels: true, readsLocalFiles }]
    this.thread = startTrainingThread({ backend: 'auto', workers }, ({ message }) =>
      this.onError(message),
    )
  }

  /** A waiting thread does not keep the program from ending. */
  wait(): void {
    idleThreads.add(this)
    this.port.onmessage = null
    this.onError = () => this.end()
    this.setKeepsProcessAlive(false)
    this.idleTimer = setTimeout(() => this.end(), IDLE_TIMEOUT_MS).unref()
  }

  wake(): void {
    idleThreads.delete(this)
    clearTimeout(this.idleTimer)
    this.setKeepsProcessAlive(true)
  }

  end(): void {
    idleThreads.delete(this)
    this.port.close()
    this.thread.end()
  }

  private setKeepsProcessAlive(keepsAlive: boolean): void {
    // Node's MessagePort is the same as the web's, but its type differs.
    const port = this.port as unknown as NodePort
    if (keepsAlive) port.ref()
    else port.unref()
    this.thread.setKeepsProcessAlive(keepsAlive)
  }
}

const idleThreads = new Set<LibraryThread>()

/** The library's `startWorker` in Node. */
export function takeLibraryThread(
  onEvent: (event: WorkerEvent) => void,
  onError: (message: string) => void,
  datasetsUrl: string,
) {
  const readsLocalFiles = datasetsUrl === ''
  const thread =
    [...idleThreads].find((idleThread) => idleThread.readsLocalFiles === readsLocalFiles) ??
    new LibraryThread(readsLocalFiles)
  thread.wake()
  thread.onError = onError
  thread.port.onmessage = ({ data }) => onEvent(data)
  return {
    post: (command: WorkerCommand, transfer: Transferable[] = []) =>
      thread.port.postMessage(command, transfer),
    close: (isIdle?: boolean) => (isIdle ? thread.wait() : thread.end()),
  }
}
