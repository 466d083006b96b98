/**
 * A structure, or a matrix of numbers given column by column. `rows` may be all sizes but the last.
 */
type Value = { [field: string]: Value } | Numbers
type Numbers = { rows: number | number[]; numbers: Uint8Array | Float64Array }

const encodeWords = (...numbers: number[]) => new Uint8Array(Uint32Array.from(numbers).buffer)
const concatenate = (...parts: Uint8Array[]) => new Uint8Array(Buffer.concat(parts))
const encodeElement = (type: number, bytes: Uint8Array) =>
  concatenate(encodeWords(type, bytes.length), bytes, new Uint8Array((8 - (bytes.length % 8)) % 8))

/**
 * Returns a matrix as MATLAB files have it: its class, sizes and name, and then its numbers or
 * fields.
 */
function encodeMatrix(name: string, value: Value): Uint8Array {
  const nameBytes = encodeElement(1, new TextEncoder().encode(name))
  if (value.numbers instanceof Uint8Array || value.numbers instanceof Float64Array) {
    const { rows, numbers } = value as Numbers
    const [kind, type] = numbers instanceof Uint8Array ? [9, 2] : [6, 9]
    const sizes = encodeElement(
      5,
      encodeWords(...[rows].flat(), numbers.length / [rows].flat().reduce((a, b) => a * b)),
    )
    const bytes = new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.byteLength)
    return encodeElement(
      14,
      concatenate(
        encodeElement(6, encodeWords(kind, 0)),
        sizes,
        nameBytes,
        encodeElement(type, bytes),
      ),
    )
  }
  const fields = Object.entries(value as { [field: string]: Value })
  const names = concatenate(
    ...fields.map(([field]) => new TextEncoder().encode(field.padEnd(32, '\0'))),
  )
  const head = [encodeElement(6, encodeWords(2, 0)), encodeElement(5, encodeWords(1, 1)), nameBytes]
  // The length of a name stands within its tag, as short elements may.
  return encodeElement(
    14,
    concatenate(
      ...head,
      encodeWords((4 << 16) | 5, 32),
      encodeElement(1, names),
      ...fields.map(([, inner]) => encodeMatrix('', inner)),
    ),
  )
}

/** Returns a MATLAB file with these variables, each compressed on its own. */
export async function buildMatFile(
  variables: Record<string, Value>,
): Promise<Uint8Array<ArrayBuffer>> {
  const header = new Uint8Array(128)
  header.set(new TextEncoder().encode('MATLAB 5.0 MAT-file'))
  header.set([0, 1, 73, 77], 124)
  const parts = [header]
  for (const [name, value] of Object.entries(variables)) {
    const packed = new Blob([encodeMatrix(name, value) as Uint8Array<ArrayBuffer>])
      .stream()
      .pipeThrough(new CompressionStream('deflate'))
    const bytes = new Uint8Array(await new Response(packed).arrayBuffer())
    parts.push(concatenate(encodeWords(15, bytes.length), bytes) as Uint8Array<ArrayBuffer>)
  }
  return concatenate(...parts) as Uint8Array<ArrayBuffer>
}
