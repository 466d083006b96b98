/*
 * The owner of a model's state: BatchNorm's running statistics and the whitening filters. No
 * gradient changes them, and algorithms never see them. This file decides when they are measured,
 * sent and frozen. To *calibrate* is to measure the statistics anew on a sample of training images.
 */

import { findAlgorithm, findPartnerKind, getEffectiveOptimizer } from '../algorithms/index.ts'
import type { ExchangedVectors, StepContext } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import type { FrozenMode } from '../data/stored-images.ts'
import { computeWhiteningFilters } from '../models/whitening.ts'
import { freezesBatchNorm } from '../settings/constraints/training.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { Communicator, RoundArray } from './communicator.ts'
import type { DeviceObjects } from './device-objects.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { TrainerOptions } from './trainer-options.ts'
import type { Snapshot } from './worker-state.ts'

/**
 * Whether BatchNorm is frozen at a step. On a skewed shard, the statistics of a batch tell which
 * classes it has. The network learns to rely on that, and then fails on test images. The remedy is
 * to train the last steps with fixed statistics that all workers share: FixBN (Zhong, Chen, Chao,
 * arXiv 2303.06530).
 */
export const isFrozenAt = (config: FreezeSettings, step: number): boolean =>
  config.freezeBatchNorm > 0 && step >= countUnfrozenSteps(config)

type FreezeSettings = Pick<RunConfig, 'freezeBatchNorm' | 'steps'>

export const countUnfrozenSteps = ({ freezeBatchNorm, steps }: FreezeSettings): number =>
  steps - Math.round(freezeBatchNorm * steps)

/** The step at which BatchNorm freezes; null unless that happens in the course of the run. */
export function findFreezeStep(config: RunConfig): number | null {
  const step = countUnfrozenSteps(config)
  return freezesBatchNorm(config) && step > 0 && step < config.steps ? step : null
}

/**
 * Returns how frozen BatchNorm is computed at a step, or undefined while it is not frozen. `folded`
 * merges it into the convolution before it, which is faster.
 */
export function getBatchNormMode(config: RunConfig, step: number): FrozenMode | undefined {
  if (isFrozenAt(config, step)) return 'folded'
}

/**
 * Whether each worker keeps its own statistics. Workers that never exchange have different models,
 * which shared statistics would not fit.
 */
export const keepsOwnState = (config: RunConfig): boolean => findPartnerKind(config) === 'nobody'

export class ModelState {
  /** the state at the first step, once it has the whitening filters */
  private whitenedInitialState: Float32Array | null = null

  constructor(
    private readonly options: Pick<
      TrainerOptions,
      'config' | 'communicator' | 'computePixelMoments'
    >,
    private readonly device: RecoverableDevice,
  ) {}

  /** Adds the state to a round that exchanges the model. */
  attachTo(vectors: ExchangedVectors): ExchangedVectors {
    const { state } = this.device.current.runner
    return state && vectors.model ? { ...vectors, state } : vectors
  }

  /**
   * The state that must be sent in its own exchange when an algorithm sends compressed updates and
   * no model. Null if the statistics will be calibrated anyway, which saves these bytes.
   */
  get separatelySentState(): Vector | null {
    return this.options.config.calibrationImages > 0 ? null : this.device.current.runner.state
  }

  /**
   * Computes the whitening filters before the first step. Calibrates or averages the statistics
   * just before they freeze, since they never change afterwards.
   */
  async beforeStep(step: number, finishPendingMix: () => Promise<void>): Promise<void> {
    const { config, communicator, computePixelMoments } = this.options
    const { algorithm, calibrate, runner } = this.device.current
    if (step === 0 && computePixelMoments)
      this.whitenedInitialState = await whitenTogether(
        runner,
        communicator,
        await computePixelMoments(),
      )
    if (step === 0 && this.whitenedInitialState)
      this.device.keepSnapshot(await this.device.readSnapshot())
    if (!isFrozenAt(config, step) || isFrozenAt(config, step - 1)) return
    await finishPendingMix()
    if (calibrate) await calibrate(algorithm.model, { isLocal: keepsOwnState(config) })
    else if (runner.state && this.freezesCommonStatistics) {
      const values = await runner.state.read()
      await communicator.average([{ kind: 'state', values }])
      runner.state.write(values)
    }
  }

