/*
 * The one rule by which workers get the GPU or the CPU. The first screen's estimate, tabs and
 * simulations all ask here, so that a run takes what was announced.
 */

import {
  type Backend,
  type BackendName,
  type BackendSelector,
  buildBaseModel,
  LARGE_MODEL_SIZE,
  meanOf,
  modalityOf,
  type RunConfig,
  workloadOf,
} from '../../engine/index.ts'
import type { SimulationOptions } from '../simulation/types.ts'
import { ThreadLink } from './thread-link.ts'
import type { StartThread } from './types.ts'

/** A batch has few parts, so one worker gains little from more threads than these. */
const THREADS_PER_WORKER = 2
/** Each has a model of its own in memory. */
const MAX_MEASURING_THREADS = 16

/** The workers that share this computer's GPU and cores. */
export type LocalWorkers =
  | { kind: 'tabs'; count: number }
  /** Without simulated links, a GPU computes the gradients of all workers at once. */
  | { kind: 'simulated'; hasLinks?: boolean }

export interface Computer {
  backends: BackendSelector
  /** the number of cores that all its workers may use together */
  cores: number
  startThread: StartThread
}

/** The number of threads on which these workers would train on a CPU. */
export function countCpuThreads(config: RunConfig, workers: LocalWorkers, cores: number): number {
  if (workers.kind === 'tabs') return Math.min(cores, THREADS_PER_WORKER * workers.count)
  // Behind the backbone there is little to train, and each thread would embed all test images.
  if (modalityOf(config).needsBackbone) return 1
  return Math.min(cores, Math.max(THREADS_PER_WORKER, config.workers))
}

/** @throws LabError `backend` if a backend that was asked for by name does not work */
export function openBackendFor(
  config: RunConfig,
  workers: LocalWorkers,
  { backends, cores, startThread }: Computer,
  { signal, onProgress }: Pick<SimulationOptions, 'signal' | 'onProgress'> = {},
): Promise<Backend> {
  const threads = countCpuThreads(config, workers, cores)
  const sharesSteps = workers.kind === 'simulated' && !workers.hasLinks
  return backends.open(config.backend, workloadOf(config, sharesSteps ? config.workers : 1), {
    cores: threads,
    sharers: workers.kind === 'tabs' ? workers.count : 1,
    measureContendedMs: ({ name }) => measureContendedStepMs(config, name, threads, startThread),
    signal,
    onProgress,
  })
}

/**
 * The mean time of one worker's step while so many threads compute. Null if they cannot be started,
 * or would need too much memory.
 */
export async function measureContendedStepMs(
  config: RunConfig,
  cpu: BackendName,
  threadCount: number,
  startThread: StartThread,
): Promise<number | null> {
  if (buildBaseModel(config).size > LARGE_MODEL_SIZE) return null
  const threads: ThreadLink[] = []
  try {
    while (threads.length < Math.min(threadCount, MAX_MEASURING_THREADS))
      threads.push(new ThreadLink(startThread))
    const times = await Promise.all(
      threads.map((thread) => thread.call((remote) => remote.timeStep(config, cpu))),
    )
    // Fast and slow cores add up their steps per second, not their times.
    return 1 / meanOf(times.map((stepMs) => 1 / stepMs))
  } catch {
    return null
  } finally {
    for (const thread of threads) void thread.end()
  }
}
