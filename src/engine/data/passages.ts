import { concatBytes } from '@noble/hashes/utils.js'
import type { ImageFormat } from './dataset.ts'
import { type Batch, byteTable } from './stored-images.ts'
import { tokenWriter } from './vocabulary.ts'

/*
 * Text goes the way of images. A record is a passage: tokens that follow each other, each a byte,
 * of which the last is also the first of the next passage, so that every token is predicted once. A
 * model reads `context` tokens at a time, and predicts the token after each.
 */

/** Number of tokens in a passage that another one follows. Every context divides it. */
const PREDICTED = 256
export const PASSAGE_BYTES = PREDICTED + 1

/** A passage as an image of one row. Mean and deviation make each token its own number. */
export const textFormat: ImageFormat = {
  kind: 'text',
  imageShape: [1, PASSAGE_BYTES, 1],
  mean: [0],
  std: [1 / 255],
  canFlip: false,
}

const table = byteTable(textFormat)

/**
 * Cuts a text into passages, one behind the other. What is left at the end is too short for one.
 */
export const passagesIn = (text: string): Uint8Array => passageWriter()(text, true)

/**
 * Does the same for a text that comes in pieces: returns a function that takes the next one, and
 * returns the passages that are complete with it.
 */
export function passageWriter(): (piece: string, isLast?: boolean) => Uint8Array {
  const write = tokenWriter()
  let rest = new Uint8Array()
  return (piece, isLast) => {
    const tokens = concatBytes(rest, write(piece, isLast))
    const count = Math.max(0, Math.floor((tokens.length - 1) / PREDICTED))
    const passages = new Uint8Array(count * PASSAGE_BYTES)
    for (let i = 0; i < count; i++)
      passages.set(tokens.subarray(i * PREDICTED, i * PREDICTED + PASSAGE_BYTES), i * PASSAGE_BYTES)
    rest = tokens.slice(count * PREDICTED)
    return passages
  }
}

/**
 * Takes from each passage the `context` tokens from its start on, and as labels the tokens that
 * follow each of them.
 */
export function nextTokenBatch(
  passages: Uint8Array,
  starts: ArrayLike<number>,
  context: number,
): Batch {
  return stretchesFrom(
    passages,
    Array.from(starts, (start, i) => i * PASSAGE_BYTES + start),
    context,
  )
}

/** Number of places in a passage at which a stretch of `context` tokens can start. */
export const startsIn = (context: number): number => PREDICTED - context + 1

/** Number of stretches of `context` tokens into which a passage is cut to evaluate a model. */
export const stretchesIn = (context: number): number => PREDICTED / context

/** Cuts each passage into stretches that follow each other. */
export function wholePassages(passages: Uint8Array, context: number): Batch {
  const each = stretchesIn(context)
  const places = Array.from(
    { length: (passages.length / PASSAGE_BYTES) * each },
    (_, i) => Math.floor(i / each) * PASSAGE_BYTES + (i % each) * context,
  )
  return stretchesFrom(passages, places, context)
}

function stretchesFrom(text: Uint8Array, places: readonly number[], context: number): Batch {
  const bytes = new Uint8Array(places.length * context)
  const labels = new Uint8Array(places.length * context)
  for (const [i, place] of places.entries()) {
    bytes.set(text.subarray(place, place + context), i * context)
    labels.set(text.subarray(place + 1, place + 1 + context), i * context)
  }
  return { images: { bytes, crops: new Int8Array(places.length * 3), table }, labels }
}
