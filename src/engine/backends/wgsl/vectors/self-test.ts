/*
 * A self-test of the GPU's vector shaders. It calls the functions that training calls, and compares
 * their results with those on plain arrays.
 */

import type { Device } from '../../../base/device.ts'
import type { Formula } from '../../../base/formula.ts'
import { decodeMessage, readMessage } from '../../../base/message.ts'
import { randomStream } from '../../../base/random.ts'
import { SKETCH_SIZE } from '../../../base/sketch.ts'
import { relativeError } from '../../../base/sums.ts'
import { type Vector, VectorSpace } from '../../../base/vector.ts'
import { type CompressorConfig, createCompressor } from '../../../compression/index.ts'
import type { ValueBits } from '../../../compression/quantizer.ts'
import { plainDevice } from '../../plain/device.ts'
import { MIN_RESULTS_FOR_LARGE_TILES } from './shaders.ts'

/** The length of the test vectors. It spans several workgroups, and is not a multiple of four. */
const SIZE = 2_051
/** The largest relative error. It allows for a few values that are rounded to another code. */
const TOLERANCE = 1e-3

type Check = (v: Vector, w: Vector) => Promise<Float32Array> | Vector

export const everyOperation: Formula = (m, x, y, norm, a) =>
  m.add(
    m.div(m.mul(m.min(x, a), m.above(y, 0)), m.sqrt(norm)),
    m.ifFinite(norm, m.sub(m.max(x, y), 0.5)),
  )

/** Adds a message as its sender does, and once more as a receiver does. */
const checkCompressor =
  (config: CompressorConfig, bits?: ValueBits): Check =>
  async (v, w) => {
    const context = { size: SIZE, seed: 0, worker: 0 }
    const message = await createCompressor(config, context, bits).compress(w, 0)
    v.addMessage(0.7, message)
    const received = await readMessage(message)
    const sums = await v.addMessage(0.2, received).read()
    return Float32Array.of(...sums, ...decodeMessage(received))
  }

function checkProduct(rows: number, columns: number, depth: number): Check {
  const layouts = { out: { offset: 0 }, a: { offset: 0, isTransposed: true }, b: { offset: 3 } }
  return (v, w) => {
    const out = v.space.keep(v.space.zeros(rows * columns))
    out.multiply(v, w, [{ rows, columns, depth, factor: 2, ...layouts }], { scale: 0.7 })
    return out.multiply(w, v, [{ rows, columns, depth, ...layouts }], { addendFactor: 0.5 })
  }
}

/** Each check runs once on each device. Its factors, offsets and counts are arbitrary. */
const checks: Record<string, Check> = {
  add(v, w) {
    v.scale(0.7).add(0.3, w).part(5, 1_001).scale(-2)
    return v
  },
  'a formula': (v, w) => v.assign(everyOperation, v, w, v.space.keep(w.reduce('norm')), 0.2),
  sketch(v, w) {
    w.sketch(7, v.part(128, SKETCH_SIZE))
    return v
  },
  'a small product': checkProduct(70, 18, 9),
  'a large product': checkProduct(SIZE, Math.ceil(MIN_RESULTS_FOR_LARGE_TILES / SIZE), 1),
  'the Gram-Schmidt process': (v) => v.orthonormalize([{ offset: 3, rows: 9, columns: 150 }]),
  // The compressor would read the whole vector if this found nothing, which would hide the fault.
  async 'top-k'(v, w) {
    const found = await w.findLargest({
      rank: 150,
      maxCount: 400,
      start: 5,
      stride: 2,
      count: 1_000,
    })
    if (found) v.addMessage(0.7, { kind: 'sparse', size: SIZE, ...found })
    return v.read()
  },
  '8-bit quantization': checkCompressor({ id: 'byte' }),
  ...Object.fromEntries(
    ([16, 8, 4, 2, 1] as const).map((bits) => [
      `a message with ${bits}-bit values`,
      checkCompressor({ id: 'identity' }, bits),
    ]),
  ),
}

/** Resolves with a description of the first check that fails, or with null if all pass. */
export async function findVectorFault(gpu: Device): Promise<string | null> {
  const random = randomStream(0, 'self-test')
  const inputs = [0, 1].map(() => Float32Array.from({ length: SIZE }, () => random.uniform() - 0.5))
  async function runCheck(check: Check, device: Device): Promise<Float32Array> {
    const space = new VectorSpace(device, SIZE)
    const [v, w] = inputs.map((values) => space.keep(space.allocate().write(values)))
    const result = check(v, w)
    return ('read' in result ? result.read() : result).finally(() => space.dispose())
  }
  const faults = Object.entries(checks).map(async ([name, check]) => {
    const error = relativeError(await runCheck(check, gpu), await runCheck(check, plainDevice))
    return error <= TOLERANCE
      ? null
      : `${name} is off by ${error.toPrecision(2)}; allowed: up to ${TOLERANCE}`
  })
  return (await Promise.all(faults)).find(Boolean) ?? null
}
