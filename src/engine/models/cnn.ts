import { ModelBuilder } from './builder.ts'
import type { DataShape, Model, ModelExtras } from './types.ts'

/**
 * Three stages of [3x3 convolution, GroupNorm(4), ReLU, 2x2 max pool] with these numbers of
 * channels, then a dense layer.
 */
export function cnn(
  name: string,
  channels: readonly [number, number, number],
  { imageShape, classes }: DataShape,
  extras: ModelExtras,
): Model {
  const g = new ModelBuilder(imageShape, extras)
  let x = g.input
  for (const [i, out] of channels.entries()) {
    const stage = `stage${i + 1}`
    x = g.conv(`${stage}.conv`, x, { out, kernel: 3, pad: 1 })
    x = g.groupNorm(`${stage}.norm`, x, 4)
    x = g.relu(`${stage}.relu`, x)
    x = g.maxPool(`${stage}.pool`, x, 2)
  }
  x = g.flatten('flatten', x)
  const bound = 1 / Math.sqrt(g.shapeOf(x)[0])
  g.dense('head', x, classes, {
    weight: { kind: 'uniform', bound },
    bias: { kind: 'constant', value: 0 },
  })
  return g.build(name)
}
