/*
 * Repairs links that mail programs, chats and people have damaged. A link to a room still has to
 * lead there: otherwise somebody sits alone in another room and nobody notices. Names and secrets
 * of rooms contain only letters, digits, - and _, so everything else in them is damage.
 */

/**
 * Punctuation at the end of a sentence, and closing quotes and brackets, with any text after them.
 */
const TRAILING_PUNCTUATION = /[.,;:!?*)\]}>"'’”»…]+(\s.*)?$/s
/** Spaces and line breaks, also invisible ones. */
const WHITESPACE = /[\s\u00ad\u200b-\u200f\u2060\ufeff]+/g
/** A # that was encoded, so that browsers take the fragment for a part of the query. */
const ENCODED_HASH = /%23(?=(?:room|secret|lesson)(?:=|%3D))/i
/** Query parameters with free text, in which an encoded # may be intended. */
const FREE_TEXT_PARAMETER = /^(classNames|secret)=/
/** A parameter of the fragment, with the & before it. */
const FRAGMENT_PARAMETER = /(^|&|%26)(?:amp;|amp%3B)?(room|secret|lesson)(?:=|%3D)/gi
const ROOM_OR_SECRET = /(^|&)(room|secret)=([^&]+)/g

/** What newsletters, advertisements and social networks add to a link to count its clicks. */
const TRACKING_PARAMETER =
  /^((utm|mtm|pk|mc|hsa|vero|oly|gad)_\w+|_+hs\w+|\w+clid|msclkid|[gw]braid|gclsrc|srsltid|igsh(id)?|mibextid|mkt_tok|li_fat_id|_g[al]|_kx|ref(_src|_url)?|trk|si)(=|$)/i

/**
 * Longer texts are left alone: they are not names, secrets or settings, and would take long to
 * search.
 */
const MAX_REPAIRED_LENGTH = 1_000

/** Removes what a sentence has left at the end of a link. */
export const removeTrailingPunctuation = (text: string): string =>
  text.length > MAX_REPAIRED_LENGTH ? text : text.replace(TRAILING_PUNCTUATION, '')

/**
 * Repairs a URL: `#room=class-7&amp;secret=abc123.` becomes `#room=class-7&secret=abc123`. Intact
 * URLs stay as they are.
 */
export function repairLink(address: URL): URL {
  const text = removeTrackingParameters(address.href.replace(/&(?:(?:amp|#38|#x26);)+/gi, '&'))
  const { start, length } = findHash(text)
  if (start < 0) return new URL(text)
  const fragment = text
    .slice(start + length)
    .replace(
      FRAGMENT_PARAMETER,
      (_, separator: string, name: string) => `${separator && '&'}${name.toLowerCase()}=`,
    )
    .replace(
      ROOM_OR_SECRET,
      (_, separator: string, name: string, value: string) =>
        `${separator}${name}=${repairValue(value)}`,
    )
  return new URL(`${text.slice(0, start)}#${fragment}`)
}

/**
 * Removes tracking parameters. It works on the text, so that the other parameters keep their
 * encoding.
 */
function removeTrackingParameters(address: string): string {
  const hashStart = findHash(address).start
  const queryEnd = hashStart < 0 ? address.length : hashStart
  const queryStart = address.indexOf('?')
  if (queryStart < 0 || queryStart > queryEnd) return address
  const parameters = address.slice(queryStart + 1, queryEnd).split('&')
  const query = parameters.filter((parameter) => !TRACKING_PARAMETER.test(parameter)).join('&')
  return `${address.slice(0, queryStart)}${query && `?${query}`}${address.slice(queryEnd)}`
}

/**
 * Finds the # that begins the fragment, also if it is encoded as %23. `start` is -1 if there is
 * none.
 */
function findHash(text: string): { start: number; length: number } {
  const start = text.indexOf('#')
  if (start >= 0) return { start, length: 1 }
  const encodedStart = text.search(ENCODED_HASH)
  const parameterSeparatorIndex = Math.max(
    text.lastIndexOf('&', encodedStart),
    text.lastIndexOf('?', encodedStart),
  )
  const isInFreeText = FREE_TEXT_PARAMETER.test(text.slice(parameterSeparatorIndex + 1))
  return { start: isInFreeText ? -1 : encodedStart, length: '%23'.length }
}

/**
 * Repairs a URL-encoded room name or secret, also where its hyphens have become typographic ones.
 */
function repairValue(encoded: string): string {
  const value = new URLSearchParams(`word=${encoded}`).get('word') ?? ''
  const repaired = removeTrailingPunctuation(value)
    .replace(WHITESPACE, '')
    .replace(/[\u2010\u2011]/g, '-')
  return repaired === value ? encoded : encodeURIComponent(repaired)
}

/** Host names by which a computer reaches only itself. */
export const LOOPBACK_HOST_PATTERN = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/
