import { expect } from 'vitest'
import { type Trial, type TrialState, tryRule } from '../../app/dashboard/update-rule/try-rule.ts'
import { compileRule, findAlgorithm, formatPseudocodeAsRule } from '../../engine/index.ts'

/**
 * Hyperparameters for the reference cases of algorithms whose defaults leave some code unused, by
 * algorithm and variant.
 */
export const nonDefaultHyperparameters: Readonly<
  Record<string, Record<string, Record<string, unknown>>>
> = {
  'd-sum': { '': { s: 0.5, localSteps: 2, mixMomentum: true } },
  'gt-dsum': {
    '': { s: 0.5, localSteps: 2, momentumChanges: 'each-step' },
    'each-round': { s: 0.5, localSteps: 3, momentumChanges: 'each-round' },
    damped: { localSteps: 3, trackingStrength: 0.3 },
    'damped-each-step': { localSteps: 2, momentumChanges: 'each-step', trackingStrength: 0.3 },
  },
  'qg-dsum': { '': { s: 0.5, localSteps: 3 } },
  'qgt-dsum': { '': { s: 0.5, localSteps: 3, trackerGain: 0.1 } },
  'k-gt': { '': { localSteps: 2 } },
  oldsgd: { '': { localSteps: 2 } },
  'd-psgd-m': { '': { nesterov: true } },
  'gossip-msgd': { '': { option: 'nesterov' } },
  'pr-sgd-m': { '': { option: 'nesterov', localSteps: 3 } },
  'choco-sgd': { '': { gamma: 0.4 } },
  diloco: { '': { outerBeta: 0.5, localSteps: 3 } },
  noloco: { '': { pairBeta: 0.4, localSteps: 3 } },
  'sparse-loco': {
    '': { errorBeta: 0.9, outerLr: 0.8, localSteps: 3 },
    'over-all': { errorBeta: 0.9, outerLr: 0.8, localSteps: 3, overSenders: false },
  },
  slowmo: { '': { localSteps: 3, slowLr: 0.8 } },
  scaffold: { '': { localSteps: 3 } },
  fedavg: { '': { localSteps: 3 } },
  fedprox: { '': { proximalMu: 0.3, localSteps: 3 } },
  feddyn: { '': { dynamicAlpha: 0.3, localSteps: 3 } },
  fedavgm: { '': { outerBeta: 0.5, serverLr: 0.8, localSteps: 3 } },
  motef: { '': { gamma: 0.4 } },
}

/** Runs an algorithm's written update rule in float64, with top-k compression of `kept` entries. */
export async function runRuleInFloat64(
  { id, ...hyperparameters }: { id: string } & Record<string, unknown>,
  { kept, pull, ...trial }: Omit<Trial, 'compress'> & { kept: number; pull?: number },
): Promise<TrialState[]> {
  const definition = findAlgorithm(id) ?? expect.fail(id)
  const found = compileRule(
    formatPseudocodeAsRule(definition, definition.hyperparameters.parse(hyperparameters), pull),
  )
  if ('problems' in found)
    return expect.fail(`the pseudocode of ${id}: ${JSON.stringify(found.problems)}`)
  return tryRule(found.rule, { ...trial, compress: (values) => keepTopK(values, kept) })
}

/**
 * Returns the k entries of largest magnitude, with zeros for the rest. Throws if float32 might
 * choose other entries.
 */
function keepTopK(row: number[], k: number): number[] {
  if (k >= row.length) return row
  const magnitudes = row.map(Math.abs).sort((a, b) => b - a)
  if (magnitudes[k - 1] - magnitudes[k] < 1e-4 * magnitudes[k - 1])
    throw new Error('two entries are too near to each other: take another problem')
  return row.map((value) => (Math.abs(value) >= magnitudes[k - 1] ? value : 0))
}
