/* Adds messages of every kind to a vector, with the operations of any device. */

import { type CodedMessage, isCoded, toDeviceWords } from './codes.ts'
import type { Device, Entries, Product, QuantizedBits, Span, Term } from './device.ts'
import type { Formula } from './formula.ts'
import { LEFT_BITS, listExpansions, RIGHT_BITS } from './low-rank.ts'
import { memoizeByText } from './memoize.ts'
import { listEntries, type Message, type MessageSum, toCodes } from './message.ts'

const divide: Formula = (m, a, b) => m.div(a, b)

/** Computes target = keep * target + factor * message. */
export function addMessage(
  device: Device,
  target: Span,
  keep: 0 | 1,
  factor: number,
  message: Message,
): void {
  const temporaries = new Temporaries(device)
  // A sum may have the target among its terms, so it is computed before the target changes.
  const sum = message.kind === 'sum' ? temporaries.addUp(message) : null
  device.add(target, keep, sum ? { factor, source: sum } : undefined)
  switch (message.kind) {
    case 'sum':
      break
    case 'device':
      message.addTo(target, factor)
      break
    case 'sparse':
    case 'blocks':
      device.scatter(target, 1, factor, listEntries(message) as Entries)
      break
    case 'dense':
      device.add(target, 1, temporaries.uploadTerm(factor, message))
      break
    case 'byte':
    case 'sign': {
      const term = toCodes(message)
      device.add(target, 1, temporaries.uploadTerm(Math.fround(factor) * term.factor, term.coded))
      break
    }
    case 'low-rank': {
      const [left, right] = [message.left, message.right].map((coded) => ({
        size: coded.size,
        codes: temporaries.uploadTerm(1, coded).source,
      }))
      addFactors(device, target, factor, left, right, getExpansions(JSON.stringify(message.shapes)))
      break
    }
    default:
      message satisfies never
  }
  temporaries.release()
}

/** Equal shapes get the same array of products, whose table a GPU keeps. */
const getExpansions = memoizeByText((shapes) => listExpansions(JSON.parse(shapes)))

/** The codes of this many values. */
interface CodesOnDevice {
  size: number
  codes: Span
}

/** Adds a multiple of a low-rank message whose factors are on the device. */
export function addFactors(
  device: Device,
  target: Span,
  factor: number,
  left: CodesOnDevice,
  right: CodesOnDevice,
  expansions: readonly Product[],
): void {
  const temporaries = new Temporaries(device)
  const [a, b] = [temporaries.decode(left, LEFT_BITS), temporaries.decode(right, RIGHT_BITS)]
  device.multiply({ out: target, a, b, scale: factor, addend: target, addendFactor: 1 }, expansions)
  temporaries.release()
}

/** Vectors that are only needed to add one message. */
class Temporaries {
  private readonly spans: Span[] = []

  constructor(private readonly device: Device) {}

  uploadTerm(
    factor: number,
    message: CodedMessage | { kind: 'dense'; values: Float32Array },
  ): Term {
    const words = isCoded(message) ? toDeviceWords(message) : message.values
    const source = this.allocate(words.length)
    this.device.write(source, words)
    return { factor, source, bits: isCoded(message) ? message.bits : undefined }
  }

  decode({ size, codes }: CodesOnDevice, bits: QuantizedBits): Span {
    const values = this.allocate(size)
    this.device.add(values, 0, { factor: 1, source: codes, bits })
    return values
  }

  addUp({ size, terms, divisor }: MessageSum): Span {
    const sum = this.allocate(size)
    this.device.add(sum, 0)
    for (const { weight, message } of terms) addMessage(this.device, sum, 1, weight, message)
    if (divisor !== 1) this.device.assign(sum, divide, [sum, divisor])
    return sum
  }

  release(): void {
    for (const { storage } of this.spans) this.device.release(storage)
  }

  private allocate(size: number): Span {
    const span = { storage: this.device.allocate(size), offset: 0, size }
    this.spans.push(span)
    return span
  }
}
