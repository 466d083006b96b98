import { ModelBuilder, type Wire } from './builder.ts'
import type { DataShape, Model, ModelExtras } from './types.ts'

/**
 * The head is scaled so that the logits are this many times smaller. With larger logits, the model
 * would be overconfident in its first steps.
 */
const LOGIT_DIVISOR = 9
const NORM_GROUPS = 4

/**
 * A small network that learns quickly, after Keller Jordan, "94% on CIFAR-10 in 3.29 Seconds on a
 * Single GPU" (arXiv 2404.00498): three groups of two 3x3 convolutions, each with normalization and
 * GELU, and 2 x 2 max pooling after the first of the two. Sides and channels are multiples of 4, for
 * which the CPU has faster convolutions.
 */
export function buildFastCnn(
  name: string,
  channels: readonly [number, number, number],
  normalization: 'group' | 'batch',
  { imageShape, classes }: DataShape,
  extras: ModelExtras,
): Model {
  const builder = new ModelBuilder(imageShape, extras)
  // With the scope `parts`, BatchNorm takes its statistics over parts of a batch (ghost batch
  // normalization).
  const addNormAndGelu = (layerName: string, x: Wire) =>
    builder.gelu(
      `${layerName}.gelu`,
      normalization === 'group'
        ? builder.groupNorm(`${layerName}.norm`, x, NORM_GROUPS)
        : builder.batchNorm(`${layerName}.norm`, x, 'parts'),
    )
  let x = builder.input
  for (const [i, out] of channels.entries()) {
    const stageName = `group${i + 1}`
    x = builder.maxPool(
      `${stageName}.pool`,
      builder.conv(`${stageName}.conv1`, x, { out, kernel: 3, pad: 1 }),
      2,
    )
    x = addNormAndGelu(`${stageName}.first`, x)
    x = addNormAndGelu(
      `${stageName}.second`,
      builder.conv(`${stageName}.conv2`, x, { out, kernel: 3, pad: 1 }),
    )
  }
  const [height] = builder.shapeOf(x)
  x = builder.flatten('flatten', builder.maxPool('pool', x, height))
  const bound = 1 / Math.sqrt(builder.shapeOf(x)[0]) / LOGIT_DIVISOR
  // Dividing the logits by d is the same as dividing the head's weights by d, and their learning
  // rate by d^2.
  builder.dense('head', x, classes, {
    weight: { kind: 'uniform', bound },
    bias: null,
    rate: 1 / (LOGIT_DIVISOR * LOGIT_DIVISOR),
  })
  return builder.build(name)
}
