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
import { Stepwise } from './stepwise.ts'

export interface WritingOptions {
  /**
   * With 0, the likeliest token always follows. Up to 1, likely ones become likelier than the model
   * says, and above 1 less likely.
   */
  temperature?: number
  /** The same seed continues a beginning in the same way, on every device. */
  seed?: number
}

const MAX_TEMPERATURE = 10
/**
 * The temperature until people choose another one. It is low enough for whole words as soon as a
 * model knows some.
 */
export const DEFAULT_TEMPERATURE = 0.5

/**
 * Characters that cannot be seen, except line breaks. Models that have learned little write many,
 * and some of them would turn the writing direction of a page around, or control a terminal.
 */
const UNSEEN = /[^\P{C}\n]/u

const NEW_LINE = 10
/** Every token as text. */
const texts = Array.from({ length: 256 }, (_, token) => detokenize(Uint8Array.of(token)))

/**
 * Continues a text with a trained model, on the CPU. Beyond what it reads at a time, the model goes
 * on from the last half of that. Yields one character after the other, without end, until the
 * caller stops. An empty beginning is continued like a new line.
 * @throws LabError `model` if the model learns images, or the temperature is not possible
 * @example for await (const character of continueText(trained, 'My fellow citizens, '))
 * { text += character; if (text.length > 500) break }
 */
export async function* continueText(
  trained: TrainedModel,
  beginning: string,
  { temperature = DEFAULT_TEMPERATURE, seed = 0 }: WritingOptions = {},
): AsyncGenerator<string> {
  const model = buildTrainedModel(trained)
  const { name, positions } = model
  if (positions === 1)
    throw new LabError(
      'model',
      `${name} learns images; only a model of text, such as gpt-tiny, can continue one`,
    )
  if (!(temperature >= 0 && temperature <= MAX_TEMPERATURE))
    throw new LabError('model', `temperature: got ${temperature}; allowed: 0 to ${MAX_TEMPERATURE}`)
  const random = randomStream(seed, 'writing')
  const stepwise = new Stepwise(model, trained.weights)
  const read = createDetokenizer()
  const { tokens, cut } = opened(beginning)
  let logits = new Float64Array()
  let unread = tokens.slice(-positions)
  for (let isFirst = true; ; isFirst = false) {
    for (const token of unread) {
      logits = stepwise.next(token)
      await yieldToMessages()
    }
    if (isFirst)
      logits = logits.map((logit, token) =>
        texts[token].startsWith(cut) ? logit : Number.NEGATIVE_INFINITY,
      )
    const next = choose(logits, temperature, random.uniform())
    const text = isFirst ? read(next).slice(cut.length) : read(next)
    for (const character of text) yield character.replace(UNSEEN, '\u{FFFD}')
    tokens.push(next)
    unread = [next]
    if (stepwise.read === positions) {
      stepwise.read = 0
      unread = tokens.slice(-positions / 2)
    }
  }
}

/**
 * Returns the tokens of a beginning, except the last one if it may be only the start of a longer
 * one, such as the space before a word. This `cut` is what the first token that the model chooses
 * must begin with.
 */
function opened(beginning: string): { tokens: number[]; cut: string } {
  const tokens = Array.from(tokenize(beginning))
  const last = texts[tokens[tokens.length - 1]] ?? ''
  // Half a byte is no text yet.
  const cut = last === '\ufffd' ? '' : last
  if (cut) tokens.pop()
  return { tokens: tokens.length > 0 ? tokens : [NEW_LINE], cut }
}

/**
 * Draws a token with the probabilities softmax(logits / temperature).
 * @param drawn uniform in [0, 1)
 */
function choose(logits: Float64Array, temperature: number, drawn: number): number {
  const likeliest = logits.indexOf(Math.max(...logits))
  if (likeliest === -1)
    throw new LabError(
      'diverged',
      'the model has diverged, so it knows nothing to write; train it again with a smaller learning rate',
    )
  if (temperature === 0) return likeliest
  const weights = Array.from(logits, (logit) => exp((logit - logits[likeliest]) / temperature))
  let left = drawn * weights.reduce((a, b) => a + b)
  const chosen = weights.findIndex((weight) => {
    left -= weight
    return left < 0
  })
  return chosen === -1 ? likeliest : chosen
}
