import { ModelBuilder, type Wire } from './builder.ts'
import type { DataShape, Model, ModelExtras } from './types.ts'

/**
 * The CIFAR ResNet of He et al. with 1x1 shortcuts (option B) and GroupNorm(2), BatchNorm or
 * EvoNorm(8). For 10 classes it has 272,474 parameters with three blocks per stage, and 855,770
 * with nine. Layers and parameters are in the order that the tests' reference models have.
 */
export function resnet(
  name: string,
  blocksPerStage: number,
  normalization: 'group' | 'batch' | 'evo',
  { imageShape, classes }: DataShape,
  extras: ModelExtras,
): Model {
  const builder = new ModelBuilder(imageShape, extras)
  const norm = {
    group: (layerName: string, x: Wire) => builder.groupNorm(layerName, x, 2),
    batch: (layerName: string, x: Wire) => builder.batchNorm(layerName, x),
    evo: (layerName: string, x: Wire) => builder.groupNorm(layerName, x, 8, 'evo-norm'),
  }[normalization]
  // EvoNorm is its own activation.
  const relu = (layerName: string, x: Wire) =>
    normalization === 'evo' ? x : builder.relu(layerName, x)
  let x = builder.conv('stem.conv', builder.input, { out: 16, kernel: 3, pad: 1 })
  x = relu('stem', norm('stem.norm', x))
  for (const [stageIndex, channels] of [16, 32, 64].entries())
    for (let blockIndex = 0; blockIndex < blocksPerStage; blockIndex++) {
      const block = `stage${stageIndex + 1}.block${blockIndex}`
      const downsamples = stageIndex > 0 && blockIndex === 0
      const stride = downsamples ? 2 : 1
      let h = builder.conv(`${block}.conv1`, x, { out: channels, kernel: 3, stride, pad: 1 })
      h = relu(`${block}.relu1`, norm(`${block}.norm1`, h))
      h = norm(
        `${block}.norm2`,
        builder.conv(`${block}.conv2`, h, { out: channels, kernel: 3, pad: 1 }),
      )
      const shortcut = downsamples
        ? norm(
            `${block}.shortcut.norm`,
            builder.conv(`${block}.shortcut.conv`, x, { out: channels, kernel: 1, stride, pad: 0 }),
          )
        : x
      x = relu(block, builder.add(`${block}.add`, h, shortcut))
    }
  x = builder.meanPool('pool', x)
  /** The bound is PyTorch's default, 1 / sqrt(64 inputs). */
  builder.dense('head', x, classes, {
    weight: { kind: 'uniform', bound: 1 / 8 },
    bias: { kind: 'uniform', bound: 1 / 8 },
  })
  return builder.build(name)
}
