/*
 * Stores text in the same form as images. An example is a passage of 257 consecutive tokens, each a
 * byte (vocabulary.ts). Its last token is also the first of the next passage, so that every token
 * is predicted once. A model reads a window of `contextLength` tokens, and predicts the token after each.
 */

import { concatBytes } from '@noble/hashes/utils.js'
import type { ImageFormat } from './dataset.ts'
import { type Batch, buildNormalizationTable } from './stored-images.ts'
import { createTokenizer } from './vocabulary.ts'

/** The number of tokens that are predicted in a passage. Every context length divides it. */
const PREDICTED_TOKENS = 256
export const PASSAGE_BYTES = PREDICTED_TOKENS + 1

/**
 * A passage as an image of height 1. With this mean and std, a token is normalized to its own id.
 */
export const textFormat: ImageFormat = {
  kind: 'text',
  imageShape: [1, PASSAGE_BYTES, 1],
  mean: [0],
  std: [1 / 255],
  canFlip: false,
}

const tokenTable = buildNormalizationTable(textFormat)

/**
 * Tokenizes a text and returns its passages, concatenated. A remainder that is too short is
 * dropped.
 */
export function splitIntoPassages(text: string): Uint8Array {
  const splitPiece = createPassageSplitter()
  const isLast = true
  return splitPiece(text, isLast)
}

/**
 * Returns a streaming form of `splitIntoPassages`: a function that takes the next piece of a text,
 * and returns the passages that it completes.
 */
export function createPassageSplitter(): (piece: string, isLast?: boolean) => Uint8Array {
  const tokenizePiece = createTokenizer()
  let pendingTokens = new Uint8Array()
  return (piece, isLast) => {
    const tokens = concatBytes(pendingTokens, tokenizePiece(piece, isLast))
    const count = Math.max(0, Math.floor((tokens.length - 1) / PREDICTED_TOKENS))
    const passages = new Uint8Array(count * PASSAGE_BYTES)
    for (let i = 0; i < count; i++)
      passages.set(
        tokens.subarray(i * PREDICTED_TOKENS, i * PREDICTED_TOKENS + PASSAGE_BYTES),
        i * PASSAGE_BYTES,
      )
    pendingTokens = tokens.slice(count * PREDICTED_TOKENS)
    return passages
  }
}

/**
 * Builds a training batch: the window of each passage that begins at its offset in `starts`, with
 * the next tokens as labels.
 */
export function buildNextTokenBatch(
  passages: Uint8Array,
  starts: ArrayLike<number>,
  contextLength: number,
): Batch {
  return buildWindowBatch(
    passages,
    Array.from(starts, (start, i) => i * PASSAGE_BYTES + start),
    contextLength,
  )
}

/** Returns the number of offsets in a passage at which a window can start. */
export const countWindowStarts = (contextLength: number): number =>
  PREDICTED_TOKENS - contextLength + 1

/** Returns the number of disjoint windows into which a passage is cut for evaluation. */
export const countWindowsPerPassage = (contextLength: number): number =>
  PREDICTED_TOKENS / contextLength

/** Builds an evaluation batch, which has all disjoint windows of each passage. */
export function buildAllWindowsBatch(passages: Uint8Array, contextLength: number): Batch {
  const windowsPerPassage = countWindowsPerPassage(contextLength)
  const offsets = Array.from(
    { length: (passages.length / PASSAGE_BYTES) * windowsPerPassage },
    (_, i) =>
      Math.floor(i / windowsPerPassage) * PASSAGE_BYTES + (i % windowsPerPassage) * contextLength,
  )
  return buildWindowBatch(passages, offsets, contextLength)
}

function buildWindowBatch(
  tokens: Uint8Array,
  offsets: readonly number[],
  contextLength: number,
): Batch {
  const bytes = new Uint8Array(offsets.length * contextLength)
  const labels = new Uint8Array(offsets.length * contextLength)
  for (const [i, offset] of offsets.entries()) {
    bytes.set(tokens.subarray(offset, offset + contextLength), i * contextLength)
    labels.set(tokens.subarray(offset + 1, offset + 1 + contextLength), i * contextLength)
  }
  // A batch has three crop values for each example. Zeros leave the tokens unchanged.
  const crops = new Int8Array(offsets.length * 3)
  return { images: { bytes, crops, table: tokenTable }, labels }
}
