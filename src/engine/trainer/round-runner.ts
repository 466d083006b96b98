/*
 * What happens around every communication round: messages are read back from the device, a diverged
 * model is stopped before it is sent, and the time is measured.
 */

import type { ExchangedVectors } from '../algorithms/types.ts'
import { type Message, readMessage, type VectorKind } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import { copyToMessage, viewAsMessage } from '../compression/device-message.ts'
import { beginExchange, type RoundArray, type RoundMessage } from './communicator.ts'
import type { PendingLosses } from './losses.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { TrainerOptions } from './trainer-options.ts'
import { replaceVectors, type VectorRound } from './vector-rounds.ts'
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

  /**
   * Runs a round on dense vectors, and replaces them by its results, which the device adds up.
   * @param factor multiplies what is sent
   */
  async runOnVectors(
    step: number,
    vectors: ExchangedVectors,
    runRound: VectorRound,
    factor = 1,
  ): Promise<void> {
    // A worker that shares the device may use a message after its sender has changed the vector.
    const needsCopy = this.options.communicator.sharesDevice || factor !== 1
    const toMessage = (vector: Vector) =>
      needsCopy ? copyToMessage(vector, factor) : viewAsMessage(vector)
    await replaceVectors(vectors, toMessage, (parts) =>
      this.runOnMessages(
        step,
        parts.map(({ message }) => message),
        () => runRound(parts),
        (copies) => this.refuseDivergedModel(step, toArrays(parts, copies)),
      ),
    )
    if (!vectors.model || !this.options.restartFrom) return
    const [parameters, state = null] = await Promise.all([
      vectors.model.read(),
      vectors.state?.read(),
    ])
    this.keepModel({ parameters, state })
  }

  /**
   * Runs a round that sends these messages. If they stay on the device, nothing waits for it.
   * @param check gets the messages if they are read
   */
  async runOnMessages<Result>(
    step: number,
    messages: readonly Message[],
    runRound: () => Promise<Result>,
    check?: (copies: Message[]) => void,
  ): Promise<Result> {
    const isOnDevice = messages.some(({ kind }) => kind === 'device')
    // With a lost device, the reads below throw the error that starts its recovery.
    if (this.options.communicator.sharesDevice && !this.device.isLost && isOnDevice)
      return this.measure(runRound)
    // The messages and the loss come in one read-back.
    const copies = await Promise.all(messages.map(readMessage))
    return this.run(step, () => {
      check?.(copies)
      return runRound()
    })
  }

  /**
   * Reads vectors from the device, runs the round on their values, and writes the results back.
   * @param scalars of the algorithm, which take part as the kind `state`, so never as float16
   */
  async runOnArrays(
    step: number,
    vectors: ExchangedVectors,
    runRound: ArrayRound,
    scalars?: Float32Array,
  ): Promise<void> {
    const finish = await beginExchange(vectors, async (arrays) => async () => {
      await this.run(step, () => {
        this.refuseDivergedModel(step, arrays)
        return runRound(scalars ? [...arrays, { kind: 'state', values: scalars }] : arrays)
      })
      const model = findModel(arrays)
      if (model) this.keepModel(model)
    })
    await finish()
  }

  /**
   * Runs a round and measures its time. It first waits for the losses of all steps so far, which
   * throws if one is not finite.
   */
  async run<Result>(step: number, runRound: () => Promise<Result>): Promise<Result> {
    await this.losses.waitForAll(step)
    return this.measure(runRound)
  }

  private async measure<Result>(runRound: () => Promise<Result>): Promise<Result> {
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

  private keepModel(model: Snapshot): void {
    this.device.keepSnapshot(model)
    if (this.options.restartFrom) this.lastAveragedModel = model
  }
}

const toArrays = (parts: readonly RoundMessage[], copies: readonly Message[]): RoundArray[] =>
  copies.flatMap((copy, k) =>
    copy.kind === 'dense' ? [{ kind: parts[k].kind, values: copy.values }] : [],
  )

function findModel(arrays: readonly RoundArray[]): Snapshot | null {
  const findValues = (kind: VectorKind) =>
    arrays.find((array) => array.kind === kind)?.values ?? null
  const parameters = findValues('model')
  return parameters && { parameters, state: findValues('state') }
}
