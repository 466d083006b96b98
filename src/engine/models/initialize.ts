import { createNormalSampler, type RandomSource, randomStream } from '../base/random.ts'
import type { Model, Parameter } from './types.ts'

const initialCache = new WeakMap<Model, { seed: number; values: Float32Array }>()

/** Returns the initial parameters for a seed, which are the same on every peer. */
export const initialParameters = (model: Model, seed: number): Float32Array =>
  getSharedInitialParameters(model, seed).slice()

/**
 * Returns the initial parameters without copying them. Simulated workers share the array, so it
 * must not be changed.
 */
export function getSharedInitialParameters(model: Model, seed: number): Float32Array {
  const cached = initialCache.get(model)
  const values =
    cached?.seed === seed
      ? cached.values
      : drawInitialValues(new Float32Array(model.size), model.parameters, seed)
  initialCache.set(model, { seed, values })
  return values
}

export function drawInitialValues(
  values: Float32Array,
  parameters: readonly Parameter[],
  seed: number,
): Float32Array {
  const random = randomStream(seed, 'init')
  for (const { offset, size, shape, init } of parameters) {
    const draw = createInitSampler(init, random)
    for (let i = offset; i < offset + size; i++) values[i] = draw(i - offset)
    if (init.kind === 'identity') beginAsIdentity(values.subarray(offset, offset + size), shape)
  }
  return values
}

/** Makes the first outputs of a convolution [kernel, kernel, in, out] the same as its inputs. */
function beginAsIdentity(weights: Float32Array, [kernel, , channels, outChannels]: number[]): void {
  const centerTap = (kernel * kernel - 1) / 2
  for (let tap = 0; tap < kernel * kernel; tap++)
    for (let inChannel = 0; inChannel < channels; inChannel++)
      for (let outChannel = 0; outChannel < Math.min(channels, outChannels); outChannel++)
        weights[(tap * channels + inChannel) * outChannels + outChannel] =
          tap === centerTap && inChannel === outChannel ? 1 : 0
}

/** Returns the initial state vector. */
export function initialState(model: Model): Float32Array {
  const values = new Float32Array(model.stateSize)
  for (const { offset, size, value } of model.state) values.fill(value, offset, offset + size)
  return values
}

function createInitSampler(
  init: Parameter['init'],
  random: RandomSource,
): (index: number) => number {
  switch (init.kind) {
    case 'normal':
      return createNormalSampler(random, init.std)
    case 'uniform':
    case 'identity':
      return () => random.uniform() * 2 * init.bound - init.bound
    case 'constant':
      return () => init.value
    case 'given':
      return (index) => init.values[index]
    default:
      init satisfies never
      throw new Error('unreachable')
  }
}
