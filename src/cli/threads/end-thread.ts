/*
 * Ending a thread from outside aborts the whole process if the thread is inside Dawn, the WebGPU
 * implementation for Node. So a thread that has loaded Dawn is asked to end by itself.
 */

import { once } from 'node:events'
import { parentPort, type Worker } from 'node:worker_threads'
import { closeGpuForGood } from '../../engine/index.ts'

/** Returns the function that ends a thread which has just been started. */
export function prepareToEnd(thread: Worker): () => Promise<unknown> {
  let hasLoadedDawn = false
  thread.once('message', () => {
    hasLoadedDawn = true
  })
  return () => {
    // A thread that has exited has the id -1.
    if (!hasLoadedDawn || thread.threadId < 0) return thread.terminate()
    thread.postMessage('end')
    return once(thread, 'exit')
  }
}

/** A thread calls this before it loads Dawn. */
export function endOnlyOnRequest(): void {
  parentPort?.once('message', () => void closeGpuForGood().then(() => process.exit()))
  parentPort?.postMessage('loading Dawn')
}
