/*
 * The networks of well-known benchmarks of federated learning, so that published results can be
 * reproduced. All have convolutions, each with a ReLU, and then dense layers. They have no
 * normalization.
 */

import { ModelBuilder } from './builder.ts'
import type { DataShape, Init, Model, ModelExtras } from './types.ts'

interface Network {
  /**
   * `out` is the number of output channels, and `isPooled` says whether a 2 x 2 max pooling
   * follows.
   */
  convolutions: { out: number; kernel: number; pad: number; isPooled: boolean }[]
  /** widths of the dense layers before the last one, each with a ReLU */
  hidden: number[]
  /** rates of dropout, after the convolutions and after the hidden layers; absent: there is none */
  dropout?: [afterConvolutions: number, afterHidden: number]
  /**
   * The initialization. `pytorch`: weights and biases are uniform up to 1 / sqrt(fan-in). `glorot`:
   * weights follow Glorot and Bengio (2010), and biases are 0.
   */
  initialization: 'pytorch' | 'glorot'
}

const networks = {
  /** NIID-Bench (Li et al. 2022), SimpleCNN in its model.py. */
  'cnn-niid': {
    convolutions: [
      { out: 6, kernel: 5, pad: 0, isPooled: true },
      { out: 16, kernel: 5, pad: 0, isPooled: true },
    ],
    hidden: [120, 84],
    initialization: 'pytorch',
  },
  /**
   * Reddi et al. 2021 ("Adaptive Federated Optimization") for EMNIST, and so FLUTE
   * (experiments/cv_cnn_femnist) and FedML; pfl-research takes it for CIFAR-10 (simple_cnn in
   * benchmarks/model/pytorch/cnn.py).
   */
  'cnn-dropout': {
    convolutions: [
      { out: 32, kernel: 3, pad: 0, isPooled: false },
      { out: 64, kernel: 3, pad: 0, isPooled: true },
    ],
    hidden: [128],
    dropout: [0.25, 0.5],
    initialization: 'glorot',
  },
  /** LEAF (Caldas et al. 2018) for FEMNIST, models/femnist/cnn.py. */
  'cnn-leaf': {
    convolutions: [
      { out: 32, kernel: 5, pad: 2, isPooled: true },
      { out: 64, kernel: 5, pad: 2, isPooled: true },
    ],
    hidden: [2048],
    initialization: 'glorot',
  },
  /**
   * McMahan et al. 2017 (FedAvg) for CIFAR-10, from a tutorial of TensorFlow
   * (tutorials/image/cifar10). There, images are cut to 24 x 24 pixels, and squares of 3 x 3 pixels
   * are pooled, which overlap. Its local response normalization is left out: it changes values
   * around 1 by less than 0.1 %.
   */
  'cnn-fedavg': {
    convolutions: [
      { out: 64, kernel: 5, pad: 2, isPooled: true },
      { out: 64, kernel: 5, pad: 2, isPooled: true },
    ],
    hidden: [384, 192],
    initialization: 'glorot',
  },
} satisfies Record<string, Network>

/** @throws LabError `model` if the images are too small for its convolutions */
export function buildBenchmarkModel(
  name: keyof typeof networks,
  { imageShape, classes }: DataShape,
  extras: ModelExtras,
): Model {
  const { convolutions, hidden, dropout, initialization }: Network = networks[name]
  const builder = new ModelBuilder(imageShape, extras)
  const chooseInit = (fanIn: number, fanOut: number): { weight: Init; bias: Init } => {
    const bound = 1 / Math.sqrt(fanIn)
    if (initialization === 'pytorch')
      return { weight: { kind: 'uniform', bound }, bias: { kind: 'uniform', bound } }
    return {
      weight: { kind: 'uniform', bound: Math.sqrt(6 / (fanIn + fanOut)) },
      bias: { kind: 'constant', value: 0 },
    }
  }
  let x = builder.input
  for (const [i, { out, kernel, pad, isPooled }] of convolutions.entries()) {
    const area = kernel * kernel
    const layerName = `conv${i + 1}`
    x = builder.conv(layerName, x, {
      out,
      kernel,
      pad,
      ...chooseInit(area * builder.shapeOf(x)[2], area * out),
    })
    // Pooling first gives the same, and leaves fewer values for the ReLU.
    if (isPooled) x = builder.maxPool(`${layerName}.pool`, x, 2)
    x = builder.relu(`${layerName}.relu`, x)
  }
  if (dropout) x = builder.dropout('dropout1', x, dropout[0])
  x = builder.flatten('flatten', x)
  for (const [i, width] of hidden.entries()) {
    const layerName = `dense${i + 1}`
    x = builder.relu(
      `${layerName}.relu`,
      builder.dense(layerName, x, width, chooseInit(builder.shapeOf(x)[0], width)),
    )
  }
  if (dropout) x = builder.dropout('dropout2', x, dropout[1])
  builder.dense('head', x, classes, chooseInit(builder.shapeOf(x)[0], classes))
  return builder.build(name)
}
