/*
 * Decides where a simulation computes: its backend and its number of threads. It also prepares the
 * files that these need. Tabs, the library, `lab simulate` and sweeps all use this.
 */

import {
  type Backend,
  type BackendChoice,
  type BackendSelector,
  getDataTraits,
  isOnGpu,
  isPretrained,
  type RunConfig,
} from '../../engine/index.ts'
import { checkMemory, type MachineMemory } from '../limits/memory.ts'
import { countCpuThreads, openBackendFor } from '../threads/open-backend.ts'
import { startBatchHelpers } from '../threads/thread-link.ts'
import { createThreadedSimulation } from '../threads/threaded-simulation.ts'
import type { Cores, StartThread } from '../threads/types.ts'
import type { DataAccess } from '../worker/data-loader.ts'
import { createSimulation } from './simulation.ts'
import type { Simulation, SimulationOptions } from './types.ts'
import { runToSummary, type SimulationResult, type WholeRunOptions } from './whole-run.ts'

/** What a machine offers to a simulation. */
export interface Machine {
  backends: BackendSelector
  maxThreads: number
  startThread: StartThread
  /** Reserves up to `maxCount` cores that nobody else uses. If absent, all cores are free. */
  takeCores?(maxCount: number): Promise<Cores>
  /**
   * Makes the files of a data set ready, which each thread then opens itself. Absent if threads
   * fetch them.
   */
  prepareDataset?(name: string): Promise<unknown>
  /**
   * How workers in the calling thread get their data. Absent if that thread must stay free; then
   * even a single worker runs in another thread.
   */
  localDataAccess?: DataAccess
  /** Null if the size of the memory is not known. */
  memory: MachineMemory | null
}

type PlacementRequest = Pick<SimulationOptions, 'config' | 'links' | 'signal' | 'onProgress'> & {
  /** The backend for the threads to open, if the caller has compared GPU and CPU itself. */
  choice?: BackendChoice
}
type OptionsAfterPlacement = Omit<
  SimulationOptions,
  'config' | 'links' | 'backend' | 'dataAccess' | 'ports'
>

export interface Placement {
  choice: BackendChoice
  /** The number of threads that have workers. */
  threads: number
  /** A sentence about the memory that the run needs; null where that is not known, as on a GPU. */
  memoryNote: string | null
  /** Prepares the workers. */
  create(options: OptionsAfterPlacement): Promise<Simulation>
  /**
   * Prepares the workers, runs them to the end, and returns the summary. If there is only one
   * worker, the other threads help it compute its batches.
   */
  simulate(
    options: OptionsAfterPlacement & Omit<WholeRunOptions, 'config'>,
  ): Promise<SimulationResult>
  /** Releases the reserved cores. */
  release(): void
}

/**
 * Chooses the backend and the threads of a simulation, and reserves the cores.
 * @param backend a backend that is open already
 * @throws LabError if the backend, the memory or the data set is not available here
 */
export async function placeSimulation(
  { config, links, choice, ...progressOptions }: PlacementRequest,
  machine: Machine,
  backend?: Backend,
): Promise<Placement> {
  const { backends, localDataAccess, startThread, memory, maxThreads } = machine
  const localWorkers = { kind: 'simulated', hasLinks: Boolean(links) } as const
  const computer = { backends, cores: maxThreads, startThread }
  const localBackend =
    backend ??
    (localDataAccess && (await openBackendFor(config, localWorkers, computer, progressOptions)))
  const usefulThreads = countUsefulThreads(config, Boolean(links), maxThreads)
  const backendChoice =
    localBackend?.choice ?? choice ?? (await backends.choose(config.backend, config))
  // A single thread keeps a GPU busy.
  const wantedThreads = isOnGpu(backendChoice.name) ? 1 : usefulThreads
  const cores = await machine.takeCores?.(wantedThreads)
  const threads = Math.max(1, cores?.count ?? wantedThreads)
  const release = () => cores?.release()
  const create = (options: OptionsAfterPlacement) =>
    localDataAccess && localBackend && threads === 1
      ? createSimulation({
          ...options,
          dataAccess: localDataAccess,
          config,
          links,
          backend: localBackend,
        })
      : createThreadedSimulation({
          ...options,
          config,
          links,
          choice: backendChoice,
          threads,
          startThread,
        })
  const simulate: Placement['simulate'] = ({ signal, ...options }) => {
    const batchHelperThreads =
      localBackend && config.workers === 1
        ? startBatchHelpers(localBackend, machine.maxThreads - 1, startThread)
        : null
    return runToSummary({ ...options, config, signal }, backendChoice, (onEvent) =>
      create({ ...options, onEvent }),
    ).finally(batchHelperThreads?.end)
  }
  try {
    const memoryNote = isOnGpu(backendChoice.name)
      ? null
      : await checkMemory(config, threads, memory)
    if (needsDatasetFiles(config)) await machine.prepareDataset?.(config.dataset)
    // The backbone is cached now, or else all threads would download it at once.
    if (isPretrained(config.model)) await localDataAccess?.loadBackbone?.()
    return { choice: backendChoice, threads, memoryNote, create, simulate, release }
  } catch (error) {
    release()
    throw error
  }
}

/** Returns among how many threads the workers of a simulation on the CPU are divided. */
export const countUsefulThreads = (config: RunConfig, hasLinks: boolean, maxThreads: number) =>
  // Only a simulation in one thread can change its roster.
  config.removeWorkerAt > 0
    ? 1
    : Math.min(countCpuThreads(config, { kind: 'simulated', hasLinks }, maxThreads), config.workers)

const needsDatasetFiles = (config: RunConfig) =>
  /** The built-in data set is generated, and has no files. */
  config.dataset !== 'shapes10' && getDataTraits(config).isLoadable
