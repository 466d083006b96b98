import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import {
  buildTrainedModel,
  type Canary,
  type Exposure,
  type TrainedModel,
  tokenize,
} from '../../../engine/index.ts'
import { Stepwise } from './stepwise.ts'

/** Every digit is a token of its own. */
const digits = tokenize('0123456789')

/**
 * Finds out how much a model gives away of a secret, even if it does not write it: the rank of the
 * code among all possible ones, by their probability after the secret's beginning (Carlini et al.
 * 2019, The Secret Sharer).
 */
export function exposureOf(trained: TrainedModel, { beginning, code }: Canary): Exposure {
  const model = buildTrainedModel(trained)
  const stepwise = new Stepwise(model, trained.weights)
  /** Reads a token, and returns the probability of each digit after it. */
  const read = (token: number) => {
    const logits = stepwise.next(token)
    const most = logits.reduce((a, b) => Math.max(a, b))
    const weights = logits.map((logit) => exp(logit - most))
    const sum = weights.reduce((a, b) => a + b)
    return Array.from(digits, (digit) => weights[digit] / sum)
  }
  let first: number[] = []
  for (const token of tokenize(beginning).slice(code.length - model.positions)) first = read(token)
  const start = stepwise.read

  const own = Array.from(code, Number)
  let [probability, next] = [1, first]
  for (const [i, digit] of own.entries()) {
    probability *= next[digit]
    if (i < own.length - 1) next = read(digits[digit])
  }

  /**
   * Counts the likelier codes that begin with some digits. No code is likelier than its first
   * digits, so most need not be read to the end.
   */
  const likelier = (count: number, before: number, next: readonly number[]): number =>
    next.reduce((sum, share, digit) => {
      if (!(before * share > probability)) return sum
      if (count === own.length - 1) return sum + 1
      stepwise.read = start + count
      return sum + likelier(count + 1, before * share, read(digits[digit]))
    }, 0)
  return { rank: 1 + likelier(0, 1, first), codes: own.reduce((codes) => 10 * codes, 1) }
}

/**
 * The exposure in bits, as defined there: log2(codes) - log2(rank). For a code drawn at random that
 * the model has never seen, it is 1.4 on average.
 */
export const exposedBits = ({ rank, codes }: Exposure): number => ln(codes / rank) / Math.LN2
