/*
 * A round of cross-device federated learning has many clients, of which a worker plays one after the other. Each begins with the common model, learns from its own images, and adds what it
 * would send to a sum, so that 10,000 clients need no more memory than 10.
 *
 * An algorithm is the same object as without clients. Where it asks for an average, a client's turn is over: what it wanted to average goes into the sum, and
 * the algorithm's memory becomes what it was before the turn. In the end, the algorithm takes one more step, as a worker that rests, and gets the average over
 * the clients of all workers. The sums are whole numbers, so the model is bitwise equal however many workers there are.
 */

import type { Exchanged, StepContext } from '../algorithms/types.ts'
import { scalarCount, type VectorKind } from '../base/message.ts'
import { normal } from '../base/random.ts'
import { meanOf, squaredDistance } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import { createCompressor } from '../compression/index.ts'
import { type ClientBatches, type Turn, turnsOf } from '../data/clients.ts'
import { differentialPrivacyOf } from '../protection/privacy.ts'
import { LAST_STEP, takeTurn } from './client-turn.ts'
import type { RoundArray } from './communicator.ts'
import type { Losses } from './losses.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { StepContexts } from './step-contexts.ts'
import type { Tally } from './tally.ts'
import type { TrainerParts } from './trainer.ts'

/** value of 1 in a sum */
const UNIT = 2 ** 32

export interface PlayedClients {
  batches: ClientBatches
  /** whether clients with more images count more */
  isWeighted: boolean
  /** as `keptByClients` in AlgorithmDefinition */
  kept: readonly string[]
}

/** Shorter rounds need no progress of their own. */
const LONG_ROUND_MS = 2_000
const TELL_EVERY_MS = 500

type Kept = Record<string, Float32Array>

/** What all clients of a round have in common, and what they add up. */
interface Round {
  number: number
  context: StepContext
  noise: ReturnType<typeof differentialPrivacyOf>
  /** The share of a client in the sums. */
  shareOf(turn: Turn): number
  /** With clipping: the longest update, and the vectors with which a client begins, by what they hold. Those that are not here begin at zero. */
  clipping: { norm: number; start: { model: Float32Array } & Partial<Record<VectorKind, Float32Array | null>> } | null
  /** With compression: the common model. */
  common: Vector | null
  sums: WholeSums
  losses: Promise<number>[]
  /** what this round's clients keep until they take part again */
  kept: Kept
}

export class ClientRounds {
  /** what clients keep until they take part again, and the memory in which it is saved with the worker */
  private keeping: { memory: unknown; clients: { value: Kept } } | null = null

  constructor(
    private readonly parts: Pick<TrainerParts, 'worker' | 'config' | 'communicator' | 'randomness' | 'onInsight'>,
    private readonly played: PlayedClients,
    private readonly device: RecoverableDevice,
    private readonly contexts: StepContexts,
    private readonly losses: Losses,
    private readonly tally: Tally,
    private readonly isStopped: () => boolean,
  ) {}

  /** To be called when workers come or go: others will play each client, and they know nothing of it. */
  forget(): void {
    this.clientsIn(this.device.now.memory).value = {}
  }

  /** Plays this worker's clients of a round, and takes the step that all of them make together. `loss` is their mean loss, null if there were none. */
  async play(number: number): Promise<{ loss: Promise<number> | null }> {
    const { batches, kept } = this.played
    const { memory, runner } = this.device.now
    const { config, communicator } = this.parts
    const context = this.contexts.at(number)
    const drawn = config.candidates > 0 ? await this.withHighestLoss(batches.asked(number, config.candidates)) : batches.drawn(number)
    if (drawn.length === 0 && !differentialPrivacyOf(config)) return { loss: null }

    const stored = this.clientsIn(memory)
    memory.mark()
    const state = runner.state && (await runner.state.read())
    const round = await this.begin(number, context, drawn, state)
    const backToCommon = () => {
      memory.back()
      if (state) runner.state?.write(state)
    }
    const turns = turnsOf(drawn, communicator, kept.length > 0)
    const tell = this.progressOf(number, turns.length)
    try {
      for (const [before, turn] of turns.entries()) {
        await yieldToMessages()
        if (this.isStopped()) return { loss: null }
        backToCommon()
        await this.playTurn(round, turn, stored.value, (fraction) => tell(before + fraction))
      }
    } finally {
      backToCommon()
      round.common?.dispose()
    }
    await this.takeServerStep(round, drawn.length)
    if (kept.length > 0) stored.value = { ...stored.value, ...round.kept }
    const losses = round.clipping ? (await Promise.all(round.losses)).filter(Number.isFinite) : round.losses
    return { loss: losses.length === 0 ? null : Promise.all(losses).then(meanOf) }
  }

