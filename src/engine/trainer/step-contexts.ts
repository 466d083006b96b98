import { stepsPerRound } from '../algorithms/index.ts'
import type { Exchanged, SettlingContext, StepContext } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import { scalarCount, type VectorKind } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import { dpSgdOf, shareOfNoise } from '../protection/privacy.ts'
import { roundUp } from '../settings/rounds.ts'
import { beginExchange, exchangeVectors, type RoundArray, tradeCounted, weightedAverage, withNumbers } from './communicator.ts'
import { noisyGradient } from './dp-sgd.ts'
import { finishGradient } from './gradient.ts'
import type { Losses } from './losses.ts'
import { frozenModeAt, type ModelState } from './model-state.ts'
import { participationAt, restsAt } from './participation.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import { learningRateAt } from './schedule.ts'
import type { Tally } from './tally.ts'
import type { TrainerParts } from './trainer.ts'
import type { Snapshot } from './worker-state.ts'

/** Creates the StepContext that a worker's algorithm gets at each step, with gradients and rounds that are timed and counted. */
export class StepContexts {
  /** time taken by the rounds of this step */
  times = noTimes()
  /** the model after the last global average, kept only for runs with masks; null before the first */
  averaged: Snapshot | null = null
  private readonly copied = new Map<VectorKind, Float32Array>()
  /** Before this step, DP-SGD's gradients are pure noise. */
  private blindUntil = 0
  /** Ends a mixing that has begun. This must happen before anything else is exchanged; calling it again does nothing. */
  endMix: () => Promise<void> = async () => {}

  constructor(
    private readonly parts: TrainerParts,
    private readonly device: RecoverableDevice,
    private readonly state: ModelState,
    private readonly losses: Losses,
    private readonly tally: Tally,
  ) {}

  at(step: number): StepContext {
    const { communicator, config, batches, worker } = this.parts
    const participation = participationAt(config, communicator, step)
    const rests = restsAt(config, { rank: communicator.rank, size: communicator.size, worker }, step)
    const communicate = <T>(round: () => Promise<T>) => this.communicate(step, round)
    const learningRate = learningRateAt(config, step, batches.batchesPerEpoch)
    return {
      rank: communicator.rank,
      size: communicator.size,
      step,
      learningRate,
      participation,
      rests,
      gradient: async (at) => {
        const { gradient, now } = this.device
        if (rests) return gradient.zero()
        const compute = this.gradientOfBatch.bind(this, step)
        await (now.own ? now.own.learn(at, gradient, learningRate, compute) : compute(now.runner, at, gradient))
        return gradient
      },
      mix: (exchanged) => {
        const [vectors, shared] = [this.state.beside(exchanged), this.sharedNow()]
        if (shared) return this.timed(() => shared.device.mix(shared.rounds, vectors))
        return this.exchange(step, vectors, (arrays) => communicator.mix(arrays))
      },
      beginMix: async (vectors) => {
        const end = await beginExchange(vectors, async (arrays) => {
          const endRound = await communicate(() => {
            this.check(step, arrays)
            return communicator.beginMix(arrays)
          })
          return () => communicate(endRound)
        })
        let ended: Promise<void> | null = null
        this.endMix = () => {
          ended ??= end()
          return ended
        }
        return async () => {
          await this.endMix()
          // Running statistics have changed since the model was sent.
          await this.mixState(step)
        }
      },
      average: (exchanged, numbers) => {
        const [vectors, shared] = [this.countedAtServer(exchanged, participation?.own), this.sharedNow()]
        const [{ weight }, of] = [this.parts, participation?.ranks]
        if (shared && !numbers && config.aggregation !== 'ring')
          return this.timed(() => shared.device.average(shared.rounds, vectors, weight, of))
        return this.exchangeWith(step, vectors, numbers, (arrays) => weightedAverage(communicator, arrays, weight, of))
      },
      averageMessage: async (message, { kind = 'gradient', ...how } = {}) => {
        const mean = await communicate(() => communicator.averageMessage(kind, message, { ...how, of: participation?.ranks }))
        this.tally.countAtServer(
          participation?.own === false ? 0 : scalarCount(message),
          this.parts.denseDown ? message.size : scalarCount(mean),
        )
        return mean
      },
      averageRest: async (numbers = new Float32Array()) => {
        const { weight } = this.parts
        const state = this.state.alone
        if (!state && numbers.length === 0 && weight === undefined) return 1
        // The weighted mean of 1 / weight is 1 over the mean weight.
        const all = Float32Array.of(1 / (weight ?? 1), ...numbers)
        const vectors = this.countedAtServer(state ? { state } : {}, participation?.own)
        await this.exchangeWith(step, vectors, all, (arrays) => weightedAverage(communicator, arrays, weight, participation?.ranks))
        numbers.set(all.subarray(1))
        return weight === undefined ? 1 : weight * all[0]
      },
      mixRest: () => this.mixState(step, this.state.alone),
      mixMessages: (messages, kinds) => communicate(() => communicator.mixMessages(kinds ?? 'model', messages)),
      neighbors: () => communicator.neighbors(),
      weights: () => communicator.weights(),
      tradeMessages: (messages, kind = 'model') => communicate(() => communicator.tradeMessages(kind, messages)),
      trade: async (messages) => {
        const received = await communicate(() => tradeCounted(communicator, messages))
        // Relayed sums do not contain the state, so it is gossiped along the same edges.
        await this.mixState(step)
        return received
      },
    }
  }

