/*
 * Cross-device federated learning. A round samples many clients, which the workers divide among
 * themselves and simulate one after the other. Each client begins with the global model, trains on
 * its own images, and adds its update to a sum, so that 10,000 clients need no more memory than 10.
 *
 * The algorithm is the same object as without clients. Where it asks for an average, a client's
 * *turn* is over: its vectors go into the sum, and the algorithm's memory is rolled back. Finally
 * the algorithm takes the server's step, with a zero gradient and the average over all clients.
 * Sums are in fixed point, so the model is bitwise equal for any number of workers.
 */

import type { ExchangedVectors, StepContext } from '../algorithms/types.ts'
import { countScalars, type VectorKind } from '../base/message.ts'
import { createNormalSampler } from '../base/random.ts'
import { computeMean, squaredDistance } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import { createCompressor } from '../compression/index.ts'
import { assignClientsToWorker, type SampledClient } from '../data/clients.ts'
import { findDifferentialPrivacy } from '../protection/privacy.ts'
import { LAST_STEP, takeTurn } from './client-turn.ts'
import { averageWithNumbers, type RoundArray } from './communicator.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { StepContexts, StepParts } from './step-contexts.ts'
import type { SimulatedClients } from './trainer-options.ts'

/** value of 1 in a sum */
const UNIT = 2 ** 32

/** Shorter rounds need no progress of their own. */
const LONG_ROUND_MS = 2_000
const PROGRESS_INTERVAL_MS = 500

type ClientStates = Record<string, Float32Array>

/** What all clients of a round have in common, and what they add up. */
interface Round {
  number: number
  context: StepContext
  privacy: ReturnType<typeof findDifferentialPrivacy>
  /** The share of a client in the sums. */
  getShare(turn: SampledClient): number
  /**
   * With clipping: the longest update, and the vectors with which a client begins, by what they
   * hold. Those that are not here begin at zero.
   */
  clipping: {
    norm: number
    start: { model: Float32Array } & Partial<Record<VectorKind, Float32Array | null>>
  } | null
  /** With compression: the common model. */
  common: Vector | null
  sums: FixedPointSums
  losses: Promise<number>[]
  /** what this round's clients keep until they take part again */
  kept: ClientStates
}

export class ClientRounds {
  /**
   * what clients keep until they take part again, and the memory in which it is saved with the
   * worker
   */
  private clientStates: { memory: unknown; clients: { value: ClientStates } } | null = null

  /** Reused for every client's update. */
  private readonly readBuffers = new Map<VectorKind, Float32Array>()

  constructor(
    private readonly parts: StepParts,
    private readonly clients: SimulatedClients,
    private readonly contexts: StepContexts,
    private readonly isStopped: () => boolean,
  ) {}

  /**
   * To be called when workers come or go: clients then move to other workers, which do not have
   * their states.
   */
  forgetClientStates(): void {
    this.getClientStates(this.parts.device.current.memory).value = {}
  }

  /**
   * Trains this worker's clients of a round, and takes the step that all of them make together.
   * `loss` is their mean loss, null if there were none.
   */
  async trainRound(number: number): Promise<{ loss: Promise<number> | null }> {
    const { batches, kept } = this.clients
    const { memory, runner } = this.parts.device.current
    const { config, communicator } = this.parts.options
    const context = this.contexts.create(number)
    const drawn =
      config.candidates > 0
        ? await this.chooseByHighestLoss(batches.sampleCandidates(number, config.candidates))
        : batches.sampleParticipants(number)
    if (drawn.length === 0 && !findDifferentialPrivacy(config)) return { loss: null }

    const stored = this.getClientStates(memory)
    memory.setRestorePoint()
    const state = runner.state && (await runner.state.read())
    const round = await this.beginRound(number, context, drawn, state)
    const restoreGlobalModel = () => {
      memory.rollBack()
      if (state) runner.state?.write(state)
    }
    const turns = assignClientsToWorker(drawn, communicator, { keepWorkers: kept.length > 0 })
    const reportProgress = this.createProgressReporter(number, turns.length)
    try {
      for (const [before, turn] of turns.entries()) {
        await yieldToMessages()
        if (this.isStopped()) return { loss: null }
        restoreGlobalModel()
        await this.trainClient(round, turn, stored.value, (fraction) =>
          reportProgress(before + fraction),
        )
      }
    } finally {
      restoreGlobalModel()
      round.common?.dispose()
    }
    await this.takeServerStep(round, drawn.length)
    if (kept.length > 0) stored.value = { ...stored.value, ...round.kept }
    const losses = round.clipping
      ? (await Promise.all(round.losses)).filter(Number.isFinite)
      : round.losses
    return { loss: losses.length === 0 ? null : Promise.all(losses).then(computeMean) }
  }

