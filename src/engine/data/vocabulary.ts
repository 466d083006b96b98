/*
 * The tokens that text consists of, for models. There are 256, so a token is a byte:
 * - Printable characters of ASCII and the line break are tokens of their own, with their usual
 *   number.
 * - 128 tokens are pieces of English words, so that a model sees and writes about two characters at
 *   a time.
 * - Every other byte of UTF-8 takes two tokens, one for each half, so that any text can be learned
 *   and written.
 */

import { concatBytes } from '@noble/hashes/utils.js'

/** Number of pieces of words. */
export const PIECES = 128
/**
 * The most frequent ones in the speeches, by byte-pair encoding within words:
 * scripts/tools/word-pieces.mts has chosen them.
 */
const pieces = (
  ' t| th| a| the| o|in|re|on|er|en|at| of| w|it| s|nd| c| p| b|es|ed|is|ion|or| to| in| f| and| m|ic|an|ar|al| h|ent|ou|ing| d|st| re|ro| be| n|ur| e|il|ation|' +
  'as| l|ct|ve|om|ce|le| wh|ly| for| T|ment|ut|se|ver| I| that| g| con| u| pro|th|im| is|res| Th| it|ith| our| ha|ld| A| S| no|ir| we|id|ig| su| as|ill| with|' +
  ' ex|ll| on| by| de|ch| The|ra|ess|ich|ul| C|est| which| have|ate| an| ma| com| st|end| y|ect| ne|ow|ge| sh|ies|ort|ab|ers|ore|nt|op|ould|ere|ity|pp| this'
).split('|')

const isPlain = (byte: number) => byte === 10 || (byte >= 32 && byte < 127)
const others = Array.from({ length: 256 }, (_, token) => token).filter((token) => !isPlain(token))
/** The tokens for the first four bits of a byte, and those for the last four. */
const [firstHalves, lastHalves] = [others.slice(0, 16), others.slice(16, 32)]
const pieceOf = new Map(others.slice(32).map((token, i) => [token, pieces[i]]))

/** What can follow in a token: a tree of all tokens that are text, byte by byte. */
interface Branch {
  /** the token that ends here, if there is one */
  token?: number
  next: Branch[]
}
const encoder = new TextEncoder()
const root: Branch = { next: [] }
for (let token = 0; token < 256; token++) {
  const text = isPlain(token) ? String.fromCharCode(token) : pieceOf.get(token)
  if (text === undefined) continue
  let branch = root
  for (const byte of encoder.encode(text)) branch = branch.next[byte] ??= { next: [] }
  branch.token = token
}

/** Number of bytes of the longest token. */
const MAX_TOKEN_BYTES = Math.max(...pieces.map(({ length }) => length))

/** Returns the tokens of a text: always the longest that fits. */
export const tokensOf = (text: string): Uint8Array => tokenWriter()(text, true)

/**
 * Returns a function that takes one piece of a text after another, and returns the tokens that are
 * clear with each. Together they are those of the whole text.
 */
export function tokenWriter(): (piece: string, isLast?: boolean) => Uint8Array {
  let rest = new Uint8Array()
  return (piece, isLast = false) => {
    const bytes = concatBytes(rest, encoder.encode(piece))
    const tokens = new Uint8Array(2 * bytes.length)
    let count = 0
    let start = 0
    // What follows the end may belong to a longer token that begins shortly before it.
    const end = isLast ? bytes.length : bytes.length - MAX_TOKEN_BYTES + 1
    while (start < end) {
      let [token, next] = [-1, start]
      let branch: Branch | undefined = root.next[bytes[start]]
      for (let at = start + 1; branch; branch = branch.next[bytes[at++]])
        if (branch.token !== undefined) [token, next] = [branch.token, at]
      if (token !== -1) tokens[count++] = token
      else {
        tokens[count++] = firstHalves[bytes[start] >> 4]
        tokens[count++] = lastHalves[bytes[start] & 15]
        next = start + 1
      }
      start = next
    }
    rest = bytes.slice(start)
    return tokens.slice(0, count)
  }
}

/**
 * Stands for what is no text, such as a half that has no other. No UTF-8 has it, so decoding turns
 * it into a replacement character.
 */
const NONSENSE = 0xff

/**
 * Returns a function that reads one token after another, and returns the text that is complete with
 * each.
 */
export function tokenReader(): (token: number) => string {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  let first: number | null = null
  return (token) => {
    const bytes: number[] = []
    const last = lastHalves.indexOf(token)
    if (last !== -1) bytes.push(first === null ? NONSENSE : 16 * first + last)
    else if (first !== null) bytes.push(NONSENSE)
    const half = firstHalves.indexOf(token)
    first = half === -1 ? null : half
    if (last === -1 && half === -1)
      bytes.push(...encoder.encode(pieceOf.get(token) ?? String.fromCharCode(token)))
    return decoder.decode(Uint8Array.from(bytes), { stream: true })
  }
}

/** Returns the text of tokens. What is cut off at their ends is left out or becomes \ufffd. */
export const textOf = (tokens: Uint8Array): string => Array.from(tokens, tokenReader()).join('')

/**
 * Number of characters of each token. The first half of a character's first byte counts for all its
 * halves.
 */
const lengths = Uint8Array.from({ length: 256 }, (_, token) => {
  const half = firstHalves.indexOf(token)
  // In UTF-8, the bytes after a character's first one begin with the bits 10.
  if (half !== -1) return half >> 2 === 0b10 ? 0 : 1
  return lastHalves.includes(token) ? 0 : (pieceOf.get(token)?.length ?? 1)
})

export function charactersIn(tokens: Uint8Array): number {
  let count = 0
  for (const token of tokens) count += lengths[token]
  return count
}
