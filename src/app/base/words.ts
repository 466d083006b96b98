/** Most characters that a model writes at once. */
export const MAX_CHARACTERS = 2_000

/** Longer words come in pieces. Models that have learned little write them. */
const MAX_WORD_LENGTH = 20

/**
 * Collects what a model writes into words to show. Ends after `most` characters, or when the signal
 * stops it, in the middle of a word too.
 */
export async function* inWords(
  characters: AsyncIterable<string>,
  most: number,
  signal?: AbortSignal,
): AsyncGenerator<string> {
  let word = ''
  let written = 0
  for await (const character of characters) {
    if (signal?.aborted) return
    word += character
    written++
    if (/\s/.test(character) || word.length >= MAX_WORD_LENGTH || written === most) {
      yield word
      word = ''
    }
    if (written === most) return
  }
}

/** Whether each word of a search occurs in a text, in any case. */
export const hasWords = (text: string, search: string): boolean =>
  search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.toLowerCase().includes(word))