  private async beginRound(
    number: number,
    context: StepContext,
    drawn: readonly SampledClient[],
    state: Float32Array | null,
  ): Promise<Round> {
    const { config } = this.parts.options
    const { algorithm, memory } = this.parts.device.current
    const privacy = findDifferentialPrivacy(config)
    // With differential privacy, no client may count more than others, and one without images
    // counts as one that has learned nothing.
    const getWeight = ({ images }: SampledClient) =>
      this.clients.isWeighted && !privacy ? images : 1
    const totalWeight = privacy
      ? config.clientsPerRound
      : drawn.reduce((sum, turn) => sum + getWeight(turn), 0)
    const norm = privacy ? privacy.clip : config.clipClients
    return {
      number,
      context: {
        ...context,
        participation: {
          share: (privacy ? config.clientsPerRound : drawn.length) / config.clients,
          own: true,
        },
      },
      privacy,
      getShare: (turn) => getWeight(turn) / totalWeight,
      clipping: norm > 0 ? { norm, start: { model: await algorithm.model.read(), state } } : null,
      common: config.compressUpdates ? memory.space.zeros().set(algorithm.model) : null,
      sums: new FixedPointSums(),
      losses: [],
      kept: {},
    }
  }

  /** @param stored what all clients have kept from earlier rounds */
  private async trainClient(
    round: Round,
    turn: SampledClient,
    stored: ClientStates,
    onProgress: (fraction: number) => void,
  ): Promise<void> {
    const { algorithm, memory } = this.parts.device.current
    const kept = this.clients.kept.map((name) => ({ name, key: `${name} ${turn.client}` }))
    for (const { name, key } of kept)
      if (stored[key]) memory.findVector(name)?.write(stored[key])
      else memory.findVector(name)?.zero()
    const gradient: StepContext['gradient'] = async (at) => {
      const g = await round.context.gradient(at)
      round.losses.push(this.parts.losses.readLastLoss())
      return g
    }
    let clippingFactor = 1
    const steps = await this.clients.batches.beginClient(turn.client, round.number)
    await takeTurn(algorithm, { ...round.context, gradient }, steps, {
      send: async (vectors, numbers) => {
        clippingFactor = await this.addUpdate(round, turn, vectors, numbers)
      },
      onStep: (done) => onProgress(done / steps),
    })
    for (const { name, key } of kept) {
      const own = await memory.findVector(name)?.read()
      if (own) round.kept[key] = scaleUpdate(own, stored[key], clippingFactor)
    }
  }

  /**
   * Compresses and clips what a client sends, and adds it to the sums. Returns the share of its
   * update that clipping has left.
   */
  private async addUpdate(
    round: Round,
    turn: SampledClient,
    vectors: ExchangedVectors,
    numbers?: Float32Array,
  ): Promise<number> {
    const { privacy, common, clipping } = round
    if (privacy && numbers)
      throw new Error(
        `${this.parts.options.config.algorithm.id} sends numbers that noise does not hide; name it in engine/protection/privacy.ts`,
      )
    const savedScalars =
      common && vectors.model
        ? await this.compress(vectors.model, common, turn.client, round.number)
        : 0
    const arrays = await this.readBack(vectors)
    const clippingFactor = clipping
      ? computeClippingFactor(clipping.norm, arrays[0].values, clipping.start.model)
      : 1
    if (clipping)
      for (const { kind, values } of arrays)
        scaleUpdate(values, clipping.start[kind], clippingFactor)
    else this.parts.rounds.refuseDivergedModel(round.number, arrays)
    if (numbers) arrays.push({ kind: 'state', values: numbers })
    round.sums.add(arrays, round.getShare(turn))
    const scalars = arrays.reduce((sum, { values }) => sum + values.length, 0)
    this.parts.counters.countServerScalars(scalars - savedScalars, scalars)
    return clippingFactor
  }

  private async readBack(exchanged: ExchangedVectors): Promise<RoundArray[]> {
    const vectors = Object.entries(this.parts.modelState.attachTo(exchanged)) as [
      VectorKind,
      Vector,
    ][]
    const arrays = await Promise.all(
      vectors.map(async ([kind, vector]) => ({
        kind,
        values: await vector.read(this.readBuffers.get(kind)),
      })),
    )
    for (const { kind, values } of arrays) this.readBuffers.set(kind, values)
    return arrays
  }

  /**
   * The algorithm steps once more, with a zero gradient, and gets the average over the clients of
   * all workers.
   */
  private async takeServerStep(
    { number, context, privacy, clipping, sums }: Round,
    drawn: number,
  ): Promise<void> {
    const { config, communicator } = this.parts.options
    // One worker adds the noise for all, and the unchanged model for each client without images.
    if (privacy && clipping && communicator.rank === 0) {
      const draw = createNormalSampler(
        this.parts.options.randomness(number),
        (privacy.noise * privacy.clip) / config.clientsPerRound,
      )
      const idle = 1 - drawn / config.clientsPerRound
      sums.add(
        [{ kind: 'model', values: clipping.start.model.map((value) => idle * value + draw()) }],
        1,
      )
    }
    // A client that has diverged has been left out, so its loss must not end the run.
    if (clipping) this.parts.losses.skipLastCheck()
    const { rounds, modelState } = this.parts
    const replaceByClientMeans = async (arrays: RoundArray[]) => {
      const ownSums = arrays.map(({ kind, values }, index) => ({
        kind,
        integers: sums.at(index, values.length),
      }))
      const means = await communicator.sumFixedPoint(ownSums)
      for (const [index, { values }] of arrays.entries()) values.set(means[index])
    }
    await this.parts.device.current.algorithm.step({
      ...context,
      step: LAST_STEP,
      isIdle: true,
      participation: context.participation && { ...context.participation, own: false },
      gradient: async () => this.parts.device.gradient.zero(),
      average: (vectors, numbers) =>
        rounds.runOnVectors(number, modelState.attachTo(vectors), (arrays) =>
          averageWithNumbers(arrays, numbers, replaceByClientMeans),
        ),
    })
  }

