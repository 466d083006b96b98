import { type MessagePort as NodePort, Worker } from 'node:worker_threads'
import type { SimulationThread } from '../../cluster/index.ts'
import { prepareToEnd } from './end-thread.ts'

const entryPoint = new URL('../../../scripts/threads/simulation-thread.mjs', import.meta.url)

/** Starts a thread of Node that runs simulation-thread.ts. */
export function startSimulationThread(onError: (error: Error) => void): SimulationThread {
  const { port1, port2 } = new MessageChannel()
  // Node's MessagePort is the same as the web's, but its type differs.
  const worker = new Worker(entryPoint, {
    workerData: port2,
    transferList: [port2 as unknown as NodePort],
  })
  const endThread = prepareToEnd(worker)
  worker.on('error', onError)
  worker.on('exit', (code) =>
    onError(new Error(`a thread of the simulation ended by itself, with code ${code}`)),
  )
  return {
    port: port1,
    async end() {
      port1.close()
      await endThread()
    },
  }
}
