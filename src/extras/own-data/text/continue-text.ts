/*
 * Generates text with a trained language model, by sampling one token after the other.
 */

import exp from '@stdlib/math-base-special-exp'
import {
  buildTrainedModel,
  createDetokenizer,
  detokenize,
  LabError,
  randomStream,
  type TrainedModel,
  tokenize,
  yieldToMessages,
} from '../../../engine/index.ts'
import { IncrementalDecoder } from './incremental-decoder.ts'

export interface SamplingOptions {
  /** The softmax temperature. 0 is greedy decoding. */
  temperature?: number
  /** The same seed and prompt give the same text, on every device. */
  seed?: number
}

const MAX_TEMPERATURE = 10
/** This is low enough to give whole words as soon as a model knows some. */
export const DEFAULT_TEMPERATURE = 0.5

/**
 * Characters that cannot be seen, except line breaks. Models that have learned little write many,
 * and some of them would turn the writing direction of a page around, or control a terminal.
 */
const INVISIBLE_CHARACTER = /[^\P{C}\n]/u

const NEW_LINE_TOKEN = 10
/** The text of each token. */
const tokenTexts = Array.from({ length: 256 }, (_, token) => detokenize(Uint8Array.of(token)))

/**
 * Continues a prompt with a trained model, on the CPU. Yields one character after the other until
 * the caller stops. When the context is full, its last half is kept. An empty prompt is continued
 * like a new line.
 * @throws LabError `model` if it is not a language model, or the temperature is out of range
 * @example for await (const character of continueText(model, 'My fellow citizens, '))
 * print(character)
 */
export async function* continueText(
  trainedModel: TrainedModel,
  prompt: string,
  { temperature = DEFAULT_TEMPERATURE, seed = 0 }: SamplingOptions = {},
): AsyncGenerator<string> {
  const model = buildTrainedModel(trainedModel)
  const { name, positions: contextLength } = model
  // A model of images has only one position.
  if (contextLength === 1)
    throw new LabError(
      'model',
      `${name} learns images; only a model of text, such as gpt-tiny, can continue one`,
    )
  if (!(temperature >= 0 && temperature <= MAX_TEMPERATURE))
    throw new LabError('model', `temperature: got ${temperature}; allowed: 0 to ${MAX_TEMPERATURE}`)
  const random = randomStream(seed, 'writing')
  const decoder = new IncrementalDecoder(model, trainedModel.weights)
  const detokenizeNext = createDetokenizer()
  const { tokens, requiredPrefix } = tokenizePrompt(prompt)
  let logits = new Float64Array()
  let pendingTokens = tokens.slice(-contextLength)
  for (let isFirstToken = true; ; isFirstToken = false) {
    for (const token of pendingTokens) {
      logits = decoder.feed(token)
      await yieldToMessages()
    }
    if (isFirstToken)
      logits = logits.map((logit, token) =>
        tokenTexts[token].startsWith(requiredPrefix) ? logit : Number.NEGATIVE_INFINITY,
      )
    const nextToken = sampleToken(logits, temperature, random.uniform())
    const text = isFirstToken
      ? detokenizeNext(nextToken).slice(requiredPrefix.length)
      : detokenizeNext(nextToken)
    for (const character of text) yield character.replace(INVISIBLE_CHARACTER, '\u{FFFD}')
    tokens.push(nextToken)
    pendingTokens = [nextToken]
    if (decoder.tokenCount === contextLength) {
      decoder.tokenCount = 0
      pendingTokens = tokens.slice(-contextLength / 2)
    }
  }
}

/**
 * Tokenizes a prompt with token healing: the last token is removed, because it may be only the
 * start of a longer one, such as the space before a word. The first sampled token must begin with
 * its text, `requiredPrefix`.
 */
function tokenizePrompt(prompt: string): { tokens: number[]; requiredPrefix: string } {
  const tokens = Array.from(tokenize(prompt))
  const lastText = tokenTexts[tokens[tokens.length - 1]] ?? ''
  // A token that is only part of a character has no text, and stays.
  const requiredPrefix = lastText === '\ufffd' ? '' : lastText
  if (requiredPrefix) tokens.pop()
  return { tokens: tokens.length > 0 ? tokens : [NEW_LINE_TOKEN], requiredPrefix }
}

/**
 * Draws a token with the probabilities softmax(logits / temperature).
 * @param uniformDraw uniform in [0, 1)
 */
function sampleToken(logits: Float64Array, temperature: number, uniformDraw: number): number {
  const likeliestToken = logits.indexOf(Math.max(...logits))
  if (likeliestToken === -1)
    throw new LabError(
      'diverged',
      'the model has diverged, so it knows nothing to write; train it again with a smaller learning rate',
    )
  if (temperature === 0) return likeliestToken
  const weights = Array.from(logits, (logit) => exp((logit - logits[likeliestToken]) / temperature))
  let remainingWeight = uniformDraw * weights.reduce((a, b) => a + b)
  const sampledToken = weights.findIndex((weight) => {
    remainingWeight -= weight
    return remainingWeight < 0
  })
  return sampledToken === -1 ? likeliestToken : sampledToken
}
