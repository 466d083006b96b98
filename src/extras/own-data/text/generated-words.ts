/** The limit on the length of a text that a language model generates. */
export const MAX_GENERATED_CHARACTERS = 2_000

/** Longer words, which barely trained models generate, are split into pieces. */
const MAX_WORD_LENGTH = 20

/**
 * Groups the characters that a model generates into words for display. Ends after `maxCharacters`,
 * or when the signal aborts, even in the middle of a word.
 */
export async function* groupIntoWords(
  characters: AsyncIterable<string>,
  maxCharacters: number,
  signal?: AbortSignal,
): AsyncGenerator<string> {
  let word = ''
  let characterCount = 0
  for await (const character of characters) {
    if (signal?.aborted) return
    word += character
    characterCount++
    if (
      /\s/.test(character) ||
      word.length >= MAX_WORD_LENGTH ||
      characterCount === maxCharacters
    ) {
      yield word
      word = ''
    }
    if (characterCount === maxCharacters) return
  }
}
