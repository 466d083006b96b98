/*
 * Extracts NumPy arrays from the values that pickle.ts has read.
 */

import { decodePickledText, PickledCall, type PickleValue } from './pickle.ts'

/**
 * The globals to which a pickled array refers. NumPy 2 has renamed `core` to `_core`, and in
 * protocol 2, Python 3 writes bytes as a call that encodes a text.
 */
export const numpyArrayGlobals = [
  'numpy.ndarray',
  'numpy.dtype',
  ...['core', '_core'].flatMap((core) => [
    `numpy.${core}.multiarray._reconstruct`,
    `numpy.${core}.numeric._frombuffer`,
  ]),
  '_codecs.encode',
]

/**
 * Returns the parts of a NumPy array, or null if the value is something else. An array of Python
 * objects has a list as its `content`, and no `bytes`.
 */
export function parsePickledArray(array: PickleValue | undefined) {
  if (!(array instanceof PickledCall)) return null
  const { shape, dtype, isFortran, content } = extractArrayParts(array)
  if (
    !Array.isArray(shape) ||
    !shape.every((size) => typeof size === 'number') ||
    !(dtype instanceof PickledCall)
  )
    return null
  const byteOrder = Array.isArray(dtype.state) ? decodePickledText(dtype.state[1]) : undefined
  return {
    shape,
    type: decodePickledText(dtype.args[0]),
    byteOrder,
    isFortran,
    content,
    bytes: decodeBytes(content),
  }
}

/**
 * Up to protocol 4, an array is created empty and then given its state. In protocol 5, it is made
 * from a buffer.
 */
function extractArrayParts({ name, args, state }: PickledCall) {
  if (name.endsWith('._frombuffer')) {
    const [content, dtype, shape, order] = args
    return { shape, dtype, isFortran: decodePickledText(order) === 'F', content }
  }
  const [shape, dtype, isFortran, content] = Array.isArray(state) ? state.slice(-4) : []
  return { shape, dtype, isFortran: Boolean(isFortran), content }
}

function decodeBytes(value: PickleValue | undefined): Uint8Array | null {
  if (value instanceof Uint8Array) return value
  const [text, encoding] =
    value instanceof PickledCall && value.name === '_codecs.encode' ? value.args : []
  if (typeof text !== 'string' || encoding !== 'latin1') return null
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}