  private async begin(number: number, context: StepContext, drawn: readonly Turn[], state: Float32Array | null): Promise<Round> {
    const { config } = this.parts
    const { algorithm, memory } = this.device.now
    const noise = differentialPrivacyOf(config)
    // With noise, no client may count more than others, and one without images counts as one that has learned nothing.
    const weightOf = ({ images }: Turn) => (this.played.isWeighted && !noise ? images : 1)
    const all = noise ? config.clientsPerRound : drawn.reduce((sum, turn) => sum + weightOf(turn), 0)
    const norm = noise ? noise.clip : config.clipClients
    return {
      number,
      context: { ...context, participation: { share: (noise ? config.clientsPerRound : drawn.length) / config.clients, own: true } },
      noise,
      shareOf: (turn) => weightOf(turn) / all,
      clipping: norm > 0 ? { norm, start: { model: await algorithm.model.read(), state } } : null,
      common: config.compressUpdates ? memory.space.zeros().set(algorithm.model) : null,
      sums: new WholeSums(),
      losses: [],
      kept: {},
    }
  }

  /** @param stored what all clients have kept from earlier rounds */
  private async playTurn(round: Round, turn: Turn, stored: Kept, onProgress: (fraction: number) => void): Promise<void> {
    const { algorithm, memory } = this.device.now
    const kept = this.played.kept.map((name) => ({ name, key: `${name} ${turn.client}` }))
    for (const { name, key } of kept)
      if (stored[key]) memory.known(name)?.write(stored[key])
      else memory.known(name)?.zero()
    const gradient: StepContext['gradient'] = async (at) => {
      const g = await round.context.gradient(at)
      round.losses.push(this.losses.ofGradient())
      return g
    }
    let unclipped = 1
    const steps = await this.played.batches.begin(turn.client, round.number)
    await takeTurn(algorithm, { ...round.context, gradient }, steps, {
      send: async (vectors, numbers) => {
        unclipped = await this.addUpdate(round, turn, vectors, numbers)
      },
      onStep: (done) => onProgress(done / steps),
    })
    for (const { name, key } of kept) {
      const own = await memory.known(name)?.read()
      if (own) round.kept[key] = goBack(own, stored[key], unclipped)
    }
  }

  /** Compresses and clips what a client sends, and adds it to the sums. Returns the share of its update that clipping has left. */
  private async addUpdate(round: Round, turn: Turn, vectors: Exchanged, numbers?: Float32Array): Promise<number> {
    const { noise, common, clipping } = round
    if (noise && numbers)
      throw new Error(`${this.parts.config.algorithm.id} sends numbers that noise does not hide; name it in engine/protection/privacy.ts`)
    const saved = common && vectors.model ? await this.compress(vectors.model, common, turn.client, round.number) : 0
    const arrays = await this.contexts.copies(vectors)
    const unclipped = clipping ? shareWithin(clipping.norm, arrays[0].values, clipping.start.model) : 1
    if (clipping) for (const { kind, values } of arrays) goBack(values, clipping.start[kind], unclipped)
    else this.contexts.check(round.number, arrays)
    if (numbers) arrays.push({ kind: 'state', values: numbers })
    round.sums.add(arrays, round.shareOf(turn))
    const scalars = arrays.reduce((sum, { values }) => sum + values.length, 0)
    this.tally.countAtServer(scalars - saved, scalars)
    return unclipped
  }

