import {
  createStateFromModel,
  type DeviceLoader,
  hasSecureAggregation,
  type Snapshot,
  type TrainerOptions,
} from '../../engine/index.ts'
import type { RunWorkerOptions } from './types.ts'
import type { WorkerExchange } from './worker-exchange.ts'

/**
 * How the trainer sets its worker up again from a known model: after its GPU is lost, and with
 * secure aggregation after the roster has changed.
 */
export function createRecoveryOptions(
  { config, backend, renewRoster }: RunWorkerOptions,
  exchange: WorkerExchange,
  deviceLoader: DeviceLoader,
  initialModel: Snapshot,
): Pick<TrainerOptions, 'recovery' | 'restartFrom'> {
  async function replaceDevice(lastModel: Snapshot, cause: string) {
    const previousBackend = deviceLoader.choice.reason
    const device = await deviceLoader.reopen(lastModel)
    const newBackend = deviceLoader.choice.reason
    const how =
      newBackend === previousBackend
        ? 'on a new one, from the last known model'
        : `from the last known model with ${newBackend}`
    await exchange.requestNewRoster(() => renewRoster(`${cause}. Training continues ${how}.`))
    return device
  }

  async function restartFrom({ parameters, state }: Partial<Snapshot>) {
    const model = {
      parameters: parameters ?? initialModel.parameters,
      state: state ?? initialModel.state,
    }
    const { device } = await deviceLoader.open(createStateFromModel(model))
    return device
  }

  return {
    recovery: deviceLoader.canBeReplaced
      ? { start: initialModel, replace: replaceDevice, fallsBackToCpu: backend.fallsBack }
      : null,
    restartFrom: hasSecureAggregation(config) ? restartFrom : null,
  }
}
