/* Work that would block the page, and therefore runs in a background thread. */

import {
  countCpuThreads,
  type DevicePace,
  estimateWebRtcSecondsPerStep,
  findBottleneck,
  type LocalWorkers,
  measureContendedStepMs,
  type OpfsProgress,
  openBackendFor,
  prepareInOpfs,
} from '../../../cluster/index.ts'
import {
  BackendSelector,
  getWorkload,
  measureSpeedOn,
  type RunConfig,
} from '../../../engine/index.ts'
import { describeBrowser } from './browser-name.ts'
import { createThreadStarter } from './cores.ts'
import { browserTunings } from './tuning-store.ts'

/**
 * A model that takes less time per image is measured only once, because its runs are too short to
 * be worth a second measurement.
 */
const MIN_SECONDS_PER_IMAGE_TO_REMEASURE = 0.001

export const jobs = {
  /** Finds the bottleneck of a run: computing, the network, or a slow worker. */
  findLimit: findBottleneck,

  /**
   * Converts a data set's official files into the lab's format, in the browser's private file
   * system (OPFS). Safari before version 26 lets only threads write there.
   */
  async prepareDataset(
    files: readonly File[],
    chosenDataset: string,
    reportProgress: (progress: OpfsProgress) => unknown,
  ) {
    let lastReport: unknown
    const onProgress = (progress: OpfsProgress) => {
      lastReport = reportProgress(progress)
    }
    try {
      return await prepareInOpfs(files, { preferredName: chosenDataset, onProgress })
    } finally {
      // Progress reports use a different message port than the result. Wait for the last one, so
      // that it cannot arrive after the result.
      await lastReport
    }
  },

  /**
   * Measures how fast this device would carry out a run, on the backend that the run will take.
   * @param cores how many the user allows
   */
  async measurePace(config: RunConfig, workers: LocalWorkers, cores: number): Promise<DevicePace> {
    const backends = new BackendSelector({
      name: describeBrowser(navigator.userAgent),
      tunings: browserTunings,
    })
    const datasetsUrl = '' // The benchmark loads no data set.
    const startThread = createThreadStarter(datasetsUrl)
    try {
      const backend = await openBackendFor(config, workers, { backends, cores, startThread })
      const speed = await measureSpeedOn(backend, config)
      const threads = countCpuThreads(config, workers, cores)
      // The first measurement is the best case of a single core. A run keeps several threads busy,
      // which may share cores as hyper-threads, so it is measured again under that load.
      if (!speed.isOnGpu && speed.secondsPerImage >= MIN_SECONDS_PER_IMAGE_TO_REMEASURE) {
        const stepMs = await measureContendedStepMs(
          config,
          backend.choice.name,
          threads,
          startThread,
        )
        if (stepMs !== null) speed.secondsPerImage = stepMs / 1_000 / getWorkload(config).batch
      }
      const isSimulated = workers.kind === 'simulated'
      return {
        speed,
        threads,
        isSimulated,
        exchangeSecondsPerStep: isSimulated ? 0 : await estimateWebRtcSecondsPerStep(config),
      }
    } finally {
      backends.close()
    }
  },
}
