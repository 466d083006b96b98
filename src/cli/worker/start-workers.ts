/* Starts workers without a browser in this process. */

import { createHash } from 'node:crypto'
import { hostname } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RoomExtra, WorkerEvent } from '../../cluster/index.ts'
import { HeadlessWorker, type RoomAddress } from '../../library/index.ts'
import { hasGpu } from './gpu.ts'
import { folderStorage } from './kept.ts'
import { providePageGlobals } from './page-globals.ts'
import { startTrainingThread, type TrainingThreadStart } from './start-training-thread.ts'

/**
 * If a process has more workers than this, each connects to one partner at a time, because too many
 * connections at once would time out.
 */
const MANY = 16
/** Time for the last messages to be sent. */
const GOODBYE_MS = 300

export interface WorkersOptions {
  invitation: RoomAddress
  count: number
  /** The name of each worker. If it is empty, the room chooses one. */
  nameOf(worker: number): string
  /** CPU cores for all of them together */
  cores: number
  backend: TrainingThreadStart['backend']
  /** folder for the workers' states, from which they continue after a crash */
  state?: string
  extras: readonly RoomExtra[]
  /** The first worker keeps the averaged model of the last evaluation. */
  keepsModel?: boolean
  /** Called if a thread stops unexpectedly, and its workers with it. */
  onBroken(error: Error): void
}

/** Lets `count` workers join a room, and spreads their training over threads. */
export function startWorkers({
  invitation,
  count,
  nameOf,
  cores,
  backend,
  state,
  extras,
  keepsModel = false,
  onBroken,
}: WorkersOptions): HeadlessWorker[] {
  providePageGlobals()
  // WebGPU works only in one thread of a process, which is enough to keep the GPU busy.
  const onGpu = backend === 'wgsl' || (backend === 'auto' && hasGpu)
  const threads: TrainingThreadStart['workers'][] = Array.from(
    { length: onGpu ? 1 : Math.min(count, cores) },
    () => [],
  )
  const workers = Array.from({ length: count }, (_, i) => {
    const { port1, port2 } = new MessageChannel()
    const folder = state === undefined ? null : path.join(state, String(i + 1))
    threads[i % threads.length].push({ port: port2, folder, keepsModel: keepsModel && i === 0 })
    const worker = new HeadlessWorker({
      invitation,
      name: nameOf(i),
      storage: folder === null ? undefined : folderStorage(folder),
      maxDialing: count > MANY ? 1 : undefined,
      extras,
      post: (command, transfer = []) => port1.postMessage(command, transfer),
    })
    worker.tab.coordinator.updateAbout({ computer: identifyComputer(invitation.room) })
    port1.onmessage = ({ data }: MessageEvent<WorkerEvent>) => worker.handleWorkerEvent(data)
    port1.postMessage({ type: 'cores', most: Math.max(1, Math.floor(cores / count)) })
    return worker
  })
  for (const workers of threads)
    startTrainingThread({ backend, keepsSimd: backend === 'simd', workers }, onBroken)
  return workers
}

/** Tells the room that these workers leave, so that nobody waits for them. */
export async function leave(workers: readonly HeadlessWorker[]): Promise<void> {
  for (const { tab } of workers) tab.room.leave()
  await sleep(GOODBYE_MS)
}

/** A hash, so that the room is not told this computer's name. */
function identifyComputer(room: string): string {
  return createHash('sha256').update(`${room} ${hostname()}`).digest('hex').slice(0, 8)
}
