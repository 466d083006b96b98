/* Adds messages of every kind to a vector, with the operations of any device. */

import { type CodedMessage, isCoded, toDeviceWords } from './codes.ts'
import type { Device, Entries, Span } from './device.ts'
import type { Formula } from './formula.ts'
import { listExpansions } from './low-rank.ts'
import { memoizeByText } from './memoize.ts'
import {
  listEntries,
  type Message,
  type StoredFactors,
  type StoredValues,
  toCodes,
} from './message.ts'

const divide: Formula = (m, a, b) => m.div(a, b)

/** Equal shapes get the same array of products, whose table a GPU keeps. */
const getExpansions = memoizeByText((shapes) => listExpansions(JSON.parse(shapes)))

/** Computes target = keep * target + factor * message. */
export function addMessage(
  device: Device,
  target: Span,
  keep: 0 | 1,
  factor: number,
  message: Message,
): void {
  const temporaries: Span[] = []
  function allocate(size: number): Span {
    const span = { storage: device.allocate(size), offset: 0, size }
    temporaries.push(span)
    return span
  }
  function upload(dense: CodedMessage | { kind: 'dense'; size: number; values: Float32Array }) {
    const words = isCoded(dense) ? toDeviceWords(dense) : dense.values
    const source = allocate(words.length)
    device.write(source, words)
    return { size: dense.size, source, bits: isCoded(dense) ? dense.bits : undefined }
  }
  function decode({ size, source, bits }: StoredValues): Span {
    const values = allocate(size)
    device.add(values, 0, { factor: 1, source, bits })
    return values
  }
  function addFactors({ left, right, expansions }: StoredFactors): void {
    const operands = { out: target, a: decode(left), b: decode(right), addend: target }
    device.multiply({ ...operands, scale: factor, addendFactor: keep }, expansions)
  }

  switch (message.kind) {
    case 'device':
      if ('source' in message.content) device.add(target, keep, { ...message.content, factor })
      else addFactors(message.content)
      break
    case 'dense':
      device.add(target, keep, { ...upload(message), factor })
      break
    case 'sparse':
    case 'blocks':
      device.add(target, keep)
      device.scatter(target, 1, factor, listEntries(message) as Entries)
      break
    case 'byte':
    case 'sign': {
      const { coded, factor: scale } = toCodes(message)
      device.add(target, keep, { ...upload(coded), factor: Math.fround(factor) * scale })
      break
    }
    case 'low-rank': {
      const expansions = getExpansions(JSON.stringify(message.shapes))
      addFactors({ left: upload(message.left), right: upload(message.right), expansions })
      break
    }
    case 'sum': {
      // The target may be among the terms, so it changes last.
      const sum = allocate(message.size)
      device.add(sum, 0)
      for (const term of message.terms) addMessage(device, sum, 1, term.weight, term.message)
      if (message.divisor !== 1) device.assign(sum, divide, [sum, message.divisor])
      device.add(target, keep, { factor, source: sum })
    }
  }
  for (const { storage } of temporaries) device.release(storage)
}
