import {
  type AlgorithmConfig,
  algorithms,
  hasClients,
  letter,
  ownMacroOf,
  type RunConfig,
  ruleOf,
} from '../../../engine/index.ts'

/** Hyperparameters without a letter below are written out. */
const writtenOut = Object.fromEntries(
  algorithms
    .flatMap(({ hyperparameters }) => Object.keys(hyperparameters.shape))
    .map((name) => [name, String.raw`\text{${name}}`]),
)

/**
 * Maps the macros in the equations to letters. A hyperparameter and its macro have the same name.
 */
export const symbols: Readonly<Record<string, string>> = {
  ...writtenOut,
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

/** TeX already has a letter for some macros, under the same name. */
const isLetter = (name: string) => symbols[name] === `\\${name}`

/** Macros for equations with letters. */
export const letterMacros: Record<string, string> = Object.fromEntries(
  Object.entries(symbols)
    .filter(([name]) => !isLetter(name))
    .map(([name, letter]) => [`\\${name}`, letter]),
)

/** Macros for equations that show the numbers of a run instead of letters. */
export function numberMacros(values: Record<string, number>): Record<string, string> {
  const numbers = Object.entries(values).map(([name, value]) => [`\\${name}`, texNumber(value)])
  return { ...letterMacros, ...Object.fromEntries(numbers) }
}

/** The numbers that somebody's own rule sets. */
export function ownNumbersOf({
  rule,
}: AlgorithmConfig): { macro: string; letter: string; value: number; line: number }[] {
  const found = typeof rule === 'string' ? ruleOf(rule) : null
  if (!found || 'problems' in found) return []
  return found.rule.numbers.map(({ name, value, line }) => ({
    macro: ownMacroOf(name),
    letter: letter(name),
    value,
    line,
  }))
}

/** Macros for these numbers as letters. */
export const ownLetters = (algorithm: AlgorithmConfig): Record<string, string> =>
  Object.fromEntries(ownNumbersOf(algorithm).map(({ macro, letter }) => [`\\${macro}`, letter]))

/** A number as TeX, in braces to keep its parts together: 0.9, 1.2 · 10⁻⁵. */
export function texNumber(value: number): string {
  const text = String(Number(value.toPrecision(4)))
  const [digits, exponent] = text.split('e')
  return exponent === undefined
    ? `{${digits}}`
    : String.raw`{${digits} \cdot 10^{${Number(exponent)}}}`
}

/**
 * The values of a run's symbols.
 * @param rateNow learning rate of the last step; null before the first one
 */
export function symbolValues(config: RunConfig, rateNow: number | null): Record<string, number> {
  const { algorithm, optimizer, weightDecay, learningRate } = config
  const { id: _, localSteps, ...others } = algorithm
  // A client takes as many steps as its images need.
  const hyperparameters = hasClients(config) ? others : { ...others, localSteps }
  const workers = hasClients(config) ? config.clientsPerRound : config.workers
  const numbers = Object.fromEntries(
    Object.entries(hyperparameters).filter(
      (entry): entry is [string, number] => typeof entry[1] === 'number',
    ),
  )
  const own = Object.fromEntries(ownNumbersOf(algorithm).map(({ macro, value }) => [macro, value]))
  const values = { learningRate: rateNow ?? learningRate, weightDecay, workers, ...numbers, ...own }
  if (optimizer.id === 'sgd') return values
  // The optimizer takes the place of the algorithm's own momentum.
  const { beta: _unused, ...rest } = values as Record<string, number>
  const { id: _id, beta1, beta2, ...ofOptimizer } = { beta2: undefined, ...optimizer }
  return {
    ...rest,
    ...ofOptimizer,
    firstBeta: beta1,
    ...(beta2 !== undefined && { secondBeta: beta2 }),
  }
}
