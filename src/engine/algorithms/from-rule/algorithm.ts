/*
 * The interpreter of update rules. `engine/rules` compiles pseudocode into a `Program`: a list of
 * operations for each step, and another for the end of each round. Operations refer to vectors and
 * compressed messages by index. The first vectors are the program's slots, which last from step to
 * step; the others are scratch.
 */

import type { Message, VectorKind } from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import { createLocalStep, createMuonConfig } from '../../optimizers/index.ts'
import { beginsAsModel, evaluateFactor, MODEL_SLOT, type StepScalars } from '../../rules/analyze.ts'
import { elementwiseFormulas, fillFormula } from '../../rules/elementwise.ts'
import type { Operation, Program, Source } from '../../rules/program.ts'
import type {
  Algorithm,
  AlgorithmParts,
  ExchangedVectors,
  RosterChangeContext,
  StepContext,
  Transfer,
} from '../types.ts'

/**
 * Traffic is counted by kind of vector. A rule's vectors other than the model and a gradient
 * tracker take these kinds in order, whatever they hold.
 */
const EXTRA_KINDS = ['momentum', 'gradient', 'tracker', 'residual'] as const

type Exchange = Extract<Operation, { kind: 'exchange' }>

/** Returns the index of each dense vector of an exchange, with the kind as which it is sent. */
export function assignKinds({
  vectors,
  model,
  tracker,
}: Exchange): { kind: VectorKind; index: number }[] {
  const freeKinds = EXTRA_KINDS.filter((kind) => kind !== 'tracker' || tracker === null)
  const extras = vectors
    .filter((index) => index !== model && index !== tracker)
    .map((index, i) => ({ kind: freeKinds[i], index }))
  return [
    ...(model === null ? [] : [{ kind: 'model' as const, index: model }]),
    ...(tracker === null ? [] : [{ kind: 'tracker' as const, index: tracker }]),
    ...extras,
  ]
}

