/*
 * The symbols in the algorithms' equations. An equation refers to a hyperparameter by a TeX macro
 * of the same name, such as \learningRate. These macros expand either to a letter or to the run's
 * value.
 */

import {
  type AlgorithmConfig,
  algorithms,
  compileRule,
  type RunConfig,
  toOwnRuleMacroName,
  typesetName,
  usesClientSampling,
} from '../../../engine/index.ts'

/** Hyperparameters without a letter below are written out. */
const spelledOutSymbols = Object.fromEntries(
  algorithms
    .flatMap(({ hyperparameters }) => Object.keys(hyperparameters.shape))
    .map((name) => [name, String.raw`\text{${name}}`]),
)

/** The letter for each macro, in TeX. */
export const texSymbols: Readonly<Record<string, string>> = {
  ...spelledOutSymbols,
  learningRate: String.raw`\eta`,
  weightDecay: String.raw`\rho`,
  workers: 'N',
  beta: String.raw`\beta`,
  s: 's',
  localSteps: 'K',
  resetInterval: 'H',
  lambda: String.raw`\lambda`,
  trackingStrength: String.raw`\lambda`,
  momentumRate: String.raw`\beta_2`,
  mu: String.raw`\mu`,
  proximalMu: String.raw`\mu`,
  gamma: String.raw`\gamma`,
  slowBeta: String.raw`\beta_{\text{slow}}`,
  slowLr: String.raw`\alpha`,
  outerBeta: String.raw`\beta_{\text{outer}}`,
  pairBeta: String.raw`\beta_{\text{pair}}`,
  outerLr: String.raw`\alpha`,
  serverLr: String.raw`\alpha`,
  firstServerLr: String.raw`\alpha`,
  squareBeta: String.raw`\beta_{\text{square}}`,
  matrixBeta: String.raw`\beta_{\text{matrix}}`,
  matrixRate: String.raw`r_{\text{matrix}}`,
  firstBeta: String.raw`\beta_1`,
  secondBeta: String.raw`\beta_2`,
  epsilon: String.raw`\epsilon`,
  tau: String.raw`\tau`,
  errorBeta: String.raw`\beta_{\text{error}}`,
}

/**
 * Returns whether TeX already has this letter under the same name, so that it must not be
 * redefined.
 */
const isBuiltInLetter = (name: string) => texSymbols[name] === `\\${name}`

/** Macros for equations with letters. */
export const letterMacros: Record<string, string> = Object.fromEntries(
  Object.entries(texSymbols)
    .filter(([name]) => !isBuiltInLetter(name))
    .map(([name, letter]) => [`\\${name}`, letter]),
)

/** Builds the macros for equations that show the numbers of a run instead of letters. */
export function buildNumberMacros(values: Record<string, number>): Record<string, string> {
  const numberMacros = Object.entries(values).map(([name, value]) => [
    `\\${name}`,
    formatTexNumber(value),
  ])
  return { ...letterMacros, ...Object.fromEntries(numberMacros) }
}

/** Lists the constants that a rule typed by the user defines. */
export function listRuleConstants({
  rule,
}: AlgorithmConfig): { macro: string; letter: string; value: number; line: number }[] {
  const parseResult = typeof rule === 'string' ? compileRule(rule) : null
  if (!parseResult || 'problems' in parseResult) return []
  return parseResult.rule.numbers.map(({ name, value, line }) => ({
    macro: toOwnRuleMacroName(name),
    letter: typesetName(name),
    value,
    line,
  }))
}

/** Builds the macros that show the constants of a typed rule as letters. */
export const buildRuleConstantMacros = (algorithm: AlgorithmConfig): Record<string, string> =>
  Object.fromEntries(
    listRuleConstants(algorithm).map(({ macro, letter }) => [`\\${macro}`, letter]),
  )

/** Formats a number as TeX, in braces to keep its parts together: 0.9, 1.2 · 10⁻⁵. */
export function formatTexNumber(value: number): string {
  const text = String(Number(value.toPrecision(4)))
  const [digits, exponent] = text.split('e')
  return exponent === undefined
    ? `{${digits}}`
    : String.raw`{${digits} \cdot 10^{${Number(exponent)}}}`
}

/**
 * Returns the values of a run's symbols.
 * @param currentLearningRate the learning rate of the last step; null before the first one
 */
export function getSymbolValues(
  config: RunConfig,
  currentLearningRate: number | null,
): Record<string, number> {
  const { algorithm, optimizer, weightDecay, learningRate } = config
  // The algorithm's `id` is no symbol.
  const { id: _, localSteps, ...otherHyperparameters } = algorithm
  // A client has no fixed number of local steps, because that depends on the size of its shard.
  const hyperparameters = usesClientSampling(config)
    ? otherHyperparameters
    : { ...otherHyperparameters, localSteps }
  const workers = usesClientSampling(config) ? config.clientsPerRound : config.workers
  const numericHyperparameters = Object.fromEntries(
    Object.entries(hyperparameters).filter(
      (entry): entry is [string, number] => typeof entry[1] === 'number',
    ),
  )
  const ruleConstants = Object.fromEntries(
    listRuleConstants(algorithm).map(({ macro, value }) => [macro, value]),
  )
  const values = {
    learningRate: currentLearningRate ?? learningRate,
    weightDecay,
    workers,
    ...numericHyperparameters,
    ...ruleConstants,
  }
  if (optimizer.id === 'sgd') return values
  // The optimizer takes the place of the algorithm's own momentum.
  const { beta: _unused, ...valuesWithoutBeta } = values as Record<string, number>
  // TeX macros cannot contain digits, so `beta1` and `beta2` get other names.
  // Not every optimizer has a `beta2`.
  const { id: _id, beta1, beta2, ...optimizerValues } = { beta2: undefined, ...optimizer }
  return {
    ...valuesWithoutBeta,
    ...optimizerValues,
    firstBeta: beta1,
    ...(beta2 !== undefined && { secondBeta: beta2 }),
  }
}