  /**
   * x = common + compress(x - common), as in FedPAQ (Reisizadeh et al. 2020). There is no error
   * feedback, because a client may never take part again.
   * @returns how many floats that saves
   */
  private async compress(
    x: Vector,
    common: Vector,
    client: number,
    round: number,
  ): Promise<number> {
    const { compressor, valueBits, seed } = this.parts.options.config
    const place = {
      size: x.size,
      tensors: this.parts.device.current.runner.model.parameters.map(({ size }) => size),
      seed,
      worker: client,
    }
    const sent = await createCompressor(compressor, place, valueBits).compress(
      x.add(-1, common),
      round,
    )
    x.set(common).addMessage(1, sent)
    // The scales of quantized values count too.
    const scales =
      'values' in sent && sent.codes
        ? sent.codes.length / 4 - (sent.values.length * valueBits) / 32
        : 0
    return Math.floor(x.size - countScalars(sent) - scales)
  }

  /**
   * Returns a function that reports now and then how many clients have trained, if the round takes
   * long.
   */
  private createProgressReporter(round: number, of: number): (learned: number) => void {
    const { worker: rank, onInsight } = this.parts.options
    let nextMs = performance.now() + LONG_ROUND_MS
    return (learned) => {
      const nowMs = performance.now()
      if (nowMs < nextMs) return
      nextMs = learned === of ? Number.POSITIVE_INFINITY : nowMs + PROGRESS_INTERVAL_MS
      onInsight?.({ type: 'clients', rank, round, learned, of })
    }
  }

  /** Asks clients for the loss of the common model, and chooses those with the highest. */
  private async chooseByHighestLoss(
    candidates: readonly SampledClient[],
  ): Promise<SampledClient[]> {
    const { config, communicator } = this.parts.options
    const { algorithm, runner } = this.parts.device.current
    const integers = new Float64Array(candidates.length)
    for (const turn of assignClientsToWorker(candidates, communicator, { keepWorkers: false })) {
      await yieldToMessages()
      let loss = 0
      for await (const batch of this.clients.batches.readUnaugmented(
        turn.client,
        runner.evaluationBatch,
      ))
        loss += (await runner.evaluate(algorithm.model, batch)).lossSum
      integers[candidates.indexOf(turn)] = Math.round((loss / turn.images) * UNIT)
    }
    const [losses] = await communicator.sumFixedPoint([{ kind: 'evaluation', integers }])
    return candidates
      .map((turn, i) => ({ turn, loss: losses[i] }))
      .sort((a, b) => b.loss - a.loss || a.turn.client - b.turn.client)
      .slice(0, config.clientsPerRound)
      .map(({ turn }) => turn)
      .sort((a, b) => a.client - b.client)
  }

  private getClientStates(memory: TrainerMemory): { value: ClientStates } {
    if (this.clientStates?.memory !== memory)
      this.clientStates = { memory, clients: memory.value<ClientStates>('clients', {}) }
    return this.clientStates.clients
  }
}

type TrainerMemory = RecoverableDevice['current']['memory']

/**
 * The factor that clips a client's update to this norm (McMahan et al. 2018). It is 0 for a model
 * that is not finite.
 */
function computeClippingFactor(maxNorm: number, model: Float32Array, start: Float32Array): number {
  const length = Math.sqrt(squaredDistance(model, start))
  return Number.isFinite(length) ? Math.min(1, maxNorm / length) : 0
}

/** values = start + share (values - start). Without `start`, that is zero. */
function scaleUpdate(
  values: Float32Array,
  start: Float32Array | null | undefined,
  share: number,
): Float32Array {
  if (share === 1) return values
  for (let k = 0; k < values.length; k++) {
    const from = start ? start[k] : 0
    // Zero times infinity would be no number.
    values[k] = share === 0 ? from : from + share * (values[k] - from)
  }
  return values
}

/** Sums of arrays as whole numbers, in float64, which has them exactly. */
class FixedPointSums {
  private readonly sums: Float64Array[] = []

  add(arrays: readonly RoundArray[], share: number): void {
    for (const [a, { values }] of arrays.entries()) {
      const sum = this.at(a, values.length)
      const factor = share * UNIT
      // Math.round would take six times as long.
      for (let k = 0; k < sum.length; k++) sum[k] += Math.floor(factor * values[k] + 0.5)
    }
  }

  /** Returns the sum of these arrays; zeros if nobody has added any. */
  at(array: number, length: number): Float64Array {
    this.sums[array] ??= new Float64Array(length)
    return this.sums[array]
  }
}
