/*
 * Cross-device federated learning. A round samples many *clients* (devices with a few examples
 * each), which the workers divide among themselves and simulate one after the other. In its *turn*,
 * a client begins with the global model, trains on its own images, and adds its update to a sum. So
 * 10,000 clients need no more memory than 10.
 *
 * The algorithm is the same object as in a run without clients. When it asks for an average, the
 * turn ends: the client's vectors go into the sum, and the algorithm's memory is rolled back.
 * Finally the algorithm takes the server's step, with a zero gradient and the average over all
 * clients. Sums are in fixed point, so the model is bitwise equal for any number of workers.
 */

import type { ExchangedVectors, StepContext } from '../algorithms/types.ts'
import { countScalars, listEntries, readMessage, type VectorKind } from '../base/message.ts'
import { createNormalSampler } from '../base/random.ts'
import { computeMean, squaredDistance } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import { createCompressor } from '../compression/index.ts'
import { assignClientsToWorker, type SampledClient } from '../data/clients.ts'
import { findDifferentialPrivacy } from '../protection/privacy.ts'
import { LAST_STEP, takeTurn } from './client-turn.ts'
import type { RoundArray } from './communicator.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { StepContexts, StepParts } from './step-contexts.ts'
import type { SimulatedClients } from './trainer-options.ts'

/** The integer that stands for 1 in a fixed-point sum. */
const FIXED_POINT_SCALE = 2 ** 32

/** Progress within a round is reported only once the round has taken this long. */
const LONG_ROUND_MS = 2_000
const PROGRESS_INTERVAL_MS = 500

/**
 * The vectors that clients keep until they take part again, such as control variates. A key is the
 * vector's name and the client's number.
 */
type ClientStates = Record<string, Float32Array>

/** What all clients of a round have in common, and what they add up. */
interface Round {
  roundIndex: number
  context: StepContext
  privacy: ReturnType<typeof findDifferentialPrivacy>
  /** Returns a client's weight in the average. */
  getShare(participant: SampledClient): number
  /**
   * Null unless updates are clipped. `norm` is the largest allowed norm of an update. `start` has
   * the values with which each client begins, by kind of vector; other kinds begin at zero.
   */
  clipping: {
    norm: number
    start: { model: Float32Array } & Partial<Record<VectorKind, Float32Array | null>>
  } | null
  /** A copy of the global model. Null unless updates are compressed. */
  globalModel: Vector | null
  sums: FixedPointSums
  losses: Promise<number>[]
  /** The states of this round's clients after their turns. */
  newClientStates: ClientStates
}

export class ClientRounds {
  /**
   * The clients' states are stored in the algorithm's memory, so that they are saved with the
   * worker. `memory` is the one in which they were stored, which shows whether it has been replaced
   * since.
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
   * Trains this worker's clients of a round, and takes the server's step with the other workers.
   * `loss` is the mean loss of this worker's clients, or null if it had none.
   */
  async trainRound(roundIndex: number): Promise<{ loss: Promise<number> | null }> {
    const { batches, persistentVectorNames } = this.clients
    const { memory, runner } = this.parts.device.current
    const { config, communicator } = this.parts.options
    const context = this.contexts.create(roundIndex)
    const participants =
      config.candidates > 0
        ? await this.chooseByHighestLoss(batches.sampleCandidates(roundIndex, config.candidates))
        : batches.sampleParticipants(roundIndex)
    if (participants.length === 0 && !findDifferentialPrivacy(config)) return { loss: null }

    const storedStates = this.getClientStates(memory)
    memory.setRestorePoint()
    const modelState = runner.state && (await runner.state.read())
    const round = await this.beginRound(roundIndex, context, participants, modelState)
    const restoreGlobalModel = () => {
      memory.rollBack()
      if (modelState) runner.state?.write(modelState)
    }
    const ownParticipants = assignClientsToWorker(participants, communicator, {
      keepWorkers: persistentVectorNames.length > 0,
    })
    const reportProgress = this.createProgressReporter(roundIndex, ownParticipants.length)
    try {
      for (const [finishedCount, participant] of ownParticipants.entries()) {
        await yieldToMessages()
        if (this.isStopped()) return { loss: null }
        restoreGlobalModel()
        await this.trainClient(round, participant, storedStates.value, (fraction) =>
          reportProgress(finishedCount + fraction),
        )
      }
    } finally {
      restoreGlobalModel()
      round.globalModel?.dispose()
    }
    await this.takeServerStep(round, participants.length)
    if (persistentVectorNames.length > 0)
      storedStates.value = { ...storedStates.value, ...round.newClientStates }
    const losses = round.clipping
      ? (await Promise.all(round.losses)).filter(Number.isFinite)
      : round.losses
    return { loss: losses.length === 0 ? null : Promise.all(losses).then(computeMean) }
  }

