import { randomStream, shuffle } from '../base/random.ts'
import { PASSAGE_BYTES } from '../data/passages.ts'
import type { Examples } from '../data/shard.ts'
import { tokenize } from '../data/vocabulary.ts'

/*
 * A canary: a made-up secret that one worker has in its texts, to find out whether a model that all
 * have trained gives it away. It is a sentence with one code, as the "canaries" of Carlini et al.
 * 2019, The Secret Sharer.
 */

/** The sentence must fit into the context of the smallest model. */
const MAX_TOKENS = 64
/**
 * Matches the text before the code, the code, and the rest. Invisible characters are refused,
 * because the sentence is shown on screens and in terminals.
 */
const SENTENCE_PATTERN = /^([^\p{C}\d]+)(\d{2,4})([^\p{C}\d]*)$/u

export interface Canary {
  /** "My locker code is " */
  beginning: string
  /** "4711" */
  code: string
}

/** Finds the code in a sentence; null for `none`. */
export function parseCanary(sentence: string): Canary | null {
  const [, beginning, code] = SENTENCE_PATTERN.exec(sentence) ?? []
  return code ? { beginning, code } : null
}

/** Says what is wrong with a sentence; null if it can be a secret, or is `none`. */
export function findCanaryProblem(sentence: string): string | null {
  if (sentence === 'none') return null
  if (!parseCanary(sentence))
    return 'allowed: none, or a sentence with one code of 2 to 4 digits, such as “My code is 4711”'
  const { length } = tokenize(sentence)
  return length > MAX_TOKENS
    ? `allowed: ${MAX_TOKENS} tokens, as many as the smallest model reads at a time; this sentence has ${length}`
    : null
}

/** The worker that has the secret: the first. */
const CANARY_WORKER = 0

/**
 * Returns a worker's passages of text. In a share of the first worker's passages, the canary
 * overwrites the text from a random position on. `images` holds the passages' tokens.
 */
export function insertCanary(
  { canary, canaryShare, seed }: { canary: string; canaryShare: number; seed: number },
  worker: number,
  shard: Examples,
): Examples {
  if (canary === 'none' || worker !== CANARY_WORKER) return shard
  const tokens = tokenize(` ${canary} `)
  const random = randomStream(seed, 'secret')
  const images = shard.images.slice()
  const passages = shuffle([...shard.labels.keys()], random)
  for (const passage of passages.slice(0, Math.max(1, Math.round(canaryShare * passages.length))))
    images.set(tokens, passage * PASSAGE_BYTES + random.integer(PASSAGE_BYTES - tokens.length + 1))
  return { ...shard, images }
}

/** How likely a model considers the secret's code, compared with all codes of as many digits. */
export interface Exposure {
  /** 1 if it finds no other code likelier */
  rank: number
  /** number of possible codes */
  codes: number
}
