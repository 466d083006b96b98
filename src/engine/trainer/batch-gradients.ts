/* Takes the next batch from a worker's shard, and computes its gradient. */

import { stepsPerRound } from '../algorithms/index.ts'
import type { ModelRunner } from '../backends/types.ts'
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
  private noiseOnlyUntil = 0

  constructor(
    private readonly options: TrainerOptions,
    private readonly device: RecoverableDevice,
    private readonly losses: PendingLosses,
  ) {}

  /** Returns the gradient at these parameters. The next call uses the same vector again. */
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
   * For a worker that has been away, and does not know which batches it used after its state was
   * stored. It may have sent the next round too, so DP-SGD must not use that round's examples
   * again.
   */
  skipBatchesUntil(step: number): void {
    const { config, batches } = this.options
    batches.skipTo?.(step)
    this.noiseOnlyUntil =
      findRoundEnd(config, step + 1) + config.maxStaleRounds * stepsPerRound(config)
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
    const noiseShare = dpSgd ? computeNoiseShare(config, communicator.size) : 1
    if (dpSgd) {
      await computeNoisyGradient(runner, parameters, batch, gradient, {
        clip: dpSgd.clip,
        isNoiseOnly: step < this.noiseOnlyUntil,
        deviation: dpSgd.noise * dpSgd.clip * noiseShare,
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
    // If workers share the noise, only their sum is private, so nothing nonlinear may come before
    // it.
    await applyClippingAndDecay(
      gradient,
      parameters,
      runner.model,
      noiseShare < 1 ? { ...config, clipNorm: 0 } : config,
    )
  }
}
