/*
 * The work that the device page runs in a thread.
 */

import type { ModelName } from '../../../engine/index.ts'
import { type DeviceSpeed, listAvailableEngines, measureDevice } from './device-speed.ts'

export interface MeasureRequest {
  models: ModelName[]
  batch: number
  /** The training time for each model on each engine. */
  seconds: number
}

export const jobs = {
  /**
   * Measures the models on every engine of this device, and reports the partial result after each
   * measurement.
   */
  async measureDevice(request: MeasureRequest, onProgress: (speed: DeviceSpeed) => unknown) {
    for await (const speed of measureDevice({ ...request, engines: await listAvailableEngines() }))
      await onProgress(speed)
  },
}