/** Creates one worker's algorithm from a compiled rule. */
export function createRuleAlgorithm(program: Program, parts: AlgorithmParts): Algorithm {
  const { model, memory, compressor } = parts
  const { slots, stepsPerRound, muonBeta } = program
  const takeMuonStep =
    muonBeta === null ? null : createLocalStep({ ...parts, optimizer: createMuonConfig(muonBeta) })
  /**
   * The memory keeps the model under the name `model`, so a rule's vector of that name needs
   * another.
   */
  const toMemoryName = (slot: string) => (slot === 'model' ? 'vector called model' : slot)
  const vectors: Vector[] = slots.map((slot) =>
    slot === MODEL_SLOT
      ? model
      : memory.vector(toMemoryName(slot), beginsAsModel(slot) ? model : undefined),
  )
  while (vectors.length < program.vectorCount) vectors.push(memory.scratch())
  const messages: Message[] = []
  let norm: Vector | undefined
  /**
   * `before` is the learning rate of the last step. `sum` and `steps` give the mean rate of the
   * current round.
   */
  const rates = memory.value('learning rates', { before: null as number | null, sum: 0, steps: 0 })

  /** Runs an operation, and returns the gradient that later operations of the step see. */
  async function runOperation(
    operation: Operation,
    scalars: StepScalars,
    context: StepContext,
    gradient: Vector | null,
  ): Promise<Vector | null> {
    const resolveVector = (source: Source) =>
      source.storage === 'vector' ? vectors[source.index] : (gradient as Vector)
    switch (operation.kind) {
      case 'gradient':
        return context.gradient(vectors[operation.index])
      case 'combine': {
        const vector = vectors[operation.into]
        let { terms } = operation
        if (operation.selfFactor !== undefined) {
          const ownFactor = evaluateFactor(operation.selfFactor, scalars)
          if (ownFactor !== 1) vector.scale(ownFactor)
        } else {
          const copiedTerm = terms.find(
            ({ factor, operand }) => factor === 1 && operand.storage !== 'message',
          )
          if (copiedTerm) vector.set(resolveVector(copiedTerm.operand))
          else vector.zero()
          terms = terms.filter((term) => term !== copiedTerm)
        }
        for (const { factor, operand } of terms)
          if (operand.storage === 'message')
            vector.addMessage(evaluateFactor(factor, scalars), messages[operand.index])
          else vector.add(evaluateFactor(factor, scalars), resolveVector(operand))
        return gradient
      }
      case 'elementwise': {
        const target = vectors[operation.into]
        const operands = operation.operands.map(resolveVector)
        if (operation.operation === 'ones') target.assign(fillFormula, 1)
        else if (operation.operation === 'norm') {
          norm ??= memory.space.keep(memory.space.allocate(1))
          target.assign(fillFormula, operands[0].reduce('norm', norm))
        } else target.assign(elementwiseFormulas[operation.operation], ...operands)
        return gradient
      }
      case 'compress':
        messages[operation.into] = await compressor.compress(
          vectors[operation.operand],
          context.step,
        )
        return gradient
      case 'optimize':
        takeMuonStep?.(vectors[operation.model], vectors[operation.direction], context)
        return gradient
      case 'exchange': {
        const { method, vectors: sentIndices, messages: transfers } = operation
        const exchanged: ExchangedVectors = Object.fromEntries(
          assignKinds(operation).map(({ kind, index }) => [kind, vectors[index]]),
        )
        if (sentIndices.length > 0)
          await (method === 'mix' ? context.mix(exchanged) : context.average(exchanged))
        if (method === 'mix' && transfers.length > 0) {
          const mixed = await context.mixMessages(
            transfers.map(({ operand }) => messages[operand]),
            transfers.map(() => 'residual'),
          )
          transfers.forEach(({ into }, i) => {
            messages[into] = mixed[i]
          })
        } else
          for (const { operand, into, overSenders } of transfers)
            messages[into] = await context.averageMessage(messages[operand], {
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
      const scalars: StepScalars = {
        eta,
        etaBefore: before ?? eta,
        etaMean: rates.value.sum / rates.value.steps,
        size: context.size,
        t: context.step + 1,
      }
      let gradient: Vector | null = null
      for (const operation of program.step)
        gradient = await runOperation(operation, scalars, context, gradient)
      if ((context.step + 1) % stepsPerRound !== 0) return
      for (const operation of program.round) await runOperation(operation, scalars, context, null)
      rates.value = { before: eta, sum: 0, steps: 0 }
    },
    // A rule's vectors may have to sum to zero over the workers, or to be the same on all of them.
    // Resetting them to zero satisfies both.
    async onRosterChange(context: RosterChangeContext) {
      if (needsCommonModel(program)) await context.makeEqualOnAllWorkers({ model })
      slots.forEach((slot, index) => {
        if (slot === MODEL_SLOT) return
        if (beginsAsModel(slot)) vectors[index].set(model)
        else vectors[index].zero()
      })
      takeMuonStep?.restart()
      rates.value = { before: null, sum: 0, steps: 0 }
    },
  }
}

export const listExchanges = ({ step, round }: Program): Exchange[] =>
  [...step, ...round].filter((operation) => operation.kind === 'exchange')

/**
 * Whether workers average something else than their models, such as gradients. Their models then
 * stay the same only if they are the same to begin with.
 */
export const needsCommonModel = (program: Program): boolean => {
  const exchanges = listExchanges(program)
  return (
    exchanges.length > 0 &&
    exchanges.every(({ method, model }) => method === 'average' && model === null)
  )
}

/** Lists what a worker sends in each step, and at the end of each round. */
export function listProgramTransfers({ step, round, stepsPerRound }: Program): Transfer[] {
  const listIn = (operations: readonly Operation[], period: number) =>
    operations
      .filter((operation) => operation.kind === 'exchange')
      .map((exchange) => ({
        method: exchange.method,
        period,
        vectors: assignKinds(exchange).map(({ kind }) => kind),
        names: assignKinds(exchange).map(
          ({ index }) => exchange.names[exchange.vectors.indexOf(index)],
        ),
        messages: exchange.messages.length,
      }))
  return [...listIn(step, 1), ...listIn(round, stepsPerRound)]
}
