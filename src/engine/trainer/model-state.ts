/*
 * The owner of a model's state: BatchNorm's running statistics and the whitening filters. No
 * gradient changes them, and algorithms never see them. This file decides when they are measured,
 * sent and frozen.
 */

import { findAlgorithm, findPartnerKind, getEffectiveOptimizer } from '../algorithms/index.ts'
import type { ExchangedVectors, StepContext } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import type { FrozenMode } from '../data/stored-images.ts'
import { computeWhiteningFilters } from '../models/whitening.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { getRunBehavior } from '../settings/versions/behavior.ts'
import { freezesBatchNorm } from '../settings/versions/versions.ts'
import { type Communicator, exchangeVectors, type RoundArray } from './communicator.ts'
import type { DeviceObjects } from './device-objects.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { TrainerOptions } from './trainer-options.ts'
import type { Snapshot } from './worker-state.ts'

/**
 * Whether BatchNorm is frozen at a step. On a skewed shard, the statistics of a batch tell which
 * classes it has. The network learns to rely on that, and then fails on test images. Training on
 * with the common running statistics mends it: FixBN (Zhong, Chen, Chao, arXiv 2303.06530).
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

export function getBatchNormMode(config: RunConfig, step: number): FrozenMode | undefined {
  if (isFrozenAt(config, step)) return getRunBehavior(config).foldsBatchNorm ? 'folded' : 'frozen'
}

/** Workers that never exchange have different models, which the statistics of all would not fit. */
export const keepsOwnState = (config: RunConfig): boolean =>
  findPartnerKind(config) === 'nobody' && getRunBehavior(config).keepsOwnStatistics

export class ModelState {
  /** the state at the first step, once it has the whitening filters */
  private whitened: Float32Array | null = null

  constructor(
    private readonly options: Pick<TrainerOptions, 'config' | 'communicator' | 'pixelProducts'>,
    private readonly device: RecoverableDevice,
  ) {}

  /** Adds the state to a round that exchanges the model. */
  attachTo(vectors: ExchangedVectors): ExchangedVectors {
    const { state } = this.device.current.runner
    return state && vectors.model ? { ...vectors, state } : vectors
  }

  /**
   * The state, if it needs a round of its own beside compressed updates. Statistics that will be
   * calibrated are not worth their bytes.
   */
  get separatelySent(): Vector | null {
    return this.options.config.calibrationImages > 0 ? null : this.device.current.runner.state
  }

  /**
   * Whitens before the first step. Frozen statistics are part of the model, so they are calibrated
   * just before.
   */
  async beforeStep(step: number, finishPendingMix: () => Promise<void>): Promise<void> {
    const { config, communicator, pixelProducts } = this.options
    const { algorithm, calibrate, runner } = this.device.current
    if (step === 0 && pixelProducts)
      this.whitened = await whitenTogether(runner, communicator, await pixelProducts())
    if (step === 0 && this.whitened) this.device.keepSnapshot(await this.device.readSnapshot())
    if (!isFrozenAt(config, step) || isFrozenAt(config, step - 1)) return
    await finishPendingMix()
    if (calibrate) await calibrate(algorithm.model, { isLocal: keepsOwnState(config) })
    else if (runner.state && this.freezesCommonStatistics)
      await exchangeVectors({ state: runner.state }, (arrays) => communicator.average(arrays))
  }

  /**
   * Whether all workers have the same statistics once they are frozen. Elsewhere, these go on
   * traveling with the models.
   */
  get freezesCommonStatistics(): boolean {
    const { config } = this.options
    if (this.device.current.calibrate) return !keepsOwnState(config)
    return (
      Boolean(findAlgorithm(config.algorithm)?.commonModel) &&
      getRunBehavior(config).freezesCommonStatistics
    )
  }

  /**
   * All-reduce sends no model with which the state could travel. DMSGD with its own momentum sends
   * only what its paper counts.
   */
  async afterStep(context: StepContext): Promise<void> {
    const { config } = this.options
    if (findAlgorithm(config.algorithm)?.commonModel && getEffectiveOptimizer(config).id !== 'sgd')
      await context.averageSideData?.()
  }

  /** The calibration for an evaluation after so many steps, if it has one. */
  findCalibration(step: number): DeviceObjects['calibrate'] {
    const { config } = this.options
    return (config.calibrateEvaluations || step >= config.steps) && !isFrozenAt(config, step - 1)
      ? this.device.current.calibrate
      : undefined
  }

  /**
   * A worker that has missed the whitening or the calibration would never get their results. So all
   * copy them from the worker that has trained furthest.
   * @param copyFromLeader replaces arrays by those of that worker
   */
  async onRosterChange(
    step: number,
    copyFromLeader: (arrays: RoundArray[]) => Promise<void>,
  ): Promise<void> {
    const { model, state } = this.device.current.runner
    const filters = model.nodes
      .map(({ layer }) => layer)
      .find((layer) => layer.op === 'whiten')?.filters
    const common =
      this.freezesCommonStatistics && isFrozenAt(this.options.config, step - 1)
        ? { offset: 0, size: model.stateSize }
        : filters
    if (!state || !common) return
    const values = await state.read()
    const part = values.slice(common.offset, common.offset + common.size)
    await copyFromLeader([{ kind: 'state', values: part }])
    values.set(part, common.offset)
    state.write(values)
  }

  /**
   * The model from which a worker restarts under secure aggregation. Frozen statistics stay,
   * because they would never be learned again.
   */
  async findLastCommonModel(step: number, averaged: Snapshot | null): Promise<Partial<Snapshot>> {
    const { config } = this.options
    // In algorithms with an all-reduce at every step, each worker's current model is the common
    // one.
    const current = findAlgorithm(config.algorithm)?.commonModel
      ? await this.device.readSnapshot()
      : null
    const sourceOfState = current && isFrozenAt(config, step - 1) ? current : averaged
    return {
      parameters: (current ?? averaged)?.parameters,
      state: sourceOfState?.state ?? this.whitened,
    }
  }
}

/**
 * Gives a model that whitens its images the filters for them: those for the mean products of pixel
 * values over all workers. A model that has learned before keeps its own. All workers must call
 * this before their first step.
 * @param products what `computePatchMoments` returns for this worker's images
 * @returns the model's state
 */
async function whitenTogether(
  runner: ModelRunner,
  communicator: Communicator,
  products: Float32Array,
): Promise<Float32Array | null> {
  const { model, state } = runner
  const layer = model.nodes.map((node) => node.layer).find((layer) => layer.op === 'whiten')
  if (!state || !layer) return null
  const mean = products.slice()
  await communicator.average([{ kind: 'state', values: mean }])
  const { offset, size } = layer.filters
  const values = await state.read()
  if (values.subarray(offset, offset + size).every((value) => value === 0)) {
    values.set(await computeWhiteningFilters(mean), offset)
    state.write(values)
  }
  return values
}
