/*
 * Starts workers without a browser in this process. They join a room, which is a group of tabs that
 * train together.
 */

import { createHash } from 'node:crypto'
import { hostname } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { mayHaveGpu } from '../../../setup/chromium.mjs'
import type { RoomExtra, WorkerEvent } from '../../cluster/index.ts'
import { HeadlessWorker, type RoomAddress } from '../../library/index.ts'
import { openChargeFile } from './charge-file.ts'
import { openFolderTabStorage } from './folder-storage.ts'
import { providePageGlobals } from './page-globals.ts'
import { startTrainingThread, type TrainingThreadData } from './start-training-thread.ts'

/**
 * If a process has more workers than this, each connects to one partner at a time, because too many
 * connections at once would time out.
 */
const MAX_WORKERS_CONNECTING_IN_PARALLEL = 16
/** After leaving, the process waits this long, so that the last messages are sent. */
const LEAVE_DELAY_MS = 300

export interface WorkersOptions {
  invitation: RoomAddress
  count: number
  /** Returns the name of a worker. If it is empty, the room chooses one. */
  getWorkerName(worker: number): string
  /** The number of CPU cores for all workers together. */
  cores: number
  backend: TrainingThreadData['backend']
  /** The folder for the workers' states, from which they continue after a crash. */
  stateFolder?: string
  extras: readonly RoomExtra[]
  /** Whether the first worker keeps the averaged model of the last evaluation. */
  keepsModel?: boolean
  /** Called if a thread stops unexpectedly, and its workers with it. */
  onThreadError(error: Error): void
}

/** Lets `count` workers join a room, and spreads their training over threads. */
export function startHeadlessWorkers({
  invitation,
  count: workerCount,
  getWorkerName,
  cores,
  backend,
  stateFolder,
  extras,
  keepsModel = false,
  onThreadError,
}: WorkersOptions): HeadlessWorker[] {
  providePageGlobals()
  // WebGPU works only in one thread of a process, which is enough to keep the GPU busy.
  const usesGpu = backend === 'wgsl' || (backend === 'auto' && mayHaveGpu())
  const workersByThread: TrainingThreadData['workers'][] = Array.from(
    { length: usesGpu ? 1 : Math.min(workerCount, cores) },
    () => [],
  )
  const workers = Array.from({ length: workerCount }, (_, i) => {
    const { port1: mainPort, port2: threadPort } = new MessageChannel()
    const folder = stateFolder === undefined ? null : path.join(stateFolder, String(i + 1))
    workersByThread[i % workersByThread.length].push({
      port: threadPort,
      folder,
      sendsModels: keepsModel && i === 0,
    })
    const worker = new HeadlessWorker({
      invitation,
      name: getWorkerName(i),
      storage: folder === null ? undefined : openFolderTabStorage(folder),
      chargeStore: openChargeFile(),
      maxDialing: workerCount > MAX_WORKERS_CONNECTING_IN_PARALLEL ? 1 : undefined,
      extras,
      post: (command, transfer = []) => mainPort.postMessage(command, transfer),
    })
    worker.tab.coordinator.updateAbout({ computer: identifyComputer(invitation.room) })
    mainPort.onmessage = ({ data }: MessageEvent<WorkerEvent>) => worker.handleWorkerEvent(data)
    mainPort.postMessage({ type: 'cores', maxCount: Math.max(1, Math.floor(cores / workerCount)) })
    return worker
  })
  for (const workers of workersByThread)
    startTrainingThread({ backend, keepsSimd: backend === 'simd', workers }, onThreadError)
  return workers
}

/** Tells the room that these workers leave, so that nobody waits for them. */
export async function leaveRoom(workers: readonly HeadlessWorker[]): Promise<void> {
  for (const { tab } of workers) tab.room.leave()
  await sleep(LEAVE_DELAY_MS)
}

/**
 * Returns an id of this computer. It is a hash, so that the room does not learn the computer's
 * name.
 */
function identifyComputer(room: string): string {
  return createHash('sha256').update(`${room} ${hostname()}`).digest('hex').slice(0, 8)
}
