import { type Pickled, PickledCall, pickledText } from './pickle.ts'

/**
 * What a pickled array names. NumPy 2 has renamed `core` to `_core`, and Python 3 writes bytes in
 * protocol 2 as a text to encode.
 */
export const arrayGlobals = [
  'numpy.ndarray',
  'numpy.dtype',
  ...['core', '_core'].flatMap((core) => [
    `numpy.${core}.multiarray._reconstruct`,
    `numpy.${core}.numeric._frombuffer`,
  ]),
  '_codecs.encode',
]

/**
 * Finds the parts of a NumPy array; null if the value is something else. One of Python objects has
 * a list as its content, and no bytes.
 */
export function pickledArray(array: Pickled | undefined) {
  if (!(array instanceof PickledCall)) return null
  const { shape, dtype, isFortran, content } = partsOf(array)
  if (
    !Array.isArray(shape) ||
    !shape.every((size) => typeof size === 'number') ||
    !(dtype instanceof PickledCall)
  )
    return null
  const byteOrder = Array.isArray(dtype.state) ? pickledText(dtype.state[1]) : undefined
  return {
    shape,
    type: pickledText(dtype.args[0]),
    byteOrder,
    isFortran,
    content,
    bytes: bytesOf(content),
  }
}

/**
 * Up to protocol 4, an array is created empty and then given its state. In protocol 5, it is made
 * from a buffer.
 */
function partsOf({ name, args, state }: PickledCall) {
  if (name.endsWith('._frombuffer')) {
    const [content, dtype, shape, order] = args
    return { shape, dtype, isFortran: pickledText(order) === 'F', content }
  }
  const [shape, dtype, isFortran, content] = Array.isArray(state) ? state.slice(-4) : []
  return { shape, dtype, isFortran: Boolean(isFortran), content }
}

function bytesOf(value: Pickled | undefined): Uint8Array | null {
  if (value instanceof Uint8Array) return value
  const [text, encoding] =
    value instanceof PickledCall && value.name === '_codecs.encode' ? value.args : []
  if (typeof text !== 'string' || encoding !== 'latin1') return null
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}
