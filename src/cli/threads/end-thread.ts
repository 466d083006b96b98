/*
 * Ending a thread from outside aborts the whole process if the thread is inside Dawn, the WebGPU
 * implementation for Node. So a thread that has loaded Dawn is asked to end by itself.
 */

import { once } from 'node:events'
import { parentPort, type Worker } from 'node:worker_threads'
import { closeGpuForGood } from '../../engine/index.ts'

const dawnThreads = new Set<Worker>()

/** Returns the function that ends a thread which has just been started. */
export function prepareToEnd(thread: Worker): () => Promise<unknown> {
  thread.once('message', () => dawnThreads.add(thread))
  thread.once('exit', () => dawnThreads.delete(thread))
  return () => (dawnThreads.has(thread) ? askToEnd(thread) : thread.terminate())
}

/** `process.exit` ends all threads from outside, so this must come first. */
export const endDawnThreads = (): Promise<unknown> =>
  Promise.allSettled([...dawnThreads].map(askToEnd))

async function askToEnd(thread: Worker): Promise<void> {
  // A thread that has exited has the id -1.
  if (thread.threadId < 0) return
  thread.postMessage('end')
  await once(thread, 'exit')
}

/** A thread calls this before it loads Dawn. */
export function endOnlyOnRequest(): void {
  parentPort?.once('message', () => void closeGpuForGood().then(() => process.exit()))
  parentPort?.postMessage('loading Dawn')
}
