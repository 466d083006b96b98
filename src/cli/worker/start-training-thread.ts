import { type MessagePort as NodePort, Worker } from 'node:worker_threads'
import type { RunConfig } from '../../engine/index.ts'

const entry = new URL('../../../scripts/threads/training-thread.mjs', import.meta.url)

/** The data with which a thread starts. */
export interface TrainingThreadStart {
  /** the backend for runs that do not name one */
  backend: RunConfig['backend']
  /** whether `simd` holds even in runs that prefer int16 */
  keepsSimd?: boolean
  workers: {
    /** leads to the worker's tab */
    port: MessagePort
    /** stores its states, unless it is null */
    folder: string | null
    /** whether the tab receives averaged models */
    keepsModel: boolean
    /** whether data sets are files of this computer, and not those of a lab's server */
    hasOwnFiles?: boolean
  }[]
}

/** Starts a thread that runs training-thread.ts. */
export function startTrainingThread(
  workerData: TrainingThreadStart,
  onBroken: (error: Error) => void,
): { end(): void } {
  // Node's MessagePort is the same as the web's, but its type differs. Flags such as --input-type
  // are for the program that was started.
  const thread = new Worker(entry, {
    workerData,
    transferList: workerData.workers.map(({ port }) => port as unknown as NodePort),
    execArgv: [],
  })
  thread.on('error', onBroken)
  thread.on('exit', (code) =>
    onBroken(new Error(`a training thread stopped unexpectedly (exit code ${code})`)),
  )
  return { end: () => void thread.removeAllListeners('exit').terminate() }
}
