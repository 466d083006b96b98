import {
  type AlgorithmDefinition,
  type Backend,
  type BackendChoice,
  type CalibrationParts,
  calibrate,
  compressorsOf,
  differentialPrivacyOf,
  dpSgdOf,
  Evaluator,
  hasClients,
  innerMatrices,
  isChanging,
  Memory,
  type Model,
  type OnDevice,
  pullOf,
  type RunConfig,
  type SelfTest,
  type Snapshot,
  STEPS_IN_TURN,
  sampleOfClients,
  type Vector,
  type WorkerState,
} from '../engine/index.ts'
import type { WorkerData } from './worker-data.ts'

/** The name that algorithms use for the vector that they train. */
export const MODEL = 'model'

/** State of a worker that has not trained yet and only has a model. */
export const withModel = ({ parameters, state }: Snapshot): WorkerPart => ({
  algorithm: { vectors: { [MODEL]: parameters }, values: {} },
  modelState: state,
})

/** The part of a worker's state that is copied to its device. */
type WorkerPart = Pick<WorkerState, 'algorithm' | 'modelState'> & Partial<Pick<WorkerState, 'evaluated'>>

export interface WorkerDeviceOptions {
  backend: Backend
  config: RunConfig
  definition: AlgorithmDefinition
  model: Model
  worker: number
  data: Pick<WorkerData, 'test' | 'testIsOwn' | 'table' | 'classes' | 'canFlip' | 'clients'>
  /** Present if the run calibrates BatchNorm. */
  calibration?: Pick<CalibrationParts, 'examples' | 'average'>
  /** Indices of the test images whose predictions are shown. */
  strip: number[]
  /** The model with which the run began, if it is known. */
  start: Float32Array | undefined
}

/** Puts a worker's model, algorithm and evaluator on its device, and on another one if that is lost. */
export class WorkerDevice {
  private backend: Backend

  constructor(private readonly options: WorkerDeviceOptions) {
    this.backend = options.backend
  }

  get choice(): BackendChoice {
    return this.backend.choice
  }

  get canBeReplaced(): boolean {
    return this.backend.reopen !== undefined
  }

  async open(from: WorkerPart, onProgress?: (fraction: number) => void): Promise<{ device: OnDevice; selfTest: SelfTest | null }> {
    const { config, definition, model, worker, data, strip, start, calibration } = this.options
    const runner = this.backend.runner(model)
    const selfTest = await runner.prepare(dpSgdOf(config) ? 1 : config.batchSize, onProgress, config.testImages)
    const memory = new Memory(runner.space, from.algorithm)
    if (from.modelState) runner.state?.write(from.modelState)
    const place = { size: model.size, tensors: model.parameters.map(({ size }) => size), seed: config.seed, worker }
    const turn = hasClients(config) ? { localSteps: STEPS_IN_TURN } : {}
    const algorithm = definition.create(
      { ...config.algorithm, ...turn },
      {
        model: memory.vector(MODEL),
        memory,
        ...compressorsOf(config, place),
        optimizer: config.optimizer,
        weightDecay: config.weightDecay,
        matrices: innerMatrices(model),
        isGraphChanging: isChanging(config.topology) || config.participation < 1,
        pull: pullOf(config),
        steps: config.steps,
      },
    )
    const evaluator = new Evaluator({
      runner,
      ...data,
      views: { count: config.testViews, canFlip: data.canFlip !== false },
      strip,
      isCommon: hasClients(config),
      mostAlone: config.ownModelTests || undefined,
      // How well a model knows the images from which it has learned would reveal what noise hides.
      clients: data.clients && !differentialPrivacyOf(config) ? await sampleOfClients(data.clients, config.seed) : undefined,
      start,
      evaluated: from.evaluated,
    })
    const { backend } = this
    const calibrateAt = calibration && ((at: Vector) => calibrate({ ...calibration, backend, runner, table: data.table }, at))
    return { selfTest, device: { runner, memory, algorithm, evaluator, calibrate: calibrateAt, usable: backend.usable } }
  }

  /** Continues the worker on another device after a loss, with the last copy of its model. */
  async reopen(last: Snapshot): Promise<OnDevice> {
    if (this.backend.reopen) this.backend = await this.backend.reopen()
    return (await this.open(withModel(last))).device
  }
}
