/*
 * What the training thread keeps from one run to the next: backends, storage and the use of cores.
 */

import {
  type Backend,
  BackendSelector,
  getWorkload,
  isOnGpu,
  measureCpuStepMs,
  type RunConfig,
} from '../../engine/index.ts'
import { Ledger, type PeerId } from '../../p2p/index.ts'
import { createServerDataAccess } from '../datasets/fetch-backbone.ts'
import { type LocalWorkers, openBackendFor } from '../threads/open-backend.ts'
import { startBatchHelpers } from '../threads/thread-link.ts'
import type { DataAccess } from '../worker/data-loader.ts'
import { noFaults } from './fault-injection.ts'
import type { PagePort } from './page-port.ts'
import type { Platform } from './platform.ts'
import { WorkerStates } from './worker-states.ts'

/** Each thread that prepares data needs memory of its own. */
const MAX_DATA_THREADS_WITH_LITTLE_MEMORY = 2

export class ThreadResources {
  readonly backends: BackendSelector
  readonly storedStates: WorkerStates
  /**
   * The bytes that all runs have exchanged over *direct links*, which connect tabs of the same
   * browser without WebRTC.
   */
  readonly directBytes = new Ledger()
  injectedFaults = noFaults
  maxCores = 1

  constructor(
    readonly platform: Platform,
    private readonly page: PagePort,
  ) {
    this.backends = new BackendSelector(platform)
    this.storedStates = new WorkerStates(platform.openStateStore)
  }

  get maxThreads(): number {
    return this.platform.hasThreads ? this.maxCores : 1
  }

  /** Opens the backend on which these workers of this computer would train. */
  openBackend(
    config: RunConfig,
    workers: LocalWorkers,
    options: Parameters<typeof openBackendFor>[3],
  ): Promise<Backend> {
    const { platform, backends } = this
    const tabCount = workers.kind === 'tabs' ? workers.count : 1
    const computer = {
      backends,
      cores: Math.min(platform.cores, this.maxThreads * tabCount),
      // The threads only measure the CPU, and load no data set.
      startThread: platform.createThreadStarter(''),
    }
    return openBackendFor(config, workers, computer, options)
  }

  /**
   * Does ahead of a run what needs no data. On a GPU, that is compiling, autotuning and the
   * self-test, whose results `backends` keeps. On a CPU, a few steps make the browser optimize the
   * kernels.
   */
  async warmUp(config: RunConfig, workers: LocalWorkers, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    const backend = await this.openBackend(config, workers, { signal })
    if (signal.aborted || isOnGpu(backend.choice.name)) return
    await measureCpuStepMs(backend, getWorkload(config))
  }

  /**
   * Does the work while further threads compute parts of each batch, on this tab's share of the
   * cores.
   */
  async withBatchHelpers<Result>(
    backend: Backend,
    datasetsUrl: string,
    work: () => Promise<Result>,
  ): Promise<Result> {
    const { platform } = this
    const threadCount = backend.shareBatches
      ? Math.min(this.maxThreads, await platform.countFairShareOfCores())
      : 1
    const extraCores = await platform.takeCores(threadCount - 1)
    const helpers = startBatchHelpers(
      backend,
      extraCores.count,
      platform.createThreadStarter(datasetsUrl),
    )
    this.page.post({ type: 'cores', count: 1 + extraCores.count })
    try {
      return await work()
    } finally {
      helpers.end()
      extraCores.release()
    }
  }

  createDataAccess(datasetsUrl: string): DataAccess {
    const { platform } = this
    // Browsers report the memory only on devices that have little of it.
    const maxDataThreads = platform.memory
      ? MAX_DATA_THREADS_WITH_LITTLE_MEMORY
      : Number.POSITIVE_INFINITY
    const threads = {
      take: (wantedCount: number) =>
        platform.takeCores(Math.min(wantedCount, this.maxThreads, maxDataThreads)),
      start: platform.createThreadStarter(datasetsUrl),
    }
    const files = platform.localFiles ?? createServerDataAccess(datasetsUrl)
    return { ...files, sources: platform.sources, threads }
  }

  /** @param linkedPeers the tabs to which the current run has a direct link */
  reportDirectLinks(linkedPeers: readonly PeerId[]): void {
    const peers = new Set([...this.directBytes.peers(), ...linkedPeers])
    if (peers.size === 0) return
    const links = [...peers].map((peer) => ({
      peer,
      counts: this.directBytes.link(peer),
      isInCurrentRun: linkedPeers.includes(peer),
    }))
    this.page.post({ type: 'directLinks', links })
  }
}