  /** The algorithm steps once more, as a worker that rests, and gets the average over the clients of all workers. */
  private async takeServerStep({ number, context, noise, clipping, sums }: Round, drawn: number): Promise<void> {
    const { config, communicator } = this.parts
    // One worker adds the noise for all, and the model of those without images.
    if (noise && clipping && communicator.rank === 0) {
      const draw = normal(this.parts.randomness(number), (noise.noise * noise.clip) / config.clientsPerRound)
      const idle = 1 - drawn / config.clientsPerRound
      sums.add([{ kind: 'model', values: clipping.start.model.map((value) => idle * value + draw()) }], 1)
    }
    // One that went astray has been left out, so its loss must not end the run.
    if (clipping) this.losses.skip()
    await this.device.now.algorithm.step({
      ...context,
      step: LAST_STEP,
      rests: true,
      participation: context.participation && { ...context.participation, own: false },
      gradient: async () => this.device.gradient.zero(),
      average: (vectors, numbers) =>
        this.contexts.exchangeWith(number, vectors, numbers, async (arrays) => {
          const means = await communicator.addWhole(arrays.map(({ kind, values }, a) => ({ kind, whole: sums.at(a, values.length) })))
          for (const [a, { values }] of arrays.entries()) values.set(means[a])
        }),
    })
  }

  /**
   * x = common + compress(x - common), as in FedPAQ (Reisizadeh et al. 2020). There is no error feedback, because a client may never take part again.
   * @returns how many floats that saves
   */
  private async compress(x: Vector, common: Vector, client: number, round: number): Promise<number> {
    const { compressor, valueBits, seed } = this.parts.config
    const place = { size: x.size, tensors: this.device.now.runner.model.parameters.map(({ size }) => size), seed, worker: client }
    const sent = await createCompressor(compressor, place, valueBits).compress(x.add(-1, common), round)
    x.set(common).addMessage(1, sent)
    // The scales of quantized values count too.
    const scales = 'values' in sent && sent.codes ? sent.codes.length / 4 - (sent.values.length * valueBits) / 32 : 0
    return Math.floor(x.size - scalarCount(sent) - scales)
  }

  /** Returns what tells the page now and then how many clients have learned, if the round takes long. */
  private progressOf(round: number, of: number): (learned: number) => void {
    const { worker: rank, onInsight } = this.parts
    let nextMs = performance.now() + LONG_ROUND_MS
    return (learned) => {
      const nowMs = performance.now()
      if (nowMs < nextMs) return
      nextMs = learned === of ? Number.POSITIVE_INFINITY : nowMs + TELL_EVERY_MS
      onInsight?.({ type: 'clients', rank, round, learned, of })
    }
  }

  /** Asks clients for the loss of the common model, and chooses those who have most to learn. */
  private async withHighestLoss(asked: readonly Turn[]): Promise<Turn[]> {
    const { config, communicator } = this.parts
    const { algorithm, runner } = this.device.now
    const whole = new Float64Array(asked.length)
    for (const turn of turnsOf(asked, communicator, false)) {
      await yieldToMessages()
      let loss = 0
      for await (const batch of this.played.batches.unchanged(turn.client, runner.evaluationBatch))
        loss += (await runner.evaluate(algorithm.model, batch)).lossSum
      whole[asked.indexOf(turn)] = Math.round((loss / turn.images) * UNIT)
    }
    const [losses] = await communicator.addWhole([{ kind: 'evaluation', whole }])
    return asked
      .map((turn, i) => ({ turn, loss: losses[i] }))
      .sort((a, b) => b.loss - a.loss || a.turn.client - b.turn.client)
      .slice(0, config.clientsPerRound)
      .map(({ turn }) => turn)
      .sort((a, b) => a.client - b.client)
  }

  private clientsIn(memory: TrainerMemory): { value: Kept } {
    if (this.keeping?.memory !== memory) this.keeping = { memory, clients: memory.value<Kept>('clients', {}) }
    return this.keeping.clients
  }
}

type TrainerMemory = RecoverableDevice['now']['memory']

/**
 * How much of a client's way from the common model may count, so that it is at most this long (McMahan et al. 2018). Nothing counts of a client whose
 * model is not finite.
 */
function shareWithin(longest: number, model: Float32Array, start: Float32Array): number {
  const length = Math.sqrt(squaredDistance(model, start))
  return Number.isFinite(length) ? Math.min(1, longest / length) : 0
}

/** Keeps only this share of the way on which values have come from `start`, or else from zero. */
function goBack(values: Float32Array, start: Float32Array | null | undefined, share: number): Float32Array {
  if (share === 1) return values
  for (let k = 0; k < values.length; k++) {
    const from = start ? start[k] : 0
    // Zero times infinity would be no number.
    values[k] = share === 0 ? from : from + share * (values[k] - from)
  }
  return values
}

/** Sums of arrays as whole numbers, in float64, which has them exactly. */
class WholeSums {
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
