/*
 * Builds the `StepContext` through which an algorithm gets gradients and talks to other workers
 * (algorithms/types.ts describes each function). To *mix* is to gossip with the neighbors, and to
 * *average* is an all-reduce. *Vectors* are dense and on the device; *messages* may be compressed.
 *
 * Algorithms never see the model's *state*, which is BatchNorm's running statistics and the
 * whitening filters. This file sends it along whenever they exchange the model.
 */

import type { ExchangedVectors, RosterChangeContext, StepContext } from '../algorithms/types.ts'
import {
  type AveragingOptions,
  countScalars,
  type Message,
  type VectorKind,
} from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import type { BatchGradients } from './batch-gradients.ts'
import { beginExchange, tradeModelSums } from './communicator.ts'
import type { Counters } from './counters.ts'
import type { PendingLosses } from './losses.ts'
import type { ModelState } from './model-state.ts'
import { findParticipation, isIdleAt } from './participation.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { ArrayRound, RoundRunner } from './round-runner.ts'
import { computeLearningRate } from './schedule.ts'
import type { TrainerOptions } from './trainer-options.ts'
import { averageVectors } from './vector-rounds.ts'

export interface StepParts {
  options: TrainerOptions
  device: RecoverableDevice
  modelState: ModelState
  gradients: BatchGradients
  rounds: RoundRunner
  losses: PendingLosses
  counters: Counters
}

/** With partial participation, only some workers contribute to an average. All receive it. */
interface Contributors {
  /** Absent: all workers. */
  ranks?: number[]
  includesSelf: boolean
}

export class StepContexts {
  /** Finishes the gossip round that `beginMix` started last. Calling it again does no harm. */
  private pendingMix: (() => Promise<void>) | null = null

  constructor(private readonly parts: StepParts) {}

  create(step: number): StepContext {
    const { options, device, modelState, gradients, rounds } = this.parts
    const { communicator, config, batches, worker } = options
    const { rank, size } = communicator
    const learningRate = computeLearningRate(config, step, batches.batchesPerEpoch)
    const participation = findParticipation(config, communicator, step)
    const takesPart = participation?.includesThisWorker ?? true
    const contributors = { ranks: participation?.ranks, includesSelf: takesPart }
    const isIdle = isIdleAt(config, { rank, size, worker }, step)
    return {
      rank,
      size,
      step,
      learningRate,
      participation,
      isIdle,
      gradient: async (parameters) =>
        isIdle ? device.gradient.zero() : gradients.compute(parameters, step, learningRate),

      neighbors: () => communicator.neighbors(),
      weights: () => communicator.weights(),
      mix: (vectors) => this.mix(step, modelState.attachTo(vectors)),
      beginMix: (vectors) => this.beginMix(step, vectors),
      mixMessages: (messages, kinds) =>
        rounds.runOnMessages(step, messages, () =>
          communicator.mixMessages(kinds ?? 'model', messages),
        ),
      mixSideData: () => this.mixState(step, modelState.separatelySentState),

      average: (vectors, algorithmScalars) =>
        this.average(step, contributors, vectors, algorithmScalars),
      averageMessage: (message, averaging) =>
        this.averageMessage(step, contributors, message, averaging),
      averageSideData: (algorithmScalars) =>
        this.averageSideData(step, contributors, algorithmScalars),

      // To *trade* is to send each neighbor something else, and to get theirs uncombined.
      tradeMessages: (messages, kind = 'model') =>
        rounds.run(step, () => communicator.tradeMessages(kind, messages)),
      trade: async (modelSums) => {
        const received = await rounds.run(step, () => tradeModelSums(communicator, modelSums))
        // RelaySGD's sums of models lack the state, so that is gossiped along the same edges.
        await this.mixState(step, device.current.runner.state)
        return received
      },
    }
  }

  /**
   * Creates the context for *settling*, in which an algorithm repairs its state after workers have
   * come or gone. There, all workers contribute equally to an average.
   * @param averageOverStayed averages over the workers that were in the run before the change
   */
  createForSettling(step: number, averageOverStayed: ArrayRound): RosterChangeContext {
    const { options, modelState, rounds } = this.parts
    this.pendingMix = null
    return {
      ...this.create(step),
      makeEqualOnAllWorkers: (vectors) =>
        rounds.runOnArrays(step, modelState.attachTo(vectors), averageOverStayed),
      average: (algorithmVectors, algorithmScalars) => {
        const vectors = modelState.attachTo(algorithmVectors)
        this.countServerTraffic(vectors, { includesSelf: true })
        const averageEqually: ArrayRound = (arrays) => options.communicator.average(arrays)
        return rounds.runOnArrays(step, vectors, averageEqually, algorithmScalars)
      },
    }
  }

