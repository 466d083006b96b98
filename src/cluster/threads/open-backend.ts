/*
 * Decides whether workers get the GPU or the CPU. The start page's estimate, tabs and simulations
 * all use this one rule, so that a run takes the backend that was announced.
 */

import {
  type Backend,
  type BackendName,
  type BackendSelector,
  buildBaseModel,
  computeMean,
  getModality,
  getWorkload,
  LARGE_MODEL_SIZE,
  type RunConfig,
} from '../../engine/index.ts'
import type { SimulationOptions } from '../simulation/types.ts'
import { ThreadLink } from './thread-link.ts'
import type { StartThread } from './types.ts'

/** A batch is split into only a few parts, so one worker gains little from more threads. */
const THREADS_PER_WORKER = 2
/** The threads of a measurement are limited, because each has a model of its own in memory. */
const MAX_MEASURING_THREADS = 16

/** The workers that share this computer's GPU and cores. */
export type LocalWorkers =
  | { kind: 'tabs'; count: number }
  /**
   * `hasLinks` says whether the network between the workers is simulated. If it is not, a GPU
   * computes the gradients of all workers at once.
   */
  | { kind: 'simulated'; hasLinks?: boolean }

export interface Computer {
  backends: BackendSelector
  /** The number of cores that all its workers may use together. */
  cores: number
  startThread: StartThread
}

/** Returns the number of threads on which these workers would train on a CPU. */
export function countCpuThreads(config: RunConfig, workers: LocalWorkers, cores: number): number {
  if (workers.kind === 'tabs') return Math.min(cores, THREADS_PER_WORKER * workers.count)
  // Training a classifier head on the frozen pretrained backbone is little work, and each thread
  // would have to embed all test images.
  if (getModality(config).needsBackbone) return 1
  return Math.min(cores, Math.max(THREADS_PER_WORKER, config.workers))
}

/** @throws LabError `backend` if a backend that was asked for by name does not work */
export function openBackendFor(
  config: RunConfig,
  workers: LocalWorkers,
  { backends, cores, startThread }: Computer,
  { signal, onProgress }: Pick<SimulationOptions, 'signal' | 'onProgress'> = {},
): Promise<Backend> {
  const threadCount = countCpuThreads(config, workers, cores)
  const batchesWorkers = workers.kind === 'simulated' && !workers.hasLinks
  return backends.open(config.backend, getWorkload(config, batchesWorkers ? config.workers : 1), {
    cores: threadCount,
    workloadCount: workers.kind === 'tabs' ? workers.count : 1,
    measureContendedMs: ({ name }) =>
      measureContendedStepMs(config, name, threadCount, startThread),
    signal,
    onProgress,
  })
}

/**
 * Measures the mean time of one worker's step while this many threads compute. Resolves with null
 * if they cannot be started, or would need too much memory.
 */
export async function measureContendedStepMs(
  config: RunConfig,
  cpuBackend: BackendName,
  threadCount: number,
  startThread: StartThread,
): Promise<number | null> {
  if (buildBaseModel(config).size > LARGE_MODEL_SIZE) return null
  const threads: ThreadLink[] = []
  try {
    while (threads.length < Math.min(threadCount, MAX_MEASURING_THREADS))
      threads.push(new ThreadLink(startThread))
    const stepTimesMs = await Promise.all(
      threads.map((thread) => thread.call((remote) => remote.measureStepMs(config, cpuBackend))),
    )
    // Fast and slow cores add up their steps per second, not their times.
    return 1 / computeMean(stepTimesMs.map((stepMs) => 1 / stepMs))
  } catch {
    return null
  } finally {
    for (const thread of threads) void thread.end()
  }
}
