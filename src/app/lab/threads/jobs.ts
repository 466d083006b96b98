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

export const jobs = {
  findLimit,

  /**
   * Prepares official files of a data set. Safari before version 26 lets only threads write into
   * its storage.
   */
  async prepareDataset(
    files: readonly File[],
    chosen: string,
    tell: (progress: OpfsProgress) => unknown,
  ) {
    let told: unknown
    const onProgress = (progress: OpfsProgress) => {
      told = tell(progress)
    }
    return prepareInOpfs(files, { chosen, onProgress }).finally(() => told)
  },

  /** Measures how fast this device would carry out a run. */
  measurePace: async (config: RunConfig, isSimulated: boolean): Promise<DevicePace> => ({
    speed: await measureRunSpeed(config, {
      name: browserName(navigator.userAgent),
      tunings: browserTunings,
    }),
    exchangeSecondsPerStep: isSimulated ? 0 : await exchangeSecondsPerStep(config),
  }),

  measureSustained: (config: RunConfig) =>
    measureRunSpeed(
      config,
      { name: browserName(navigator.userAgent), tunings: browserTunings },
      true,
    ),
}
