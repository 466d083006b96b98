/*
 * Builds a worker's model runner, algorithm and evaluator on its device (a GPU or the CPU), from a
 * saved state. If the device is lost, it builds them again on another one. With *parameter groups*,
 * some tensors are *personal* or frozen: they are never sent, and the algorithm sees only the
 * *shared* ones.
 */

import { choosePull } from '../algorithms/pull.ts'
import type { AlgorithmDefinition } from '../algorithms/types.ts'
import { createRunner } from '../backends/standardized-runner.ts'
import type { Backend, BackendChoice, ModelRunner, SelfTest } from '../backends/types.ts'
import { Memory } from '../base/memory.ts'
import { createWorkerCompressors } from '../compression/index.ts'
import { getVectorShape } from '../compression/types.ts'
import { loadClientSample } from '../data/clients.ts'
import { selectExamples } from '../data/shard.ts'
import { hasGroups } from '../models/groups.ts'
import type { Model } from '../models/types.ts'
import { listOptimizerTensors } from '../optimizers/index.ts'
import { hasDpOnOwnData } from '../protection/own-data.ts'
import { findDifferentialPrivacy, findDpSgd } from '../protection/privacy.ts'
import { getWorkerBatchSize } from '../settings/batch-sizes.ts'
import { freezesBatchNorm } from '../settings/constraints/training.ts'
import { usesClientSampling } from '../settings/fields/clients.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { getMaxSplitExamples, hasQuickEvaluations } from '../settings/rounds.ts'
import { isTimeVarying } from '../topology/graphs.ts'
import { type CalibrationParts, calibrate } from './calibration.ts'
import { STEPS_IN_TURN } from './client-turn.ts'
import type { DeviceObjects } from './device-objects.ts'
import { Evaluator } from './evaluation.ts'
import type { SketchEvent } from './events.ts'
import { keepsOwnState } from './model-state.ts'
import { PersonalTensors } from './personal-tensors.ts'
import { findReasonAgainstSketches, Sketcher } from './sketcher.ts'
import type { WorkerData } from './worker-data.ts'
import type { Snapshot, WorkerState } from './worker-state.ts'

/** The name that algorithms use for the vector that they train. */
export const MODEL_VECTOR_NAME = 'model'

/** State of a worker that has not trained yet and only has a model. */
export const createStateFromModel = ({ parameters, state }: Snapshot): DeviceState => ({
  algorithm: { vectors: { [MODEL_VECTOR_NAME]: parameters }, values: {} },
  modelState: state,
})

/** The part of a worker's state that is copied to its device. */
type DeviceState = Pick<WorkerState, 'algorithm' | 'modelState'> &
  Partial<Pick<WorkerState, 'evaluated' | 'personal'>>

export interface RunModel {
  model: Model
  /** its parameters at the beginning of the run */
  start: Float32Array
  /** Converts all parameters and state of `model` to the weights that a model file stores. */
  toFileWeights(fullModel: Snapshot): Float32Array
}

export interface DeviceLoaderOptions extends RunModel {
  backend: Backend
  config: RunConfig
  definition: AlgorithmDefinition
  worker: number
  /** Set in a simulation, where all data is in one place. */
  isSimulated?: boolean
  onEvent(event: SketchEvent): void
  data: Pick<
    WorkerData,
    'test' | 'hasOwnTestSet' | 'commonTest' | 'table' | 'classes' | 'canFlip' | 'clients' | 'local'
  >
  /** Present if the run calibrates BatchNorm. */
  calibration?: Pick<CalibrationParts, 'examples' | 'average'>
  /** Indices of the test images whose predictions are shown. */
  previewIndices: number[]
  /** The shared tensors with which the run began, if they are known. */
  distanceOrigin: Float32Array | undefined
}

export class DeviceLoader {
  private backend: Backend
  private personal?: PersonalTensors

  constructor(private readonly options: DeviceLoaderOptions) {
    this.backend = options.backend
  }

  get choice(): BackendChoice {
    return this.backend.choice
  }

  get canBeReplaced(): boolean {
    return this.backend.reopen !== undefined
  }