  /**
   * For a worker that has been away, and does not remember which batches it has used since its state was stored. It skips all up to this step. It may
   * have sent the next round too, so with DP-SGD it does not learn from that round's examples again.
   */
  rejoinAt(step: number): void {
    const { config, batches } = this.parts
    batches.skipTo?.(step)
    this.blindUntil = roundUp(config, step + 1) + config.maxStaleRounds * stepsPerRound(config)
  }

  /** Returns the context for a new roster. `averageOfStayed` averages over the workers that were in the previous one. */
  settlingAt(step: number, averageOfStayed: (arrays: RoundArray[]) => Promise<void>): SettlingContext {
    this.endMix = async () => {}
    return {
      ...this.at(step),
      average: (vectors, numbers) =>
        this.exchangeWith(step, this.countedAtServer(vectors), numbers, (arrays) => this.parts.communicator.average(arrays)),
      makeCommon: (vectors) => this.exchange(step, this.state.beside(vectors), averageOfStayed),
    }
  }

  /** What combines vectors on the GPU, if it can. After a lost device, the way through the host throws what the trainer needs to hear. */
  private sharedNow(): TrainerParts['shared'] {
    const { shared, communicator } = this.parts
    return this.device.gradient.gpu && !this.device.isLost && communicator.settled ? shared : undefined
  }

  /** Returns the vectors of an average. @param uploads whether this worker's part counts. Workers that rest only receive the average. */
  private countedAtServer(exchanged: Exchanged, uploads = true): Exchanged {
    const vectors = this.state.beside(exchanged)
    const scalars = Object.values(vectors).reduce((sum, vector) => sum + vector.size, 0)
    this.tally.countAtServer(uploads ? scalars : 0, scalars)
    return vectors
  }

  /** Copies the vectors of an average to the host, for somebody else who averages them. The next call uses the memory again. */
  async copies(exchanged: Exchanged): Promise<RoundArray[]> {
    const vectors = Object.entries(this.state.beside(exchanged)) as [VectorKind, Vector][]
    const arrays = await Promise.all(vectors.map(async ([kind, vector]) => ({ kind, values: await vector.read(this.copied.get(kind)) })))
    for (const { kind, values } of arrays) this.copied.set(kind, values)
    return arrays
  }

  /** Does a round with the vectors and numbers of an average. */
  exchangeWith(step: number, vectors: Exchanged, numbers: Float32Array | undefined, round: (arrays: RoundArray[]) => Promise<void>) {
    return this.exchange(step, this.state.beside(vectors), (arrays) => withNumbers(arrays, numbers, round))
  }

  /** Writes the gradient of the next batch. */
  private async gradientOfBatch(step: number, runner: ModelRunner, at: Vector, into: Vector): Promise<void> {
    const { config, communicator, randomness, batches } = this.parts
    const batch = batches.take()
    const noise = dpSgdOf(config)
    const share = noise ? shareOfNoise(config, communicator.size) : 1
    if (noise) {
      const deviation = noise.noise * noise.clip * share
      await noisyGradient(runner, at, batch, into, {
        clip: noise.clip,
        isBlind: step < this.blindUntil,
        deviation,
        random: randomness(step),
      })
    } else await runner.gradient(at, { ...batch, mode: frozenModeAt(config, step) }, into)
    this.losses.renew()
    // Only the sum over the workers has all of the noise, so nothing but linear maps may come before it.
    await finishGradient(into, at, runner.model, share < 1 ? { ...config, clipNorm: 0 } : config)
  }

  private async mixState(step: number, state = this.device.now.runner.state): Promise<void> {
    if (state) await exchangeVectors({ state }, (arrays) => this.communicate(step, () => this.parts.communicator.mix(arrays)))
  }

  /** Exchanges dense vectors. If the model is among them, it is on the host anyway, so the copy for a lost device costs nothing. */
  private exchange(step: number, vectors: Exchanged, round: (arrays: RoundArray[]) => Promise<void>): Promise<void> {
    const exchanged = exchangeVectors(vectors, async (arrays) => {
      await this.communicate(step, () => {
        this.check(step, arrays)
        return round(arrays)
      })
      const parameters = valuesOf(arrays, 'model')
      if (!parameters) return
      const model = { parameters, state: valuesOf(arrays, 'state') }
      this.device.keep(model)
      if (this.parts.restartFrom) this.averaged = model
    })
    // The GPU is already sending the vectors. Asking for the loss now means waiting once instead of twice.
    if (!this.losses.isKnown) void this.losses.ofGradient()
    return exchanged
  }

  /** Throws if the model is among these vectors and has diverged. */
  check(step: number, arrays: readonly RoundArray[]): void {
    const parameters = valuesOf(arrays, 'model')
    if (parameters) this.losses.check(step, parameters, valuesOf(arrays, 'state'))
  }

  /** Does a round through the host. Waits for all losses first, so that a diverged model is not sent. */
  private async communicate<T>(step: number, round: () => Promise<T>): Promise<T> {
    await this.losses.know(step)
    return this.timed(round)
  }

  private async timed<T>(round: () => Promise<T>): Promise<T> {
    const { communicator } = this.parts
    const before = communicator.roundTimes()
    const start = performance.now()
    const result = await round()
    const after = communicator.roundTimes()
    this.times.exchangeMs += performance.now() - start
    for (const part of ['writeMs', 'sendMs', 'waitMs', 'decodeMs'] as const) this.times[part] += after[part] - before[part]
    return result
  }
}

export const noTimes = () => ({ exchangeMs: 0, writeMs: 0, sendMs: 0, waitMs: 0, decodeMs: 0 })

const valuesOf = (arrays: readonly RoundArray[], kind: VectorKind) => arrays.find((array) => array.kind === kind)?.values ?? null
