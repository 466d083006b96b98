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
import { meanOf } from '../base/sums.ts'
import type { Vector } from '../base/vector.ts'
import { yieldToMessages } from '../base/yield.ts'
import { createCompressor } from '../compression/index.ts'
import { type ClientBatches, type Turn, turnsOf } from '../data/clients.ts'
import { differentialPrivacyOf } from '../protection/privacy.ts'
import type { RoundArray } from './communicator.ts'
import type { Losses } from './losses.ts'
import type { RecoverableDevice } from './recoverable-device.ts'
import type { StepContexts } from './step-contexts.ts'
import type { Tally } from './tally.ts'
import type { TrainerParts } from './trainer.ts'

/** How many steps a round has for an algorithm with clients, and their numbers: one inside a client's turn, and its last one. */
export const STEPS_IN_TURN = 2
const [INSIDE, LAST] = [0, 1]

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

/** Thrown by `average` to end a client's turn. */
class TurnOver {}

type Kept = Record<string, Float32Array>

/** Where a client begins: its vectors by what they hold, those that are not here at zero. */
type Start = { model: Float32Array } & Partial<Record<VectorKind, Float32Array | null>>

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
  async play(round: number): Promise<{ loss: Promise<number> | null }> {
    const { batches, isWeighted, kept } = this.played
    const { algorithm, memory, runner } = this.device.now
    const { config, communicator } = this.parts
    const context = this.contexts.at(round)
    const drawn = config.candidates > 0 ? await this.withHighestLoss(batches.asked(round, config.candidates)) : batches.drawn(round)
    const noise = differentialPrivacyOf(config)
    if (drawn.length === 0 && !noise) return { loss: null }
    // With noise, no client may count more than others, and one without images counts as one that has learned nothing.
    const weightOf = ({ images }: Turn) => (isWeighted && !noise ? images : 1)
    const all = noise ? config.clientsPerRound : drawn.reduce((sum, turn) => sum + weightOf(turn), 0)
    const participation = { share: (noise ? config.clientsPerRound : drawn.length) / config.clients, own: true }
    const longest = noise ? noise.clip : config.clipClients
    const sums = new WholeSums()
    const learned: Promise<number>[] = []
    const stored = this.clientsIn(memory)
    const changed: Kept = {}

    memory.mark()
    const state = runner.state && (await runner.state.read())
    const start: Start | null = longest > 0 ? { model: await algorithm.model.read(), state } : null
    const common = config.compressUpdates ? memory.space.zeros().set(algorithm.model) : null
    const begin = () => {
      memory.back()
      if (state) runner.state?.write(state)
    }
    const gradient = async (at: Parameters<StepContext['gradient']>[0]) => {
      const g = await context.gradient(at)
      learned.push(this.losses.ofGradient())
      return g
    }
    const turns = turnsOf(drawn, communicator, kept.length > 0)
    const tell = this.progressOf(round, turns.length)
    try {
      for (const [before, turn] of turns.entries()) {
        await yieldToMessages()
        if (this.isStopped()) return { loss: null }
        begin()
        for (const name of kept) {
          const own = stored.value[keyOf(name, turn.client)]
          if (own) memory.known(name)?.write(own)
          else memory.known(name)?.zero()
        }
        let share = 1
        const average = async (vectors: Exchanged, numbers?: Float32Array) => {
          if (noise && numbers)
            throw new Error(`${config.algorithm.id} sends numbers that noise does not hide; name it in engine/protection/privacy.ts`)
          const saved = common && vectors.model ? await this.compress(vectors.model, common, turn.client, round) : 0
          const arrays = await this.contexts.copies(vectors)
          if (start) {
            share = shareWithin(longest, arrays[0].values, start.model)
            for (const { kind, values } of arrays) goBack(values, start[kind], share)
          } else this.contexts.check(round, arrays)
          if (numbers) arrays.push({ kind: 'state', values: numbers })
          sums.add(arrays, weightOf(turn) / all)
          const scalars = arrays.reduce((sum, { values }) => sum + values.length, 0)
          this.tally.countAtServer(scalars - saved, scalars)
          throw new TurnOver()
        }
        const count = await batches.begin(turn.client, round)
        for (let i = 1; i <= count; i++) {
          await untilOver(algorithm.step({ ...context, step: i < count ? INSIDE : LAST, participation, gradient, average }))
          tell(before + i / count)
        }
        for (const name of kept) {
          const own = await memory.known(name)?.read()
          const key = keyOf(name, turn.client)
          if (own) changed[key] = goBack(own, stored.value[key], share)
        }
      }
    } finally {
      begin()
      common?.dispose()
    }
    // One worker adds the noise for all, and the model of those without images.
    if (noise && start && communicator.rank === 0) {
      const draw = normal(this.parts.randomness(round), (noise.noise * noise.clip) / all)
      const idle = 1 - drawn.length / all
      sums.add([{ kind: 'model', values: start.model.map((value) => idle * value + draw()) }], 1)
    }
    // One that went astray has been left out, so its loss must not end the run.
    if (start) this.losses.skip()
    await algorithm.step({
      ...context,
      step: LAST,
      rests: true,
      participation: { ...participation, own: false },
      gradient: async () => this.device.gradient.zero(),
      average: (vectors, numbers) =>
        this.contexts.exchangeWith(round, vectors, numbers, async (arrays) => {
          const means = await communicator.addWhole(arrays.map(({ kind, values }, a) => ({ kind, whole: sums.at(a, values.length) })))
          for (const [a, { values }] of arrays.entries()) values.set(means[a])
        }),
    })
    if (kept.length > 0) stored.value = { ...stored.value, ...changed }
    const losses = start ? (await Promise.all(learned)).filter(Number.isFinite) : learned
    return { loss: losses.length === 0 ? null : Promise.all(losses).then(meanOf) }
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

const keyOf = (name: string, client: number) => `${name} ${client}`

async function untilOver(step: Promise<void>): Promise<void> {
  try {
    await step
  } catch (error) {
    if (!(error instanceof TurnOver)) throw error
  }
}

/**
 * How much of a client's way from the common model may count, so that it is at most this long (McMahan et al. 2018). Nothing counts of a client whose
 * model is not finite.
 */
function shareWithin(longest: number, model: Float32Array, start: Float32Array): number {
  let squares = 0
  for (let k = 0; k < model.length; k++) squares += (model[k] - start[k]) * (model[k] - start[k])
  const length = Math.sqrt(squares)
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
