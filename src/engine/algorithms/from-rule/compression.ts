/*
 * Decides whether `compressUpdates` can compress what a typed rule sends. The wrappers of
 * ../compressed make assumptions that hold for the built-in algorithms, and that a rule must be
 * checked for.
 */

import type { Operation, Program, Source } from '../../rules/program.ts'
import type { AlgorithmDefinition } from '../types.ts'
import { assignKinds, listExchanges } from './algorithm.ts'

/** The model is a program's first vector. */
const MODEL_INDEX = 0

/** Returns the kinds of vectors that can be compressed, or the reason why none can. */
export function findCompressible(
  program: Program,
): Pick<AlgorithmDefinition, 'compressible' | 'whyNoCompression'> {
  const allExchanges = listExchanges(program)
  // In a rule that gossips, global averages are rare, and stay exact.
  const mixes = allExchanges.filter(({ method }) => method === 'mix')
  const exchanges = mixes.length > 0 ? mixes : allExchanges
  if (exchanges.length === 0) return {}
  if ([...program.step, ...program.round].some(({ kind }) => kind === 'compress'))
    return { whyNoCompression: 'calls compress() itself' }

  const kinds = exchanges.flatMap(assignKinds).map(({ kind }) => kind)
  // Each kind has one public copy or one residual, which two exchanges cannot share.
  if (new Set(kinds).size < kinds.length)
    return { whyNoCompression: 'exchanges its model, or its other vectors, in more than one place' }
  // The server of a compressed downlink keeps its residual of the model under this kind.
  if (kinds.includes('residual'))
    return { whyNoCompression: 'sends more than three vectors besides its model' }
  // A model is averaged by sending its difference from the last model that all workers shared.
  if (exchanges[0].method === 'average' && kinds.includes('model') && !sharesModels(program))
    return { whyNoCompression: 'leaves workers with different models after a step that averages' }
  return { compressible: kinds }
}

/** Whether all workers have the same model at the end of every step in which they average. */
function sharesModels({ step, round, stepsPerRound, vectorCount }: Program): boolean {
  const averages = (operations: readonly Operation[]) =>
    operations.some(({ kind }) => kind === 'exchange')
  /** The vectors that may differ between workers. All vectors begin the same everywhere. */
  const localVectors = new Set<number>()
  // A difference can take a step or a round to pass from one vector to the next, so it has reached
  // all that it can after as many of them as there are vectors.
  const stepCount = Math.min(stepsPerRound, vectorCount + 1)
  for (let roundIndex = 0; roundIndex <= vectorCount; roundIndex++)
    for (let stepIndex = 1; stepIndex <= stepCount; stepIndex++) {
      const operations = stepIndex === stepCount ? [...step, ...round] : step
      for (const operation of operations) trackLocalVectors(operation, localVectors)
      if (averages(operations) && localVectors.has(MODEL_INDEX)) return false
    }
  return true
}

/** Updates the set of vectors that may differ between workers, for a rule that averages. */
function trackLocalVectors(operation: Operation, localVectors: Set<number>): void {
  if (operation.kind === 'exchange')
    for (const index of operation.vectors) localVectors.delete(index)
  if (operation.kind === 'optimize' && localVectors.has(operation.direction))
    localVectors.add(operation.model)
  if (operation.kind !== 'combine' && operation.kind !== 'elementwise') return
  const isLocal = (source: Source) => source.storage !== 'vector' || localVectors.has(source.index)
  const sources =
    'terms' in operation ? operation.terms.map(({ operand }) => operand) : operation.operands
  if (sources.some(isLocal)) localVectors.add(operation.into)
  else if (!('selfFactor' in operation)) localVectors.delete(operation.into)
}
