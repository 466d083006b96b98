/*
 * Mail programs, chats and people damage links. A link to a room still has to lead there: otherwise
 * somebody sits alone in another room and nobody notices. Names and secrets of rooms contain only
 * letters, digits, - and _, so everything else in them is damage.
 */

/** The end of a sentence, and the quotes and brackets around a link. */
const TAIL = /[.,;:!?*)\]}>"'’”»…]+(\s.*)?$/s
/** Spaces and line breaks, also invisible ones. */
const GAPS = /[\s\u00ad\u200b-\u200f\u2060\ufeff]+/g
/** A # that was encoded, so that browsers take the fragment for a part of the query. */
const ENCODED_HASH = /%23(?=(?:room|secret|lesson)(?:=|%3D))/i
/** Parameters of the query that are people's texts, in which anything may stand. */
const TEXTS = /^(classNames|secret)=/
/** A parameter of the fragment, with the & before it. */
const PARAMETER = /(^|&|%26)(?:amp;|amp%3B)?(room|secret|lesson)(?:=|%3D)/gi
const ROOM_OR_SECRET = /(^|&)(room|secret)=([^&]+)/g

/** What newsletters, advertisements and social networks add to a link to count its clicks. */
const TRACKING_PARAMETER =
  /^((utm|mtm|pk|mc|hsa|vero|oly|gad)_\w+|_+hs\w+|\w+clid|msclkid|[gw]braid|gclsrc|srsltid|igsh(id)?|mibextid|mkt_tok|li_fat_id|_g[al]|_kx|ref(_src|_url)?|trk|si)(=|$)/i

/** Longer texts are no names, secrets or settings, and would take long to search. */
const MAX_LENGTH = 1_000

/** Removes what a sentence has left at the end of a link. */
export const withoutTail = (text: string): string =>
  text.length > MAX_LENGTH ? text : text.replace(TAIL, '')

/**
 * Repairs an address: `#room=class-7&amp;secret=abc123.` becomes `#room=class-7&secret=abc123`.
 * Whole addresses stay as they are.
 */
export function mendedLink(address: URL): URL {
  const text = withoutTracking(address.href.replace(/&(?:(?:amp|#38|#x26);)+/gi, '&'))
  const [start, length] = placeOfHash(text)
  if (start < 0) return new URL(text)
  const fragment = text
    .slice(start + length)
    .replace(
      PARAMETER,
      (_, before: string, name: string) => `${before && '&'}${name.toLowerCase()}=`,
    )
    .replace(
      ROOM_OR_SECRET,
      (_, before: string, name: string, value: string) => `${before}${name}=${mendedWord(value)}`,
    )
  return new URL(`${text.slice(0, start)}#${fragment}`)
}

/** Works on the text, so that the other parameters keep their encoding. */
function withoutTracking(address: string): string {
  const [hashStart] = placeOfHash(address)
  const end = hashStart < 0 ? address.length : hashStart
  const start = address.indexOf('?')
  if (start < 0 || start > end) return address
  const parameters = address.slice(start + 1, end).split('&')
  const query = parameters.filter((parameter) => !TRACKING_PARAMETER.test(parameter)).join('&')
  return `${address.slice(0, start)}${query && `?${query}`}${address.slice(end)}`
}

/** Where the fragment begins, and how many characters its # takes; -1 if there is none. */
function placeOfHash(text: string): [start: number, length: number] {
  const start = text.indexOf('#')
  if (start >= 0) return [start, 1]
  const encoded = text.search(ENCODED_HASH)
  const parameter = text.slice(
    Math.max(text.lastIndexOf('&', encoded), text.lastIndexOf('?', encoded)) + 1,
  )
  return [TEXTS.test(parameter) ? -1 : encoded, 3]
}

function mendedWord(encoded: string): string {
  const word = new URLSearchParams(`word=${encoded}`).get('word') ?? ''
  const mended = withoutTail(word)
    .replace(GAPS, '')
    .replace(/[\u2010\u2011]/g, '-')
  return mended === word ? encoded : encodeURIComponent(mended)
}

/** Host names by which a computer reaches only itself. */
export const LOOPBACK = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/
