/*
 * Where a simulation computes: its backend, its threads, and the files that these need. Tabs, the
 * library, `lab simulate` and sweeps all ask here.
 */

import {
  type Backend,
  type BackendChoice,
  type BackendSelector,
  isOnGpu,
  isPretrained,
  type RunConfig,
  userDataOf,
} from '../../engine/index.ts'
import { type MachineMemory, memoryLine } from '../limits/memory.ts'
import { countCpuThreads, openBackendFor } from '../threads/open-backend.ts'
import { startBatchHelpers } from '../threads/thread-link.ts'
import { createThreadedSimulation } from '../threads/threaded-simulation.ts'
import type { Cores, StartThread } from '../threads/types.ts'
import type { DataAccess } from '../worker/data-loader.ts'
import { createSimulation } from './simulation.ts'
import type { Simulation, SimulationOptions } from './types.ts'
import { type SimulationResult, type WholeRunOptions, wholeRun } from './whole-run.ts'

/** What a machine offers to a simulation. */
export interface Machine {
  backends: BackendSelector
  maxThreads: number
  startThread: StartThread
  /** Takes up to `most` cores that nobody else uses. Absent: all are free. */
  takeCores?(most: number): Promise<Cores>
  /**
   * Makes the files of a data set ready, which each thread then opens itself. Absent if threads
   * fetch them.
   */
  prepareDataset?(name: string): Promise<unknown>
  /**
   * What workers need in the calling thread. Absent if that has to stay free, so that even a single
   * worker gets another.
   */
  here?: DataAccess
  /** null if its size is not known */
  memory: MachineMemory | null
}

type Planned = Pick<SimulationOptions, 'config' | 'links' | 'signal' | 'onProgress'>
type Options = Omit<SimulationOptions, 'config' | 'links' | 'backend' | 'dataAccess' | 'ports'>

export interface Placement {
  choice: BackendChoice
  /** number of threads that have workers */
  threads: number
  /** how much memory the run needs, as a sentence; null where that is not known, as on a GPU */
  memoryNote: string | null
  /** Prepares the workers. */
  create(options: Options): Promise<Simulation>
  /**
   * Runs them from the beginning to the summary. A single worker shares its batches with the other
   * threads.
   */
  simulate(options: Options & Omit<WholeRunOptions, 'config'>): Promise<SimulationResult>
  release(): void
}

/**
 * @param backend one that is decided already
 * @throws LabError if the backend, the memory or the data set is not available here
 */
export async function placeSimulation(
  { config, links, ...following }: Planned,
  machine: Machine,
  backend?: Backend,
): Promise<Placement> {
  const { backends, here, startThread, memory } = machine
  const { maxThreads } = machine
  const workers = { kind: 'simulated', hasLinks: Boolean(links) } as const
  const computer = { backends, cores: maxThreads, startThread }
  const opened = backend ?? (here && (await openBackendFor(config, workers, computer, following)))
  const useful = Math.min(countCpuThreads(config, workers, maxThreads), config.workers)
  const choice = opened?.choice ?? (await backends.choose(config.backend, config))
  // A single thread keeps a GPU busy.
  const wanted = isOnGpu(choice.name) ? 1 : useful
  const cores = await machine.takeCores?.(wanted)
  const threads = Math.max(1, cores?.count ?? wanted)
  const release = () => cores?.release()
  const create = (options: Options) =>
    here && opened && threads === 1
      ? createSimulation({ ...options, dataAccess: here, config, links, backend: opened })
      : createThreadedSimulation({ ...options, config, links, choice, threads, startThread })
  const simulate: Placement['simulate'] = ({ signal, ...options }) => {
    const helpers =
      opened && config.workers === 1
        ? startBatchHelpers(opened, machine.maxThreads - 1, startThread)
        : null
    return wholeRun({ ...options, config, signal }, choice, (onEvent) =>
      create({ ...options, onEvent }),
    ).finally(helpers?.end)
  }
  try {
    const memoryNote = isOnGpu(choice.name) ? null : await memoryLine(config, threads, memory)
    if (hasFiles(config)) await machine.prepareDataset?.(config.dataset)
    // Otherwise all threads would download it at once.
    if (isPretrained(config.model)) await here?.loadBackbone?.()
    return { choice, threads, memoryNote, create, simulate, release }
  } catch (error) {
    release()
    throw error
  }
}

const hasFiles = (config: RunConfig) => config.dataset !== 'shapes10' && !userDataOf(config)