  // --- gossip ---

  private mix(step: number, vectors: ExchangedVectors): Promise<void> {
    const { options, rounds } = this.parts
    return rounds.runOnVectors(step, vectors, (parts) => options.communicator.mixVectors(parts))
  }

  /**
   * Overlaps communication with computing: sends now, and returns the function that receives and
   * mixes.
   */
  private async beginMix(step: number, vectors: ExchangedVectors): Promise<() => Promise<void>> {
    const { options, device, rounds } = this.parts
    const receiveAndWriteBack = await beginExchange(vectors, async (arrays) => {
      const receive = await rounds.run(step, () => {
        rounds.refuseDivergedModel(step, arrays)
        return options.communicator.beginMix(arrays)
      })
      return () => rounds.run(step, receive)
    })
    this.pendingMix = callOnlyOnce(receiveAndWriteBack)
    return async () => {
      await this.finishPendingMix()
      // The running statistics have changed since the model was sent, so they get their own round.
      await this.mixState(step, device.current.runner.state)
    }
  }

  /** Only one round can be under way, so an evaluation or a calibration calls this first. */
  async finishPendingMix(): Promise<void> {
    await this.pendingMix?.()
  }

  private async mixState(step: number, state: Vector | null): Promise<void> {
    if (state) await this.mix(step, { state })
  }

  // --- all-reduce ---

  /** @param algorithmScalars scalars of the algorithm, which are averaged in the same round */
  private average(
    step: number,
    contributors: Contributors,
    algorithmVectors: ExchangedVectors,
    algorithmScalars?: Float32Array,
  ): Promise<void> {
    const { options, modelState, rounds } = this.parts
    const { communicator, weight } = options
    const vectors = modelState.attachTo(algorithmVectors)
    this.countServerTraffic(vectors, contributors)
    const settings = { scalars: algorithmScalars, weight, ranks: contributors.ranks }
    return rounds.runOnVectors(
      step,
      vectors,
      (parts) => averageVectors(communicator, parts, settings),
      weight,
    )
  }

  private async averageMessage(
    step: number,
    { ranks, includesSelf }: Contributors,
    message: Message,
    { kind = 'gradient', ...averaging }: AveragingOptions & { kind?: VectorKind } = {},
  ): Promise<Message> {
    const { options, rounds, counters } = this.parts
    const mean = await rounds.runOnMessages(step, [message], () =>
      options.communicator.averageMessage(kind, message, { ...averaging, of: ranks }),
    )
    const uploadedScalarCount = includesSelf ? countScalars(message) : 0
    const downloadedScalarCount = options.denseDown ? message.size : countScalars(mean)
    counters.countServerScalars(uploadedScalarCount, downloadedScalarCount)
    return mean
  }

  /**
   * An algorithm that sends compressed updates sends no dense model. This averages the *side data*
   * that would have traveled with one: the model's state, and the algorithm's scalars.
   * @returns this worker's weight divided by the mean weight, with which it scales its update
   */
  private async averageSideData(
    step: number,
    contributors: Contributors,
    algorithmScalars: Float32Array = new Float32Array(),
  ): Promise<number> {
    const { weight } = this.parts.options
    const state = this.parts.modelState.separatelySentState
    const hasNothingToSend = !state && algorithmScalars.length === 0 && weight === undefined
    if (hasNothingToSend) return 1
    // The weighted mean of 1 / w is sum(w / w) / sum(w), which is 1 / mean(w).
    const scalars = Float32Array.of(1 / (weight ?? 1), ...algorithmScalars)
    await this.average(step, contributors, state ? { state } : {}, scalars)
    const inverseMeanWeight = scalars[0]
    algorithmScalars.set(scalars.subarray(1))
    return weight === undefined ? 1 : weight * inverseMeanWeight
  }

  /**
   * Counts what a parameter server would receive and send, which is how papers state their cost.
   */
  private countServerTraffic(vectors: ExchangedVectors, { includesSelf }: Contributors): void {
    const scalarCount = Object.values(vectors).reduce((sum, vector) => sum + vector.size, 0)
    this.parts.counters.countServerScalars(includesSelf ? scalarCount : 0, scalarCount)
  }
}

function callOnlyOnce(work: () => Promise<void>): () => Promise<void> {
  let result: Promise<void> | undefined
  return () => {
    result ??= work()
    return result
  }
}
