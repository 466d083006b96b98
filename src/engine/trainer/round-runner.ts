/*
 * What happens around every communication round: vectors are read back from the device, a diverged
 * model is stopped before it is sent, and the time is measured.
 */

import type { ExchangedVectors } from '../algorithms/types.ts'
import type { VectorKind } from '../base/message.ts'
import { exchangeVectors, type RoundArray } from './communicator.ts'
import type { PendingLosses } from './losses.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { TrainerOptions } from './trainer-options.ts'
import type { Snapshot } from './worker-state.ts'

/** Exchanges the arrays with other workers, and replaces their values by the result. */
export type ArrayRound = (arrays: RoundArray[]) => Promise<void>

const createZeroTimes = () => ({ exchangeMs: 0, writeMs: 0, sendMs: 0, waitMs: 0, decodeMs: 0 })

export class RoundRunner {
  /** The time that the rounds of the current step have taken. */
  times = createZeroTimes()
  /**
   * Kept only with secure aggregation, where all workers restart from this model after one has come
   * or gone.
   */
  lastAveragedModel: Snapshot | null = null

  constructor(
    private readonly options: Pick<TrainerOptions, 'communicator' | 'restartFrom'>,
    private readonly device: RecoverableDevice,
    private readonly losses: PendingLosses,
  ) {}

  resetTimes(): void {
    this.times = createZeroTimes()
  }

  /** Reads vectors from the device, runs the round on their values, and writes the results back. */
  runOnVectors(step: number, vectors: ExchangedVectors, runRound: ArrayRound): Promise<void> {
    const exchangeDone = exchangeVectors(vectors, async (arrays) => {
      await this.run(step, () => {
        this.refuseDivergedModel(step, arrays)
        return runRound(arrays)
      })
      this.keepModel(arrays)
    })
    // The vectors are being read back from the GPU now. Requesting the loss at the same time saves
    // a second wait.
    if (!this.losses.isUpToDate) void this.losses.readLastLoss()
    return exchangeDone
  }

  /**
   * Runs a round and measures its time. It first waits for the losses of all steps so far, which
   * throws if one is not finite.
   */
  async run<Result>(step: number, runRound: () => Promise<Result>): Promise<Result> {
    await this.losses.waitForAll(step)
    return this.measure(runRound)
  }

  async measure<Result>(runRound: () => Promise<Result>): Promise<Result> {
    const { communicator } = this.options
    const timesBefore = communicator.roundTimes()
    const startedMs = performance.now()
    const result = await runRound()
    const timesAfter = communicator.roundTimes()
    this.times.exchangeMs += performance.now() - startedMs
    for (const part of ['writeMs', 'sendMs', 'waitMs', 'decodeMs'] as const)
      this.times[part] += timesAfter[part] - timesBefore[part]
    return result
  }

  /** Throws if the model is among these arrays, and has a value that is not finite. */
  refuseDivergedModel(step: number, arrays: readonly RoundArray[]): void {
    const model = findModel(arrays)
    if (model) this.losses.checkModel(step, model.parameters, model.state)
  }

  /**
   * Keeps a copy of the model in case the device is lost. A model that was sent has been read back
   * anyway, so the copy costs nothing.
   */
  private keepModel(arrays: readonly RoundArray[]): void {
    const model = findModel(arrays)
    if (!model) return
    this.device.keepSnapshot(model)
    if (this.options.restartFrom) this.lastAveragedModel = model
  }
}

function findModel(arrays: readonly RoundArray[]): Snapshot | null {
  const findValues = (kind: VectorKind) =>
    arrays.find((array) => array.kind === kind)?.values ?? null
  const parameters = findValues('model')
  return parameters && { parameters, state: findValues('state') }
}