  /**
   * Whether all workers have the same statistics once they are frozen. If not, the frozen
   * statistics are still sent and mixed with the models.
   */
  get freezesCommonStatistics(): boolean {
    const { config } = this.options
    if (this.device.current.calibrate) return !keepsOwnState(config)
    return Boolean(findAlgorithm(config.algorithm)?.commonModel)
  }

  /**
   * Averages the state after a step of an algorithm that all-reduces gradients (`commonModel`),
   * because that sends no model with which the state could travel. Plain SGD is excluded: DMSGD,
   * which has its own momentum, must send only what its paper counts.
   */
  async afterStep(context: StepContext): Promise<void> {
    const { config } = this.options
    if (findAlgorithm(config.algorithm)?.commonModel && getEffectiveOptimizer(config).id !== 'sgd')
      await context.averageSideData?.()
  }

  /**
   * Returns the function that calibrates the statistics for the evaluation at this step, or
   * undefined if that evaluation uses the statistics as they are.
   */
  findCalibration(step: number): DeviceObjects['calibrate'] {
    const { config } = this.options
    return (config.calibrateEvaluations || step >= config.steps) && !isFrozenAt(config, step - 1)
      ? this.device.current.calibrate
      : undefined
  }

  /**
   * Called when workers have come or gone. A worker that has missed the whitening or the
   * calibration would never get their results. So all copy them from the *leader*, the worker that
   * has trained furthest.
   * @param copyFromLeader replaces arrays by the leader's
   */
  async onRosterChange(
    step: number,
    copyFromLeader: (arrays: RoundArray[]) => Promise<void>,
  ): Promise<void> {
    const { model, state } = this.device.current.runner
    const filters = model.nodes
      .map(({ layer }) => layer)
      .find((layer) => layer.op === 'whiten')?.filters
    const rangeToCopy =
      this.freezesCommonStatistics && isFrozenAt(this.options.config, step - 1)
        ? { offset: 0, size: model.stateSize }
        : filters
    if (!state || !rangeToCopy) return
    const values = await state.read()
    const part = values.slice(rangeToCopy.offset, rangeToCopy.offset + rangeToCopy.size)
    await copyFromLeader([{ kind: 'state', values: part }])
    values.set(part, rangeToCopy.offset)
    state.write(values)
  }

  /**
   * Returns the last model that all workers shared, from which they restart under secure
   * aggregation. Frozen statistics are kept, because they would never be measured again.
   */
  async findLastCommonModel(
    step: number,
    lastAveragedModel: Snapshot | null,
  ): Promise<Partial<Snapshot>> {
    const { config } = this.options
    // In algorithms with an all-reduce at every step, each worker's current model is the common
    // one.
    const currentModel = findAlgorithm(config.algorithm)?.commonModel
      ? await this.device.readSnapshot()
      : null
    const sourceOfState =
      currentModel && isFrozenAt(config, step - 1) ? currentModel : lastAveragedModel
    return {
      parameters: (currentModel ?? lastAveragedModel)?.parameters,
      state: sourceOfState?.state ?? this.whitenedInitialState,
    }
  }
}

/**
 * Computes the filters of the model's whitening layer from the second moments of the pixels,
 * averaged over all workers. A model that already has filters keeps them. All workers must call
 * this before their first step.
 * @param patchMoments what `computePatchMoments` returns for this worker's images
 * @returns the model's state
 */
async function whitenTogether(
  runner: ModelRunner,
  communicator: Communicator,
  patchMoments: Float32Array,
): Promise<Float32Array | null> {
  const { model, state } = runner
  const layer = model.nodes.map((node) => node.layer).find((layer) => layer.op === 'whiten')
  if (!state || !layer) return null
  const mean = patchMoments.slice()
  await communicator.average([{ kind: 'state', values: mean }])
  const { offset, size } = layer.filters
  const values = await state.read()
  if (values.subarray(offset, offset + size).every((value) => value === 0)) {
    values.set(await computeWhiteningFilters(mean), offset)
    state.write(values)
  }
  return values
}
