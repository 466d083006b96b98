/*
 * Messages that stay on the device until a transport asks for their bytes. Their sender adds them
 * there without an upload, and so do simulated workers that share the device.
 */

import { countValueBytes, fromDeviceWords } from '../base/codes.ts'
import type { QuantizedBits } from '../base/device.ts'
import type { DeviceMessage, WireMessage } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'

type Codec = Pick<DeviceMessage, 'bytes' | 'scalars' | 'content' | 'read'>

/**
 * @param source the vector that the message stands for
 * @param parts the vectors that hold the message, which are freed with it
 */
export function createDeviceMessage(
  { space, size }: Vector,
  parts: readonly Vector[],
  codec: Codec,
): DeviceMessage {
  let userCount = 1
  let copy: Promise<WireMessage> | undefined
  let squaredNorm: Promise<number> | undefined
  async function readSquaredNorm(): Promise<number> {
    const decoded = space.allocate(size).setMessage(message)
    const norm = decoded.reduce('norm')
    const values = norm.read()
    for (const vector of [decoded, norm]) vector.dispose()
    const [length] = await values
    return length * length
  }
  const message: DeviceMessage = {
    ...codec,
    kind: 'device',
    size,
    read: () => (copy ??= codec.read()),
    readSquaredNorm: () => (squaredNorm ??= readSquaredNorm()),
    retain: () => void userCount++,
    release() {
      if (--userCount === 0) for (const part of parts) part.dispose()
    },
  }
  space.keepUntilStepEnds(message)
  return message
}

/** Returns a dense message with the values that the vector has whenever the message is used. */
export const viewAsMessage = (v: Vector, parts: readonly Vector[] = []): DeviceMessage =>
  createDeviceMessage(v, parts, {
    bytes: 4 * v.size,
    scalars: v.size,
    content: { size: v.size, source: v },
    read: async () => ({ kind: 'dense', size: v.size, values: await v.read() }),
  })

/** Returns a dense message with a multiple of the values that the vector has now. */
export function copyToMessage(v: Vector, factor = 1): DeviceMessage {
  const copy = v.space.allocate(v.size).set(v).scale(factor)
  return viewAsMessage(copy, [copy])
}

export function quantizeToMessage(v: Vector, bits: QuantizedBits): DeviceMessage {
  const codes = v.encode(bits)
  return createDeviceMessage(v, [codes.source], {
    bytes: countValueBytes(v.size, bits),
    scalars: (v.size * bits) / 32,
    content: codes,
    read: () => readCodes(codes),
  })
}

/** Reads what `Vector.encode` has made of a vector. */
export const readCodes = async ({ size, source, bits }: ReturnType<Vector['encode']>) =>
  fromDeviceWords(await source.read(), size, bits)
