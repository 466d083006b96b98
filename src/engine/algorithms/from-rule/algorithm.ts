import type { Message } from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import { beginsAsModel, MODEL, type Moment, numberAt } from '../../rules/meaning.ts'
import type { Operation, Program, Source } from '../../rules/schedule.ts'
import type {
  Algorithm,
  AlgorithmParts,
  Exchanged,
  SettlingContext,
  StepContext,
} from '../types.ts'

/** The kinds under which other vectors than the model travel. */
const kinds = ['momentum', 'tracker', 'gradient', 'residual'] as const

/** One worker's algorithm, which does what a rule says. */
export function ruleAlgorithm(
  program: Program,
  { model, memory, compressor }: AlgorithmParts,
): Algorithm {
  const { slots, stepsPerRound } = program
  /**
   * The memory has the model itself under the name `model`, which a vector of the rule can have
   * too.
   */
  const placeOf = (slot: string) => (slot === 'model' ? 'vector called model' : slot)
  const vectors: Vector[] = slots.map((slot) =>
    slot === MODEL ? model : memory.vector(placeOf(slot), beginsAsModel(slot) ? model : undefined),
  )
  while (vectors.length < program.vectors) vectors.push(memory.scratch())
  const messages: Message[] = []
  /** learning rates: that of the last step, and the sum over this round with its number of steps */
  const rates = memory.value('learning rates', { before: null as number | null, sum: 0, steps: 0 })

  async function take(
    operation: Operation,
    now: Moment,
    context: StepContext,
    gradient: Vector | null,
  ): Promise<Vector | null> {
    const vectorAt = (source: Source) =>
      (source.in === 'vector'
        ? vectors[source.at]
        : source.in === 'gradient'
          ? gradient
          : null) as Vector
    switch (operation.kind) {
      case 'gradient':
        return context.gradient(vectors[operation.at])
      case 'combine': {
        const vector = vectors[operation.into]
        let { terms } = operation
        if (operation.own !== undefined) {
          const own = numberAt(operation.own, now)
          if (own !== 1) vector.scale(own)
        } else {
          const first = terms.find(({ factor, of }) => factor === 1 && of.in !== 'message')
          if (first) vector.set(vectorAt(first.of))
          else vector.zero()
          terms = terms.filter((term) => term !== first)
        }
        for (const { factor, of } of terms)
          if (of.in === 'message') vector.addMessage(numberAt(factor, now), messages[of.at])
          else vector.add(numberAt(factor, now), vectorAt(of))
        return gradient
      }
      case 'compress':
        messages[operation.into] = await compressor.compress(vectors[operation.of], context.step)
        return gradient
      case 'exchange': {
        const { how, vectors: sent, model, messages: transfers } = operation
        const others = sent.filter((at) => at !== model)
        const exchanged: Exchanged = Object.fromEntries(
          others.map((at, i) => [kinds[i], vectors[at]]),
        )
        if (model !== null) exchanged.model = vectors[model]
        if (sent.length > 0)
          await (how === 'mix' ? context.mix(exchanged) : context.average(exchanged))
        if (how === 'mix' && transfers.length > 0) {
          const mixed = await context.mixMessages(
            transfers.map(({ of }) => messages[of]),
            transfers.map(() => 'residual'),
          )
          transfers.forEach(({ into }, i) => {
            messages[into] = mixed[i]
          })
        } else
          for (const { of, into, overSenders } of transfers)
            messages[into] = await context.averageMessage(messages[of], {
              overSenders,
              kind: 'residual',
            })
        return gradient
      }
    }
  }

  return {
    model,
    async step(context) {
      const eta = context.learningRate
      const { before, sum, steps } = rates.value
      rates.value = { before: eta, sum: sum + eta, steps: steps + 1 }
      const now: Moment = {
        eta,
        etaBefore: before ?? eta,
        etaMean: rates.value.sum / rates.value.steps,
        size: context.size,
      }
      let gradient: Vector | null = null
      for (const operation of program.step) gradient = await take(operation, now, context, gradient)
      if ((context.step + 1) % stepsPerRound !== 0) return
      for (const operation of program.round) await take(operation, now, context, null)
      rates.value = { before: eta, sum: 0, steps: 0 }
    },
    // What a rule keeps can have to sum to zero over the workers, or to be the same on all. Zero is
    // both.
    async onRosterChange(context: SettlingContext) {
      if (needsCommonModel(program)) await context.makeCommon({ model })
      slots.forEach((slot, at) => {
        if (slot === MODEL) return
        if (beginsAsModel(slot)) vectors[at].set(model)
        else vectors[at].zero()
      })
      rates.value = { before: null, sum: 0, steps: 0 }
    },
  }
}

const exchangesOf = ({ step, round }: Program) =>
  [...step, ...round].filter((operation) => operation.kind === 'exchange')

/**
 * Whether workers average something else than their models, such as gradients. Their models then
 * stay the same only if they are the same to begin with.
 */
export const needsCommonModel = (program: Program): boolean => {
  const exchanges = exchangesOf(program)
  return (
    exchanges.some(({ how }) => how === 'average') && exchanges.every(({ model }) => model === null)
  )
}

/** How much is sent: vectors and compressed vectors in each step, and in each round. */
export function sentBy(program: Program): {
  how: 'mix' | 'average' | null
  step: Sent
  round: Sent
} {
  const count = (operations: readonly Operation[]): Sent => {
    const exchanges = operations.filter((operation) => operation.kind === 'exchange')
    const total = (countOf: (exchange: (typeof exchanges)[number]) => number) =>
      exchanges.reduce((sum, exchange) => sum + countOf(exchange), 0)
    return {
      vectors: total(({ vectors }) => vectors.length),
      messages: total(({ messages }) => messages.length),
    }
  }
  return {
    how: exchangesOf(program)[0]?.how ?? null,
    step: count(program.step),
    round: count(program.round),
  }
}

export interface Sent {
  vectors: number
  messages: number
}