  private async beginRound(
    roundIndex: number,
    context: StepContext,
    participants: readonly SampledClient[],
    modelState: Float32Array | null,
  ): Promise<Round> {
    const { config } = this.parts.options
    const { algorithm, memory } = this.parts.device.current
    const privacy = findDifferentialPrivacy(config)
    // With differential privacy, all clients have the same weight. A client without images counts
    // as a zero update.
    const getWeight = ({ images }: SampledClient) =>
      this.clients.isWeighted && !privacy ? images : 1
    const totalWeight = privacy
      ? config.clientsPerRound
      : participants.reduce((sum, participant) => sum + getWeight(participant), 0)
    // `clientClipNorm` is the clipping norm of a run without differential privacy. 0 means no
    // clipping.
    const clipNorm = privacy ? privacy.dpClipNorm : config.clientClipNorm
    return {
      roundIndex,
      context: {
        ...context,
        /**
         * `includesThisWorker` says whether this worker's vectors count: true for a client, false
         * for the server's step.
         */
        participation: {
          share: (privacy ? config.clientsPerRound : participants.length) / config.clients,
          includesThisWorker: true,
        },
      },
      privacy,
      getShare: (participant) => getWeight(participant) / totalWeight,
      clipping:
        clipNorm > 0
          ? { norm: clipNorm, start: { model: await algorithm.model.read(), state: modelState } }
          : null,
      globalModel: config.compressUpdates ? memory.space.zeros().set(algorithm.model) : null,
      sums: new FixedPointSums(),
      losses: [],
      newClientStates: {},
    }
  }

  /** @param storedStates the states of all clients from earlier rounds */
  private async trainClient(
    round: Round,
    participant: SampledClient,
    storedStates: ClientStates,
    onProgress: (fraction: number) => void,
  ): Promise<void> {
    const { algorithm, memory } = this.parts.device.current
    const persistentVectors = this.clients.persistentVectorNames.map((name) => ({
      name,
      key: `${name} ${participant.client}`,
    }))
    for (const { name, key } of persistentVectors)
      if (storedStates[key]) memory.findVector(name)?.write(storedStates[key])
      else memory.findVector(name)?.zero()
    const gradient: StepContext['gradient'] = async (parameters) => {
      const g = await round.context.gradient(parameters)
      round.losses.push(this.parts.losses.readLastLoss())
      return g
    }
    let clippingFactor = 1
    const steps = await this.clients.batches.beginClient(participant.client, round.roundIndex)
    await takeTurn(algorithm, { ...round.context, gradient }, steps, {
      send: async (vectors, algorithmScalars) => {
        clippingFactor = await this.addUpdate(round, participant, vectors, algorithmScalars)
      },
      onStep: (stepsDone) => onProgress(stepsDone / steps),
    })
    for (const { name, key } of persistentVectors) {
      const trainedValues = await memory.findVector(name)?.read()
      if (trainedValues)
        round.newClientStates[key] = scaleUpdate(trainedValues, storedStates[key], clippingFactor)
    }
  }

