/*
 * Encodes a value for the fragment of a URL, as deflated JSON in base64url. Browsers never send the
 * fragment to a server.
 */

import { deflateSync, inflateSync, strFromU8, strToU8 } from 'fflate'
import { formatCount } from './format.ts'

/** Makes fflate's string conversions map each byte to one character, as `btoa` and `atob` need. */
const AS_LATIN1 = true

export function encodeLinkCode(value: unknown): string {
  const bytes = deflateSync(strToU8(JSON.stringify(value)), { level: 9 })
  return btoa(strFromU8(bytes, AS_LATIN1))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replace(/=+$/, '')
}

/**
 * Decodes a link code. The code is untrusted, and may inflate to a thousand times its length.
 * @param limits the maximum length of the code, and the maximum size of the inflated JSON
 * @param createError builds the error to throw, from a description of what was received
 */
export function decodeLinkCode(
  code: string,
  limits: { characters: number; bytes: number },
  createError: (received: string) => Error,
): unknown {
  if (code.length > limits.characters) throw createError(`${formatCount(code.length)} characters`)
  try {
    const compressed = strToU8(atob(code.replaceAll('-', '+').replaceAll('_', '/')), AS_LATIN1)
    // Inflating stops at the end of this buffer. Its one spare byte shows whether the limit was
    // exceeded.
    const jsonBytes = inflateSync(compressed, { out: new Uint8Array(limits.bytes + 1) })
    if (jsonBytes.length <= limits.bytes) return JSON.parse(strFromU8(jsonBytes))
  } catch {
    throw createError(JSON.stringify(code.slice(0, 20)))
  }
  throw createError(`one that unpacks to more than ${formatCount(limits.bytes)} bytes`)
}
