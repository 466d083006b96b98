/*
 * The tokenizer for text. Its vocabulary has 256 tokens, so a token is a byte:
 * - Printable ASCII characters and the line break are their own tokens, with their usual code.
 * - 128 tokens are pieces of English words, so that a token has about two characters on average.
 * - Every other byte of UTF-8 takes two tokens, one for each nibble (half of a byte), so that any
 *   text can be encoded.
 */

import { concatBytes } from '@noble/hashes/utils.js'

export const WORD_PIECE_COUNT = 128
/**
 * The word pieces, chosen by byte-pair encoding within the words of the speeches data set
 * (scripts/tools/word-pieces.mts).
 */
const wordPieces = (
  ' t| th| a| the| o|in|re|on|er|en|at| of| w|it| s|nd| c| p| b|es|ed|is|ion|or| to| in| f| and| m|ic|an|ar|al| h|ent|ou|ing| d|st| re|ro| be| n|ur| e|il|ation|' +
  'as| l|ct|ve|om|ce|le| wh|ly| for| T|ment|ut|se|ver| I| that| g| con| u| pro|th|im| is|res| Th| it|ith| our| ha|ld| A| S| no|ir| we|id|ig| su| as|ill| with|' +
  ' ex|ll| on| by| de|ch| The|ra|ess|ich|ul| C|est| which| have|ate| an| ma| com| st|end| y|ect| ne|ow|ge| sh|ies|ort|ab|ers|ore|nt|op|ould|ere|ity|pp| this'
).split('|')

/** Returns whether a byte is the line break or a printable ASCII character. */
const isPlainByte = (byte: number) => byte === 10 || (byte >= 32 && byte < 127)
// The remaining tokens are, in order: 16 high nibbles, 16 low nibbles, and the word pieces.
const specialTokens = Array.from({ length: 256 }, (_, token) => token).filter(
  (token) => !isPlainByte(token),
)
const highNibbleTokens = specialTokens.slice(0, 16)
const lowNibbleTokens = specialTokens.slice(16, 32)
const wordPieceByToken = new Map(specialTokens.slice(32).map((token, i) => [token, wordPieces[i]]))

/**
 * A node in the trie of all plain tokens and word pieces. `children` is indexed by the next byte.
 */
interface TrieNode {
  /** The token that ends here, if there is one. */
  token?: number
  children: TrieNode[]
}
const encoder = new TextEncoder()
const trieRoot: TrieNode = { children: [] }
for (let token = 0; token < 256; token++) {
  const text = isPlainByte(token) ? String.fromCharCode(token) : wordPieceByToken.get(token)
  if (text === undefined) continue
  let node = trieRoot
  for (const byte of encoder.encode(text)) {
    node.children[byte] ??= { children: [] }
    node = node.children[byte]
  }
  node.token = token
}

/** Number of bytes of the longest token. */
const MAX_TOKEN_BYTES = Math.max(...wordPieces.map(({ length }) => length))

/** Tokenizes a text greedily, always with the longest token that matches. */
export function tokenize(text: string): Uint8Array {
  const tokenizeChunk = createTokenizer()
  const isLast = true
  return tokenizeChunk(text, isLast)
}

/**
 * Returns a streaming tokenizer: a function that takes the next chunk of a text, and returns the
 * tokens that later chunks cannot change. The results of all calls together are the tokens of the
 * whole text.
 */
export function createTokenizer(): (chunk: string, isLast?: boolean) => Uint8Array {
  let pendingBytes = new Uint8Array()
  return (chunk, isLast = false) => {
    const bytes = concatBytes(pendingBytes, encoder.encode(chunk))
    const tokens = new Uint8Array(2 * bytes.length)
    let count = 0
    let start = 0
    // The last bytes wait for the next chunk, with which they may form a longer token.
    const end = isLast ? bytes.length : bytes.length - MAX_TOKEN_BYTES + 1
    while (start < end) {
      let token = -1
      let tokenEnd = start
      let node: TrieNode | undefined = trieRoot.children[bytes[start]]
      for (let position = start + 1; node; position++) {
        if (node.token !== undefined) {
          token = node.token
          tokenEnd = position
        }
        node = node.children[bytes[position]]
      }
      if (token !== -1) tokens[count++] = token
      else {
        tokens[count++] = highNibbleTokens[bytes[start] >> 4]
        tokens[count++] = lowNibbleTokens[bytes[start] & 15]
        tokenEnd = start + 1
      }
      start = tokenEnd
    }
    pendingBytes = bytes.slice(start)
    return tokens.slice(0, count)
  }
}

/**
 * Stands for an unpaired nibble. This byte is invalid in UTF-8, so decoding turns it into a
 * replacement character.
 */
const INVALID_BYTE = 0xff

/**
 * Returns a streaming detokenizer: a function that takes the next token, and returns the text that
 * it completes.
 */
export function createDetokenizer(): (token: number) => string {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
  let pendingHighNibble: number | null = null
  return (token) => {
    const bytes: number[] = []
    const lowNibble = lowNibbleTokens.indexOf(token)
    if (lowNibble !== -1)
      bytes.push(pendingHighNibble === null ? INVALID_BYTE : 16 * pendingHighNibble + lowNibble)
    else if (pendingHighNibble !== null) bytes.push(INVALID_BYTE)
    const highNibble = highNibbleTokens.indexOf(token)
    pendingHighNibble = highNibble === -1 ? null : highNibble
    if (lowNibble === -1 && highNibble === -1)
      bytes.push(...encoder.encode(wordPieceByToken.get(token) ?? String.fromCharCode(token)))
    return decoder.decode(Uint8Array.from(bytes), { stream: true })
  }
}

/**
 * Returns the text of tokens. A character that is cut off at either end is left out or becomes
 * U+FFFD.
 */
export const detokenize = (tokens: Uint8Array): string =>
  Array.from(tokens, createDetokenizer()).join('')

/**
 * The number of characters of each token. A character that takes several tokens is counted at the
 * high nibble of its first byte.
 */
const charactersByToken = Uint8Array.from({ length: 256 }, (_, token) => {
  const highNibble = highNibbleTokens.indexOf(token)
  // In UTF-8, the bytes after a character's first one begin with the bits 10.
  if (highNibble !== -1) return highNibble >> 2 === 0b10 ? 0 : 1
  return lowNibbleTokens.includes(token) ? 0 : (wordPieceByToken.get(token)?.length ?? 1)
})

export function countCharacters(tokens: Uint8Array): number {
  let count = 0
  for (const token of tokens) count += charactersByToken[token]
  return count
}
