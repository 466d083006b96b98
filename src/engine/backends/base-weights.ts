/* A device has one copy of a model's frozen base, however many plans and workers use it. */

import { unpackBackbone } from '../models/backbone-file.ts'
import { drawInto } from '../models/initialize.ts'
import type { Base } from '../models/types.ts'

export function valuesOfBase(
  { parameters, size, packed, own }: Base,
  into: Float32Array = new Float32Array(size),
): Float32Array {
  const end = size - (own?.length ?? 0)
  const pretrained = parameters.filter(({ offset }) => offset < end)
  if (packed) unpackBackbone(packed, pretrained, into)
  else drawInto(into, pretrained, 0)
  if (own) into.set(own, end)
  return into
}

export interface Held<Copy> {
  copy: Copy
  release(): void
}

const devices = new WeakMap<object, Map<Base, Held<unknown> & { users: number }>>()

/**
 * Returns the device's copy. `upload` makes it for the first user, and it is freed after the last.
 */
export function holdBase<Copy>(device: object, base: Base, upload: () => Held<Copy>): Held<Copy> {
  const bases = devices.get(device) ?? new Map()
  const held = bases.get(base) ?? { ...upload(), users: 0 }
  devices.set(device, bases.set(base, held))
  held.users++
  return {
    copy: held.copy,
    release() {
      if (--held.users > 0) return
      bases.delete(base)
      held.release()
    },
  }
}
