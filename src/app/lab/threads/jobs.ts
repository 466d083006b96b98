/* Work that would block the page, and therefore runs in a background thread. */

import {
  exchangeSecondsPerStep,
  findLimit,
  type OpfsProgress,
  prepareInOpfs,
} from '../../../cluster/index.ts'
import { measureRunSpeed, type RunConfig, type RunSpeed } from '../../../engine/index.ts'
import { browserName } from './browser-name.ts'
import { browserTunings } from './tuning-store.ts'

export interface DevicePace {
  speed: RunSpeed
  exchangeSecondsPerStep: number
}

const getBackendOptions = () => ({
  name: browserName(navigator.userAgent),
  tunings: browserTunings,
})

export const jobs = {
  /** Finds the bottleneck of a run: computing, the network, or a slow worker. */
  findLimit,

  /**
   * Prepares official files of a data set. Safari before version 26 lets only threads write into
   * its storage.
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
      return await prepareInOpfs(files, { chosen: chosenDataset, onProgress })
    } finally {
      // Progress travels on another port than the result, and must not arrive after it.
      await lastReport
    }
  },

  /** Measures how fast this device would carry out a run. */
  measurePace: async (config: RunConfig, isSimulated: boolean): Promise<DevicePace> => ({
    speed: await measureRunSpeed(config, getBackendOptions()),
    exchangeSecondsPerStep: isSimulated ? 0 : await exchangeSecondsPerStep(config),
  }),

  /** Measures the mean speed over some seconds, during which other threads may share the CPU. */
  measureSustained: (config: RunConfig) =>
    measureRunSpeed(config, getBackendOptions(), { isSustained: true }),
}
