/*
 * Computes each kind of layer (models/types.ts) with TensorFlow.js operations.
 */

import * as tf from '@tensorflow/tfjs'
import { computeBicubicTaps } from '../../data/resize.ts'
import { dropoutFactors } from '../../models/dropout.ts'
import { type Node, WHITENING_SIDE } from '../../models/types.ts'
import { activation } from './activation.ts'
import { attention } from './attention.ts'
import { batchNorm } from './batch-norm.ts'
import { dense } from './dense.ts'
import { gelu } from './gelu.ts'
import { evoNorm, groupNorm } from './group-norm.ts'
import { layerNorm } from './layer-norm.ts'
import { type LayerContext, spatialMean } from './layer-parts.ts'
import { patches } from './patches.ts'
import { conv, crop, pool } from './windows.ts'

/**
 * Computes a layer with tfjs. Inputs are batches with shape [batch, height, width, channel] or
 * [batch, token, channel].
 */
export function applyLayer(
  { layer, shape }: Node,
  inputs: tf.Tensor[],
  context: LayerContext,
): tf.Tensor {
  const [x] = inputs
  const asImage = () =>
    (x.rank === 4 ? x : x.reshape([x.shape[0], -1, 1, x.shape[x.rank - 1]])) as tf.Tensor4D
  const getVector = (parameter: Parameters<typeof context.parameter>[0]) =>
    context.parameter(parameter) as tf.Tensor1D
  switch (layer.op) {
    case 'input':
      return x
    case 'conv': {
      const y = conv(x as tf.Tensor4D, context.parameter(layer.weight) as tf.Tensor4D, layer, shape)
      return layer.bias ? tf.add(y, getVector(layer.bias)) : y
    }
    case 'whiten': {
      const channels = x.shape[3] as number
      const filters = context
        .state(layer.filters)
        .reshape([WHITENING_SIDE, WHITENING_SIDE, channels, -1]) as tf.Tensor4D
      // Above and on the left, pixels are repeated, so that the image keeps its size.
      const repeated = tf.mirrorPad(
        x as tf.Tensor4D,
        [
          [0, 0],
          [1, 0],
          [1, 0],
          [0, 0],
        ],
        'symmetric',
      )
      return tf.conv2d(repeated, filters, 1, 'valid')
    }
    case 'group-norm':
      return groupNorm(
        x as tf.Tensor4D,
        getVector(layer.scale),
        getVector(layer.bias),
        layer.groups,
        layer.epsilon,
      )
    case 'evo-norm':
      return evoNorm(
        x as tf.Tensor4D,
        getVector(layer.scale),
        getVector(layer.bias),
        layer.groups,
        layer.epsilon,
      )
    case 'batch-norm':
      return batchNorm(asImage(), layer, context).reshape(x.shape)
    case 'layer-norm':
      return layerNorm(x, getVector(layer.scale), getVector(layer.bias), layer.epsilon)
    case 'relu':
      return tf.relu(x)
    case 'activation':
      return activation(x, layer)
    case 'dropout': {
      if (context.mode === 'evaluation') return x
      if (!context.seeds) throw new Error('a batch to train a model with dropout needs `seeds`')
      return tf.mul(
        x,
        tf.tensor(dropoutFactors(context.seeds, x.size / x.shape[0], layer), x.shape),
      )
    }
    case 'gelu':
      return gelu(x)
    case 'pool':
      return pool(x as tf.Tensor4D, layer, shape)
    case 'mean-pool':
      return spatialMean(asImage()).reshape([-1, ...shape])
    case 'broadcast': {
      const b = layer.parameter
        ? context.parameter(layer.parameter).reshape([1, 1, -1])
        : inputs[1].reshape([x.shape[0], 1, -1])
      return (layer.kind === 'add' ? tf.add : tf.mul)(
        x.reshape([x.shape[0], -1, b.shape[2] as number]),
        b,
      ).reshape(x.shape)
    }
    case 'concat':
      return tf.concat(inputs, x.rank - 1)
    case 'crop':
      return crop(x, layer.from, layer.step, shape)
    case 'transpose':
      return tf.transpose(x, [0, ...layer.order.map((axis) => axis + 1)])
    case 'add':
      return tf.add(x, inputs[1])
    case 'add-columns': {
      const [outputColumns, addedColumns] = inputs.map(({ shape }) => shape[shape.length - 1])
      const paddings: [number, number][] = [
        [0, 0],
        [layer.first, outputColumns - layer.first - addedColumns],
      ]
      return tf.add(
        x,
        tf
          .pad(tf.mul(inputs[1], layer.factor).reshape([-1, addedColumns]), paddings)
          .reshape(x.shape),
      )
    }
    case 'resize': {
      const resizedWidth = resizeLastAxis(x.transpose([0, 3, 1, 2]), layer.side)
      const resizedImage = resizeLastAxis(
        resizedWidth.transpose([0, 1, 3, 2]),
        layer.side,
      ).transpose([0, 3, 2, 1])
      return tf.add(tf.mul(resizedImage, layer.factors), layer.offsets)
    }
    case 'reshape':
      return x.reshape([-1, ...shape])
    case 'dense':
      return dense(
        x,
        context.parameter(layer.weight) as tf.Tensor2D,
        layer.bias && getVector(layer.bias),
      )
    case 'patches':
      return patches(x as tf.Tensor4D, layer.size, layer.shift)
    case 'embedding': {
      const [vocabulary, width] = layer.token.shape
      // With one-hot rows, the gradient is a matrix product too, which all backends of tfjs have.
      const tokens = tf.oneHot(x.flatten().toInt(), vocabulary).toFloat() as tf.Tensor2D
      const rows = tf.matMul(tokens, context.parameter(layer.token) as tf.Tensor2D)
      return tf.add(rows.reshape([x.shape[0], -1, width]), context.parameter(layer.position))
    }
    case 'tokens': {
      const [batch, , width] = x.shape
      const classTokens = tf.tile(getVector(layer.classToken).reshape([1, 1, width as number]), [
        batch,
        1,
        1,
      ])
      return tf.add(tf.concat([classTokens, x], 1), context.parameter(layer.position))
    }
    case 'attention':
      return attention(
        x as tf.Tensor3D,
        layer.heads,
        layer.temperature && getVector(layer.temperature),
        layer.mask,
      )
    case 'first-token':
      return tf.slice(x, [0, 0, 0], [-1, 1, -1]).reshape([-1, ...shape])
    default:
      layer satisfies never
      throw new Error('unreachable')
  }
}

/** tfjs has no bicubic interpolation, so it is a matrix product. */
function resizeLastAxis(x: tf.Tensor, side: number): tf.Tensor {
  const sourceLength = x.shape[x.rank - 1]
  const matrix = new Float32Array(sourceLength * side)
  for (const [i, taps] of computeBicubicTaps(sourceLength, side).entries())
    for (const { inputIndex, weight } of taps) matrix[inputIndex * side + i] += weight
  return tf
    .matMul(x.reshape([-1, sourceLength]), tf.tensor2d(matrix, [sourceLength, side]))
    .reshape([...x.shape.slice(0, -1), side])
}
