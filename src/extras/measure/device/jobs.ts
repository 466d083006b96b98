import type { ModelName } from '../../../engine/index.ts'
import { type DeviceSpeed, enginesHere, measureDevice } from './device-speed.ts'

export interface MeasureRequest {
  models: ModelName[]
  batch: number
  /** time for each model on each engine */
  seconds: number
}

export const jobs = {
  /**
   * Measures models on every engine of this device, and tells all that is known after each of them.
   */
  async measureDevice(request: MeasureRequest, tell: (speed: DeviceSpeed) => unknown) {
    for await (const speed of measureDevice({ ...request, engines: await enginesHere() }))
      await tell(speed)
  },
}