  async open(
    savedState: DeviceState,
    onProgress?: (fraction: number) => void,
  ): Promise<{ device: DeviceObjects; selfTest: SelfTest | null }> {
    const {
      config,
      definition,
      worker,
      data,
      previewIndices,
      start: initialParameters,
      distanceOrigin,
      toFileWeights,
    } = this.options
    // The full runner has all tensors, including personal and frozen ones.
    const fullRunner = createRunner(this.backend, this.options.model)
    // DP-SGD computes the gradient of one example at a time.
    const selfTest = await fullRunner.prepare(
      findDpSgd(config) ? 1 : getWorkerBatchSize(config, worker),
      {
        evaluated: config.testImages,
        frozenMode: freezesBatchNorm(config) ? 'folded' : undefined,
        onProgress,
      },
    )
    // A worker that begins again from a shared model keeps its personal tensors.
    const personal = hasGroups(config)
      ? new PersonalTensors(
          this.backend,
          fullRunner,
          config,
          initialParameters,
          savedState.personal ?? (await this.personal?.saveOrUseLastCopy()),
        )
      : undefined
    this.personal = personal
    const runner = personal?.sharedRunner ?? fullRunner
    const { model } = runner
    const memory = new Memory(runner.space, savedState.algorithm)
    if (savedState.modelState) runner.state?.write(savedState.modelState)
    const compressorContext = { ...getVectorShape(model), seed: config.seed, worker }
    // Simulated clients need a fixed number of local steps (client-turn.ts).
    const clientOverrides = usesClientSampling(config) ? { localSteps: STEPS_IN_TURN } : {}
    const algorithm = definition.create(
      { ...config.algorithm, ...clientOverrides },
      {
        model: memory.vector(MODEL_VECTOR_NAME),
        memory,
        ...createWorkerCompressors(config, compressorContext),
        optimizer: config.optimizer,
        weightDecay: config.weightDecay,
        ...listOptimizerTensors(model),
        isGraphChanging: isTimeVarying(config.topology) || config.participation < 1,
        /** the share of gossip's change to the model that quasi-global momentum adds */
        pull: choosePull(config),
        steps: config.steps,
      },
    )
    memory.restoreScratch()
    const evaluator = new Evaluator({
      runner,
      ...data,
      views: { count: config.testTimeAugmentation, canFlip: data.canFlip !== false },
      strip: previewIndices,
      hasCommonModel: usesClientSampling(config),
      stepsInUnison: definition.commonModel,
      keepsOwnState: keepsOwnState(config),
      soleTester: hasDpOnOwnData(config) && !this.options.isSimulated ? worker : undefined,
      firstWorkerTestsAlone: config.personal !== 'none',
      maxLocalExamples: config.ownModelTests || undefined,
      splitsLocalTests: config.splitLocalTests,
      maxSplitExamples: getMaxSplitExamples(config),
      foldsBatchNorm: hasQuickEvaluations(config),
      samplesInvariants: hasQuickEvaluations(config),
      // With differential privacy, the accuracy on training images must stay unknown.
      clients:
        data.clients && !findDifferentialPrivacy(config)
          ? await loadClientSample(data.clients, config.seed)
          : undefined,
      initialModel: distanceOrigin,
      personal,
      toFileWeights,
      lastEvaluatedModels: savedState.evaluated,
    })
    const { backend } = this
    // Sketches are small random projections of the worker's vectors, for the dashboard.
    const sketcher = !findReasonAgainstSketches(config)
      ? new Sketcher(this.options, algorithm, backend, memory)
      : undefined
    return {
      selfTest,
      device: {
        runner,
        memory,
        sketcher,
        algorithm,
        evaluator,
        personal,
        calibrate: this.createCalibration(fullRunner, personal),
        usable: backend.usable,
      },
    }
  }

  private createCalibration(
    fullRunner: ModelRunner,
    personal?: PersonalTensors,
  ): DeviceObjects['calibrate'] {
    const { backend } = this
    const { calibration, data } = this.options
    if (!calibration) return undefined
    return async (parameters, { isLocal = false, maxExamples = Number.POSITIVE_INFINITY } = {}) => {
      const availableCount = calibration.examples.labels.length
      const count = Math.min(maxExamples, availableCount)
      // The examples are sorted by class, so even spacing keeps the class proportions.
      const positions = Array.from({ length: count }, (_, k) =>
        Math.floor(((k + 0.5) * availableCount) / count),
      )
      const examples = selectExamples(calibration.examples, positions)
      const average = isLocal ? async () => {} : calibration.average
      await calibrate(
        { examples, average, backend, runner: fullRunner, table: data.table },
        personal?.join(parameters) ?? parameters,
      )
      personal?.copyStateToSharedRunner()
    }
  }

  /**
   * Continues the worker on another device after its device was lost, with the last copy of its
   * model.
   */
  async reopen(lastSnapshot: Snapshot): Promise<DeviceObjects> {
    if (this.backend.reopen) this.backend = await this.backend.reopen()
    return (await this.open(createStateFromModel(lastSnapshot))).device
  }
}
