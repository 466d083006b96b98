import { type MessagePort as NodePort, Worker } from 'node:worker_threads'
import type { RunConfig } from '../../engine/index.ts'
import { prepareToEnd } from '../threads/end-thread.ts'

const entryPoint = new URL('../../../scripts/threads/training-thread.mjs', import.meta.url)

/** The data with which a thread starts. */
export interface TrainingThreadData {
  /** The backend for runs that do not name one. */
  backend: RunConfig['backend']
  /** Whether to keep the backend `simd` even in runs that prefer the backend `int16`. */
  keepsSimd?: boolean
  workers: {
    /** The channel to the worker's `HeadlessWorker` in the main thread. */
    port: MessagePort
    /** The folder for the worker's states; null to store none. */
    folder: string | null
    /** Whether the main thread receives the averaged models. */
    sendsModels: boolean
    /** Whether data sets are files on this computer, instead of coming from a lab's server. */
    readsLocalFiles?: boolean
  }[]
}

/** Starts a thread that runs training-thread.ts. */
export function startTrainingThread(
  workerData: TrainingThreadData,
  onError: (error: Error) => void,
): { end(): void; setKeepsProcessAlive(keepsAlive: boolean): void } {
  // Node's MessagePort is the same as the web's, but its type differs. `execArgv` is emptied
  // because flags such as --input-type are only for the program that was started.
  const thread = new Worker(entryPoint, {
    workerData,
    transferList: workerData.workers.map(({ port }) => port as unknown as NodePort),
    execArgv: [],
  })
  const endThread = prepareToEnd(thread)
  thread.on('error', onError)
  const onExit = (code: number) =>
    onError(new Error(`a training thread stopped unexpectedly (exit code ${code})`))
  thread.on('exit', onExit)
  return {
    end() {
      thread.off('exit', onExit)
      void endThread()
    },
    setKeepsProcessAlive: (keepsAlive) => (keepsAlive ? thread.ref() : thread.unref()),
  }
}
