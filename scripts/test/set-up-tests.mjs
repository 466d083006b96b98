import { afterAll, expect, vi } from 'vitest'

const bytesOf = ({ buffer, byteOffset, byteLength }) => Buffer.from(buffer, byteOffset, byteLength)

// `toEqual` takes a microsecond for each element of a typed array, and tests compare millions of
// them. So arrays with the same bytes count as equal at once. If the bytes differ, `toEqual`
// compares the elements as usual.
expect.addEqualityTesters([
  (a, b) =>
    ArrayBuffer.isView(a) && a.constructor === b?.constructor && bytesOf(a).equals(bytesOf(b))
      ? true
      : undefined,
])

// TensorFlow.js for WebAssembly ends the process when anything rejects unnoticed, before Vitest can
// say what. Its listener is refused.
const { on } = process
process.on = (event, listener) =>
  event === 'unhandledRejection' && /throw reason/.test(String(listener))
    ? process
    : on.call(process, event, listener)

// Files share a process, so a clock that one has stopped would stand still in the next one, which
// then never ends.
afterAll(() => void vi.useRealTimers())
