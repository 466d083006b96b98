/*
 * The owner of a model's state: BatchNorm's running statistics and the whitening filters. No gradient changes them, and algorithms never see them. This
 * file decides when they are measured, sent and frozen.
 */

import { findAlgorithm, optimizerOf, partnersOf } from '../algorithms/index.ts'
import type { Exchanged, StepContext } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import type { FrozenMode } from '../data/stored-images.ts'
import { filtersFrom } from '../models/whitening.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { behaviorOf } from '../settings/versions/behavior.ts'
import { type Communicator, exchangeVectors, type RoundArray } from './communicator.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { TrainerParts } from './trainer.ts'
import type { OnDevice, Snapshot } from './worker-state.ts'

/**
 * Whether BatchNorm is frozen at a step. On a skewed shard, the statistics of a batch tell which classes it has. The network learns to rely on that,
 * and then fails on test images. Training on with the common running statistics mends it: FixBN (Zhong, Chen, Chao, arXiv 2303.06530).
 */
export const isFrozenAt = ({ freezeBatchNorm, steps }: Pick<RunConfig, 'freezeBatchNorm' | 'steps'>, step: number): boolean =>
  step >= steps - Math.round(freezeBatchNorm * steps) && freezeBatchNorm > 0

export function frozenModeAt(config: RunConfig, step: number): FrozenMode | undefined {
  if (isFrozenAt(config, step)) return behaviorOf(config).foldsBatchNorm ? 'folded' : 'frozen'
}

/** Workers that never exchange have different models, which the statistics of all would not fit. */
export const keepsOwnState = (config: RunConfig): boolean => partnersOf(config) === 'nobody' && behaviorOf(config).keepsOwnStatistics

export class ModelState {
  /** the state at the first step, once it has the whitening filters */
  private whitened: Float32Array | null = null

  constructor(
    private readonly parts: Pick<TrainerParts, 'config' | 'communicator' | 'pixelProducts'>,
    private readonly device: RecoverableDevice,
  ) {}

  /** Adds the state to a round that exchanges the model. */
  beside(vectors: Exchanged): Exchanged {
    const { state } = this.device.now.runner
    return state && vectors.model ? { ...vectors, state } : vectors
  }

  /** The state, if it needs a round of its own beside compressed updates. Statistics that will be calibrated are not worth their bytes. */
  get alone(): Vector | null {
    return this.parts.config.calibrationImages > 0 ? null : this.device.now.runner.state
  }

  /** Whitens before the first step. Frozen statistics are part of the model, so they are calibrated just before. */
  async beforeStep(step: number, endMix: () => Promise<void>): Promise<void> {
    const { config, communicator, pixelProducts } = this.parts
    const { algorithm, calibrate, runner } = this.device.now
    if (step === 0 && pixelProducts) this.whitened = await whitenTogether(runner, communicator, await pixelProducts())
    if (step === 0 && this.whitened) this.device.keep(await this.device.copy())
    if (!isFrozenAt(config, step) || isFrozenAt(config, step - 1)) return
    await endMix()
    if (calibrate) await calibrate(algorithm.model, keepsOwnState(config))
    else if (runner.state && this.freezesAlike) await exchangeVectors({ state: runner.state }, (arrays) => communicator.average(arrays))
  }

  /** Whether all workers have the same statistics once they are frozen. Elsewhere, these go on traveling with the models. */
  get freezesAlike(): boolean {
    const { config } = this.parts
    if (this.device.now.calibrate) return !keepsOwnState(config)
    return Boolean(findAlgorithm(config.algorithm)?.commonModel) && behaviorOf(config).freezesCommonStatistics
  }

  /** All-reduce sends no model with which the state could travel. DMSGD with its own momentum sends only what its paper counts. */
  async afterStep(context: StepContext): Promise<void> {
    const { config } = this.parts
    if (findAlgorithm(config.algorithm)?.commonModel && optimizerOf(config).id !== 'sgd') await context.averageRest?.()
  }

  /** The calibration for an evaluation after so many steps, if it has one. */
  calibrationAt(step: number): OnDevice['calibrate'] {
    const { config } = this.parts
    return (config.calibrateEvaluations || step >= config.steps) && !isFrozenAt(config, step - 1) ? this.device.now.calibrate : undefined
  }

  /**
   * Whoever has missed the whitening or the calibration would stay wrong for good. So all get what is common from a worker that cannot have missed it.
   * @param fromFurthest replaces arrays by those of that worker
   */
  async onRosterChange(step: number, fromFurthest: (arrays: RoundArray[]) => Promise<void>): Promise<void> {
    const { model, state } = this.device.now.runner
    const filters = model.nodes.map(({ layer }) => layer).find((layer) => layer.op === 'whiten')?.filters
    const common = this.freezesAlike && isFrozenAt(this.parts.config, step - 1) ? { offset: 0, size: model.stateSize } : filters
    if (!state || !common) return
    const values = await state.read()
    const part = values.slice(common.offset, common.offset + common.size)
    await fromFurthest([{ kind: 'state', values: part }])
    values.set(part, common.offset)
    state.write(values)
  }

  /** The model from which a worker restarts under secure aggregation. Frozen statistics stay, because they would never be learned again. */
  async lastCommon(step: number, averaged: Snapshot | null): Promise<Partial<Snapshot>> {
    const { config } = this.parts
    const own = findAlgorithm(config.algorithm)?.commonModel ? await this.device.copy() : null
    const state = (own && isFrozenAt(config, step - 1) ? own : averaged)?.state ?? this.whitened
    return { parameters: (own ?? averaged)?.parameters, state }
  }
}

/**
 * Gives a model that whitens its images the filters for them: those for the mean products of pixel values over all workers. A model that has learned
 * before keeps its own. All workers must call this before their first step.
 * @param products what `productsOf` returns for this worker's images
 * @returns the model's state
 */
async function whitenTogether(runner: ModelRunner, communicator: Communicator, products: Float32Array): Promise<Float32Array | null> {
  const { model, state } = runner
  const layer = model.nodes.map((node) => node.layer).find((layer) => layer.op === 'whiten')
  if (!state || !layer) return null
  const mean = products.slice()
  await communicator.average([{ kind: 'state', values: mean }])
  const { offset, size } = layer.filters
  const values = await state.read()
  if (values.subarray(offset, offset + size).every((value) => value === 0)) {
    values.set(await filtersFrom(mean), offset)
    state.write(values)
  }
  return values
}
