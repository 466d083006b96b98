/*
 * Finds the encoding of a text from before Unicode, such as a letter from an old Windows. Such a
 * file does not say how it is encoded, so its letters are compared with what is usual in many
 * languages. What remains unclear has no answer, because a wrong one would put wrong letters into
 * the text.
 */

/** How much surer the first guess must be than the second. */
const MARGIN = 1.15
/** Most characters beyond ASCII that may be in unlikely places. */
const MAX_UNLIKELY = 0.05
/**
 * A capital inside a word, a symbol between two letters, or a control character. Of Chinese, where
 * symbols follow letters, nothing is unlikely.
 */
const UNLIKELY =
  /(?<=\p{Ll})\p{Lu}(?=\p{Ll})|(?<=[\p{Lu}\p{Ll}])[^\p{L}\p{M}\p{N}\p{Z}\p{ASCII}’‘´…–—·\xad](?=[\p{Lu}\p{Ll}])|[\x80-\x9f]|[ªº](?=\p{L})/gu
const WESTERN = 'windows-1252'
/** Encodings of Windows with the same letters and a few more. */
const OF_WINDOWS: Partial<Record<string, string>> = {
  'ISO-8859-1': WESTERN,
  'ISO-8859-7': 'windows-1253',
  'ISO-8859-8': 'windows-1255',
}

/**
 * The code pages of Windows for languages with a script of their own, which a few words do not give
 * away.
 */
const OF_LANGUAGES: [language: RegExp, encoding: string][] = [
  [/^(?:ru|uk|be|bg|mk)\b/, 'windows-1251'],
  [/^el\b/, 'windows-1253'],
  [/^he\b/, 'windows-1255'],
  [/^(?:ar|fa)\b/, 'windows-1256'],
  [/^ja\b/, 'shift_jis'],
  [/^zh-(?:TW|HK|MO|Hant)\b/, 'big5'],
  [/^zh\b/, 'gbk'],
]

/**
 * @param language of the user, whose code page is taken if it gives whole words of its script
 * @param lines those of the text that are not in ASCII
 * @param decode decodes them, and throws if that is impossible
 * @returns a name for TextDecoder, or null if the encoding is unclear
 */
export async function olderEncoding(
  lines: Uint8Array,
  decode: (encoding: string) => string,
  language = '',
): Promise<string | null> {
  const [, own] = OF_LANGUAGES.find(([pattern]) => pattern.test(language)) ?? []
  const words = (own && likelyText(own, decode)?.match(/[a-z]?\P{ASCII}+[a-z]?/giu)) || []
  if (own && 2 * words.filter((word) => !/[a-z\ufffd]/i.test(word)).length > words.length)
    return own
  const { analyse } = await import('chardet')
  const guesses = analyse(lines).map(({ name, confidence }) => ({
    encoding: OF_WINDOWS[name] ?? name,
    confidence,
  }))
  const close = guesses.filter(({ confidence }) => MARGIN * confidence >= guesses[0].confidence)
  // Letters such as ä and é are in the same places of several encodings, of which the western one
  // is by far the most frequent.
  const guess = close.length === 1 ? close[0] : close.find(({ encoding }) => encoding === WESTERN)
  const text = guess && likelyText(guess.encoding, decode)
  if (!guess || text === null) return null
  return text === likelyText(WESTERN, decode) ? WESTERN : guess.encoding
}

function likelyText(encoding: string, decode: (encoding: string) => string): string | null {
  let text: string
  try {
    text = decode(encoding)
  } catch {
    return null
  }
  const beyondAscii = text.match(/\P{ASCII}/gu)?.length ?? 0
  return (text.match(UNLIKELY)?.length ?? 0) <= MAX_UNLIKELY * beyondAscii ? text : null
}