  /**
   * Compresses and clips what a client sends, and adds it to the sums. Returns the factor by which
   * clipping has scaled the update.
   */
  private async addUpdate(
    round: Round,
    participant: SampledClient,
    vectors: ExchangedVectors,
    algorithmScalars?: Float32Array,
  ): Promise<number> {
    const { privacy, globalModel, clipping } = round
    if (privacy && algorithmScalars)
      throw new Error(
        `${this.parts.options.config.algorithm.id} sends numbers that noise does not hide; name it in engine/protection/privacy.ts`,
      )
    const floatsSavedByCompression =
      globalModel && vectors.model
        ? await this.compress(vectors.model, globalModel, participant.client, round.roundIndex)
        : 0
    const arrays = await this.readBack(vectors)
    const clippingFactor = clipping
      ? computeClippingFactor(clipping.norm, arrays[0].values, clipping.start.model)
      : 1
    if (clipping)
      for (const { kind, values } of arrays)
        scaleUpdate(values, clipping.start[kind], clippingFactor)
    else this.parts.rounds.refuseDivergedModel(round.roundIndex, arrays)
    if (algorithmScalars) arrays.push({ kind: 'state', values: algorithmScalars })
    round.sums.add(arrays, round.getShare(participant))
    const floatCount = arrays.reduce((sum, { values }) => sum + values.length, 0)
    this.parts.counters.countServerScalars(floatCount - floatsSavedByCompression, floatCount)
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
   * Takes the server's step: the algorithm steps with a zero gradient, and gets the average over
   * the clients of all workers.
   */
  private async takeServerStep(
    { roundIndex, context, privacy, clipping, sums }: Round,
    participantCount: number,
  ): Promise<void> {
    const { config, communicator } = this.parts.options
    // The first worker adds all of the noise. It also adds the unchanged model in place of the
    // sampled clients that have no images.
    if (privacy && clipping && communicator.rank === 0) {
      const drawNoise = createNormalSampler(
        this.parts.options.randomness(roundIndex),
        (privacy.noiseMultiplier * privacy.dpClipNorm) / config.clientsPerRound,
      )
      const missingShare = 1 - participantCount / config.clientsPerRound
      sums.add(
        [
          {
            kind: 'model',
            values: clipping.start.model.map((value) => missingShare * value + drawNoise()),
          },
        ],
        1,
      )
    }
    // Clipping drops the update of a diverged client, so its loss must not end the run.
    if (clipping) this.parts.losses.skipLastCheck()
    const { rounds, modelState } = this.parts
    const replaceByClientMeans = async (arrays: RoundArray[]) => {
      const ownSums = arrays.map(({ kind, values }, index) => ({
        kind,
        integers: sums.getSum(index, values.length),
      }))
      const means = await communicator.sumFixedPoint(ownSums)
      for (const [index, { values }] of arrays.entries()) values.set(means[index])
    }
    await this.parts.device.current.algorithm.step({
      ...context,
      step: LAST_STEP,
      isIdle: true,
      participation: context.participation && {
        ...context.participation,
        includesThisWorker: false,
      },
      gradient: async () => this.parts.device.gradient.zero(),
      average: (vectors, algorithmScalars) =>
        rounds.runOnArrays(
          roundIndex,
          modelState.attachTo(vectors),
          replaceByClientMeans,
          algorithmScalars,
        ),
    })
  }

  /**
   * Sets x = globalModel + compress(x - globalModel), as in FedPAQ (Reisizadeh et al. 2020). There
   * is no error feedback, because a client may never take part again.
   * @returns how many fewer floats the message has than x
   */
  private async compress(
    x: Vector,
    globalModel: Vector,
    client: number,
    roundIndex: number,
  ): Promise<number> {
    const { compressor, valueBits, seed } = this.parts.options.config
    const layout = {
      size: x.size,
      tensors: this.parts.device.current.runner.model.parameters.map(({ size }) => size),
      seed,
      worker: client,
    }
    const message = await createCompressor(compressor, layout, valueBits).compress(
      x.add(-1, globalModel),
      roundIndex,
    )
    x.set(globalModel).addMessage(1, message)
    const sent = await readMessage(message)
    // A round has many clients, whose messages would otherwise pile up.
    x.space.endStep()
    // A quantized message also carries scales: what remains of its bytes without the values' bits.
    const valueCount = sent.kind === 'dense' ? sent.size : (listEntries(sent)?.values.length ?? 0)
    const scaleFloats =
      'values' in sent && sent.codes ? sent.codes.length / 4 - (valueCount * valueBits) / 32 : 0
    return Math.floor(x.size - countScalars(sent) - scaleFloats)
  }

  /**
   * Returns a function that reports now and then how many clients have trained, if the round takes
   * long.
   */
  private createProgressReporter(
    roundIndex: number,
    totalCount: number,
  ): (trainedCount: number) => void {
    const { worker: rank, onInsight } = this.parts.options
    let nextReportMs = performance.now() + LONG_ROUND_MS
    return (trainedCount) => {
      const nowMs = performance.now()
      if (nowMs < nextReportMs) return
      nextReportMs =
        trainedCount === totalCount ? Number.POSITIVE_INFINITY : nowMs + PROGRESS_INTERVAL_MS
      onInsight?.({
        type: 'clients',
        rank,
        round: roundIndex,
        learned: trainedCount,
        of: totalCount,
      })
    }
  }

  /**
   * Evaluates the global model on each candidate's images, and returns the candidates with the
   * highest loss.
   */
  private async chooseByHighestLoss(
    candidates: readonly SampledClient[],
  ): Promise<SampledClient[]> {
    const { config, communicator } = this.parts.options
    const { algorithm, runner } = this.parts.device.current
    const fixedPointLosses = new Float64Array(candidates.length)
    for (const participant of assignClientsToWorker(candidates, communicator, {
      keepWorkers: false,
    })) {
      await yieldToMessages()
      let loss = 0
      for await (const batch of this.clients.batches.readUnaugmented(
        participant.client,
        runner.evaluationBatch,
      ))
        loss += (await runner.evaluate(algorithm.model, batch)).lossSum
      fixedPointLosses[candidates.indexOf(participant)] = Math.round(
        (loss / participant.images) * FIXED_POINT_SCALE,
      )
    }
    const [losses] = await communicator.sumFixedPoint([
      { kind: 'evaluation', integers: fixedPointLosses },
    ])
    return candidates
      .map((participant, i) => ({ participant, loss: losses[i] }))
      .sort((a, b) => b.loss - a.loss || a.participant.client - b.participant.client)
      .slice(0, config.clientsPerRound)
      .map(({ participant }) => participant)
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
 * Returns the factor that clips a client's update to this norm (McMahan et al. 2018). It is 0 for a
 * model that is not finite.
 */
function computeClippingFactor(maxNorm: number, model: Float32Array, start: Float32Array): number {
  const updateNorm = Math.sqrt(squaredDistance(model, start))
  return Number.isFinite(updateNorm) ? Math.min(1, maxNorm / updateNorm) : 0
}

/** Sets values = start + scale (values - start). A missing `start` counts as zeros. */
function scaleUpdate(
  values: Float32Array,
  start: Float32Array | null | undefined,
  scale: number,
): Float32Array {
  if (scale === 1) return values
  for (let k = 0; k < values.length; k++) {
    const startValue = start ? start[k] : 0
    // Zero times infinity would be NaN.
    values[k] = scale === 0 ? startValue : startValue + scale * (values[k] - startValue)
  }
  return values
}

/**
 * Sums of arrays in fixed point. The integers are stored in float64, which represents them exactly.
 */
class FixedPointSums {
  private readonly sums: Float64Array[] = []

  add(arrays: readonly RoundArray[], share: number): void {
    for (const [arrayIndex, { values }] of arrays.entries()) {
      const sum = this.getSum(arrayIndex, values.length)
      const factor = share * FIXED_POINT_SCALE
      // Math.round would take six times as long.
      for (let k = 0; k < sum.length; k++) sum[k] += Math.floor(factor * values[k] + 0.5)
    }
  }

  /** Returns the sum of the arrays at this index, which is zeros if none has been added. */
  getSum(arrayIndex: number, length: number): Float64Array {
    this.sums[arrayIndex] ??= new Float64Array(length)
    return this.sums[arrayIndex]
  }
}
