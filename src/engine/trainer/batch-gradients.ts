/*
 * Takes the next batch from a worker's shard, and computes its gradient. With DP-SGD (differential
 * privacy for each example), the gradient is clipped and gets noise. *Personal* tensors are those
 * that a worker trains but never sends.
 */

import { stepsPerRound } from '../algorithms/index.ts'
import type { ModelRunner } from '../backends/types.ts'
import { secretStream } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import { computeNoiseShare, findDpSgd } from '../protection/privacy.ts'
import { findRoundEnd } from '../settings/rounds.ts'
import { computeNoisyGradient } from './dp-sgd.ts'
import { applyClippingAndDecay } from './gradient.ts'
import type { PendingLosses } from './losses.ts'
import { getBatchNormMode } from './model-state.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { TrainerOptions } from './trainer-options.ts'

export class BatchGradients {
  /** Before this step, DP-SGD's gradients are pure noise. */
  private noiseOnlyUntilStep = 0

  constructor(
    private readonly options: TrainerOptions,
    private readonly device: RecoverableDevice,
    private readonly losses: PendingLosses,
  ) {}

  /** Returns the gradient at these parameters. The next call overwrites the returned vector. */
  async compute(parameters: Vector, step: number, learningRate: number): Promise<Vector> {
    const { gradient } = this.device
    const { runner, personal } = this.device.current
    // Personal tensors are hidden from the algorithm, so they take their own step here.
    if (personal)
      await personal.computeGradientAndUpdate(
        parameters,
        gradient,
        learningRate,
        this.writeGradient.bind(this, step),
      )
    else await this.writeGradient(step, runner, parameters, gradient)
    return gradient
  }

  /**
   * Skips the batches before this step. A worker that returns to a run needs this, since it does
   * not know which batches it used after its state was stored. It may even have sent gradients of
   * the coming rounds. DP-SGD must not use those examples again, so it sends only noise during
   * these rounds.
   */
  skipBatchesUntil(step: number): void {
    const { config, batches } = this.options
    batches.skipTo?.(step)
    this.noiseOnlyUntilStep =
      findRoundEnd(config, step + 1) + config.maxStaleness * stepsPerRound(config)
  }

  /**
   * With secure aggregation, a round that is repeated among other workers must not have the same
   * batches: the difference of the two sums would be the missing worker's part. DP-SGD draws new
   * noise instead, and pays for it.
   */
  skipToUnknownBatch(step: number): void {
    const { config, batches } = this.options
    if (findDpSgd(config)) return
    const offset = Math.ceil((1 + secretStream().uniform()) * config.steps)
    batches.skipTo?.((batches.takenCount ?? step) + offset)
  }

  private async writeGradient(
    step: number,
    runner: ModelRunner,
    parameters: Vector,
    gradient: Vector,
  ): Promise<void> {
    const { config, communicator, randomness, batches } = this.options
    const batch = batches.take()
    const dpSgd = findDpSgd(config)
    // The fraction of the noise's standard deviation that this worker adds. It is below 1 if the
    // workers share the noise, because secure aggregation reveals only their sum.
    const noiseShare = dpSgd ? computeNoiseShare(config, communicator.size) : 1
    if (dpSgd) {
      await computeNoisyGradient(runner, parameters, batch, gradient, {
        clip: dpSgd.dpClipNorm,
        isNoiseOnly: step < this.noiseOnlyUntilStep,
        expectedSize: batches.imagesPerStep,
        deviation: dpSgd.noiseMultiplier * dpSgd.dpClipNorm * noiseShare,
        random: randomness(step),
      })
    } else {
      await runner.gradient(
        parameters,
        { ...batch, mode: getBatchNormMode(config, step) },
        gradient,
      )
    }
    this.losses.onNewGradient()
    // If the workers share the noise, only the sum of their gradients is private. Clipping is
    // nonlinear and would break that guarantee, so it is switched off.
    applyClippingAndDecay(
      gradient,
      parameters,
      runner.model,
      noiseShare < 1 ? { ...config, clipNorm: 0 } : config,
    )
  }
}
