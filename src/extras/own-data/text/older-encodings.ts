/*
 * Guesses the legacy (non-Unicode) encoding of a text, such as a letter from an old Windows. Such a
 * file does not declare its encoding, so its characters are compared with what is usual in many
 * languages. If the result is unclear, no guess is made, because a wrong one would garble the text.
 */

/** The factor by which the confidence of the best guess must exceed that of the second. */
const CONFIDENCE_MARGIN = 1.15
/** The largest share of the non-ASCII characters that may be in unlikely places. */
const MAX_UNLIKELY_SHARE = 0.05
/**
 * Signs of a wrong encoding: a capital inside a word, a symbol between two letters, or a control
 * character. Only letters that have a case count, because symbols do stand between Chinese ones.
 */
const UNLIKELY_CHARACTER_PATTERN =
  /(?<=\p{Ll})\p{Lu}(?=\p{Ll})|(?<=[\p{Lu}\p{Ll}])[^\p{L}\p{M}\p{N}\p{Z}\p{ASCII}’‘´…–—·\xad](?=[\p{Lu}\p{Ll}])|[\x80-\x9f]|[ªº](?=\p{L})/gu
const WESTERN_ENCODING = 'windows-1252'
/** The Windows code pages that have the letters of an ISO encoding, and a few more. */
const WINDOWS_SUPERSETS: Partial<Record<string, string>> = {
  'ISO-8859-1': WESTERN_ENCODING,
  'ISO-8859-7': 'windows-1253',
  'ISO-8859-8': 'windows-1255',
}

/**
 * The Windows code pages of languages with their own script, which cannot be detected from a few
 * words.
 */
const CODE_PAGES_BY_LANGUAGE: [language: RegExp, encoding: string][] = [
  [/^(?:ru|uk|be|bg|mk)\b/, 'windows-1251'],
  [/^el\b/, 'windows-1253'],
  [/^he\b/, 'windows-1255'],
  [/^(?:ar|fa)\b/, 'windows-1256'],
  [/^ja\b/, 'shift_jis'],
  [/^zh-(?:TW|HK|MO|Hant)\b/, 'big5'],
  [/^zh\b/, 'gbk'],
]

/**
 * Returns a name for TextDecoder, or null if the encoding is unclear.
 * @param lines the lines of the text that are not pure ASCII
 * @param decode decodes those lines, and throws if that is impossible
 * @param language the user's language, whose code page wins if it gives whole words of its script
 */
export async function guessLegacyEncoding(
  lines: Uint8Array,
  decode: (encoding: string) => string,
  language = '',
): Promise<string | null> {
  const [, languageEncoding] =
    CODE_PAGES_BY_LANGUAGE.find(([pattern]) => pattern.test(language)) ?? []
  // First try the code page of the user's language. It fits if most runs of non-ASCII characters
  // touch no Latin letter.
  const nonAsciiWords =
    (languageEncoding &&
      decodeIfPlausible(languageEncoding, decode)?.match(/[a-z]?\P{ASCII}+[a-z]?/giu)) ||
    []
  const wordsWithoutLatin = nonAsciiWords.filter((word) => !/[a-z\ufffd]/i.test(word))
  if (languageEncoding && 2 * wordsWithoutLatin.length > nonAsciiWords.length)
    return languageEncoding
  const { analyse } = await import('chardet')
  const guesses = analyse(lines).map(({ name, confidence }) => ({
    encoding: WINDOWS_SUPERSETS[name] ?? name,
    confidence,
  }))
  const topGuesses = guesses.filter(
    ({ confidence }) => CONFIDENCE_MARGIN * confidence >= guesses[0].confidence,
  )
  // Letters such as ä and é are in the same places of several encodings, of which the western one
  // is by far the most frequent.
  const guess =
    topGuesses.length === 1
      ? topGuesses[0]
      : topGuesses.find(({ encoding }) => encoding === WESTERN_ENCODING)
  const text = guess && decodeIfPlausible(guess.encoding, decode)
  if (!guess || text === null) return null
  return text === decodeIfPlausible(WESTERN_ENCODING, decode) ? WESTERN_ENCODING : guess.encoding
}

/** Returns the decoded text, or null if decoding fails or gives too many unlikely characters. */
function decodeIfPlausible(encoding: string, decode: (encoding: string) => string): string | null {
  let text: string
  try {
    text = decode(encoding)
  } catch {
    return null
  }
  const nonAsciiCount = text.match(/\P{ASCII}/gu)?.length ?? 0
  return (text.match(UNLIKELY_CHARACTER_PATTERN)?.length ?? 0) <= MAX_UNLIKELY_SHARE * nonAsciiCount
    ? text
    : null
}
