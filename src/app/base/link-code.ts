/*
 * A value in the fragment of a link: JSON, deflated, base64url. Browsers never send the fragment to
 * a server.
 */

import { deflateSync, inflateSync, strFromU8, strToU8 } from 'fflate'
import { formatCount } from './format.ts'

export function codeOf(value: unknown): string {
  const bytes = deflateSync(strToU8(JSON.stringify(value)), { level: 9 })
  return btoa(strFromU8(bytes, true)).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '')
}

/**
 * Reads a code, which may come from anybody, and may unpack to a thousand times its length.
 * @param refusal makes the error, from a description of what was found
 */
export function valueIn(
  code: string,
  most: { characters: number; bytes: number },
  refusal: (got: string) => Error,
): unknown {
  if (code.length > most.characters) throw refusal(`${formatCount(code.length)} characters`)
  try {
    const packed = strToU8(atob(code.replaceAll('-', '+').replaceAll('_', '/')), true)
    // Whatever exceeds this array is dropped during unpacking.
    const text = inflateSync(packed, { out: new Uint8Array(most.bytes + 1) })
    if (text.length <= most.bytes) return JSON.parse(strFromU8(text))
  } catch {
    throw refusal(JSON.stringify(code.slice(0, 20)))
  }
  throw refusal(`one that unpacks to more than ${formatCount(most.bytes)} bytes`)
}
