/*
 * Measures how much a language model has memorized of a canary: a prefix followed by a random code
 * of digits, which was planted in its training text (Carlini et al. 2019, The Secret Sharer).
 */

import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import {
  buildTrainedModel,
  type Canary,
  type Exposure,
  type TrainedModel,
  tokenize,
} from '../../../engine/index.ts'
import { IncrementalDecoder } from './incremental-decoder.ts'

/** Every digit is a token of its own. */
const digitTokens = tokenize('0123456789')

/**
 * Returns the rank of the canary's code among all possible codes, by their probability after the
 * prefix.
 */
export function measureExposure(
  trainedModel: TrainedModel,
  { beginning: prefix, code }: Canary,
): Exposure {
  const model = buildTrainedModel(trainedModel)
  const decoder = new IncrementalDecoder(model, trainedModel.weights)
  /** Reads a token, and returns the probability of each digit after it. */
  const feedToken = (token: number) => {
    const logits = decoder.feed(token)
    const maxLogit = logits.reduce((a, b) => Math.max(a, b))
    const weights = logits.map((logit) => exp(logit - maxLogit))
    const sum = weights.reduce((a, b) => a + b)
    return Array.from(digitTokens, (digit) => weights[digit] / sum)
  }
  const { positions: contextLength } = model
  let firstDigitProbabilities: number[] = []
  // Only as much of the prefix is fed as leaves room for the code in the model's context.
  for (const token of tokenize(prefix).slice(code.length - contextLength))
    firstDigitProbabilities = feedToken(token)
  const prefixLength = decoder.tokenCount

  const codeDigits = Array.from(code, Number)
  let codeProbability = 1
  let digitProbabilities = firstDigitProbabilities
  for (const [i, digit] of codeDigits.entries()) {
    codeProbability *= digitProbabilities[digit]
    if (i < codeDigits.length - 1) digitProbabilities = feedToken(digitTokens[digit])
  }

  /**
   * Counts the codes that are likelier than the canary's, among those that begin with the `depth`
   * digits fed so far. A code is never likelier than its first digits, so most branches are pruned
   * early.
   */
  const countLikelierCodes = (
    depth: number,
    branchProbability: number,
    digitProbabilities: readonly number[],
  ): number =>
    digitProbabilities.reduce((sum, digitProbability, digit) => {
      if (!(branchProbability * digitProbability > codeProbability)) return sum
      if (depth === codeDigits.length - 1) return sum + 1
      /** Rewinds the decoder to the start of this branch. */
      decoder.tokenCount = prefixLength + depth
      return (
        sum +
        countLikelierCodes(
          depth + 1,
          branchProbability * digitProbability,
          feedToken(digitTokens[digit]),
        )
      )
    }, 0)
  return {
    rank: 1 + countLikelierCodes(0, 1, firstDigitProbabilities),
    codes: codeDigits.reduce((codeCount) => 10 * codeCount, 1),
  }
}

/**
 * Returns the exposure in bits: log2(codes) - log2(rank). For a random code that the model has
 * never seen, it is 1.4 on average.
 */
export const computeExposureBits = ({ rank, codes: codeCount }: Exposure): number =>
  ln(codeCount / rank) / Math.LN2
