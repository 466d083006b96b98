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
 * Returns the functions with which the trainer sets its worker up again from a known model. It does
 * so after its GPU is lost, and with secure aggregation after workers have come or gone.
 */
export function createRecoveryOptions(
  { config, backend, renewRoster }: RunWorkerOptions,
  exchange: WorkerExchange,
  deviceLoader: DeviceLoader,
  initialModel: Snapshot,
): Pick<TrainerOptions, 'recovery' | 'restartFrom'> {
  async function replaceDevice(lastModel: Snapshot, cause: string) {
    // A choice's `reason` describes the backend in words.
    const previousDescription = deviceLoader.choice.reason
    const device = await deviceLoader.reopen(lastModel)
    const newDescription = deviceLoader.choice.reason
    const continuation =
      newDescription === previousDescription
        ? 'on a new one, from the last known model'
        : `from the last known model with ${newDescription}`
    // A new roster (list of workers) makes all workers repair their common state.
    await exchange.requestNewRoster(() =>
      renewRoster(`${cause}. Training continues ${continuation}.`),
    )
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
