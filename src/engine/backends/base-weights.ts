/*
 * The *base* of a model is its frozen weights: pretrained ones, then those that a run has frozen. A device has
 * one copy of them, however many workers use them.
 */

import { unpackBackbone } from '../models/backbone-file.ts'
import { drawInitialValues } from '../models/initialize.ts'
import type { Base } from '../models/types.ts'

/**
 * Writes the base's weights as floats. Without packed weights they are drawn at random, which is
 * enough for timing and self-tests.
 */
export function unpackBaseWeights(
  { parameters, size, packed, runValues: valuesFrozenByRun }: Base,
  into: Float32Array = new Float32Array(size),
): Float32Array {
  const pretrainedSize = size - (valuesFrozenByRun?.length ?? 0)
  const pretrained = parameters.filter(({ offset }) => offset < pretrainedSize)
  if (packed) unpackBackbone(packed, pretrained, into)
  else drawInitialValues(into, pretrained, 0)
  if (valuesFrozenByRun) into.set(valuesFrozenByRun, pretrainedSize)
  return into
}

export interface SharedCopy<Copy> {
  copy: Copy
  release(): void
}

const copiesByDevice = new WeakMap<object, Map<Base, SharedCopy<unknown> & { users: number }>>()

/**
 * Returns the device's copy. `upload` makes it for the first user, and it is freed after the last.
 */
export function acquireBaseWeights<Copy>(
  device: object,
  base: Base,
  upload: () => SharedCopy<Copy>,
): SharedCopy<Copy> {
  const bases = copiesByDevice.get(device) ?? new Map()
  const sharedCopy = bases.get(base) ?? { ...upload(), users: 0 }
  copiesByDevice.set(device, bases.set(base, sharedCopy))
  sharedCopy.users++
  return {
    copy: sharedCopy.copy,
    release() {
      if (--sharedCopy.users > 0) return
      bases.delete(base)
      sharedCopy.release()
    },
  }
}
