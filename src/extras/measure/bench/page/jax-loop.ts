/*
 * Trains the lab's models with jax-js, as a baseline for `lab bench engine`. In jax-js, a function
 * consumes the arrays that it gets, so code that needs an array again passes its `ref`.
 */

import {
  blockUntilReady,
  defaultDevice,
  init,
  jit,
  lax,
  nn,
  numpy as np,
  tree,
  valueAndGrad,
} from '@jax-js/jax'
import {
  initialParameters,
  loopSettings,
  type Model,
  type TrainingLoop,
} from '../../../../engine/index.ts'

type JaxArrays = Record<string, np.Array>

interface NormalizedBatch {
  /** [count, height, width, channels] */
  images: Float32Array
  labels: Uint8Array
}

/**
 * Returns a loop that trains with momentum SGD. One compiled function of the parameters x, the
 * momentum m and the batch computes the whole step.
 */
export async function createJaxLoop(
  device: 'webgpu' | 'wasm',
  model: Model,
  batch: NormalizedBatch,
): Promise<TrainingLoop> {
  const devices = await init(device)
  if (!devices.includes(device)) throw new Error(`jax-js offers no ${device} here`)
  defaultDevice(device)

  const trainStep = jit((x: JaxArrays, m: JaxArrays, images: np.Array, labels: np.Array) => {
    const [loss, gradient] = valueAndGrad((parameters: JaxArrays) =>
      computeMeanCrossEntropy(model, parameters, images, labels),
    )(tree.ref(x))
    const next = { x: {} as JaxArrays, m: {} as JaxArrays }
    for (const { name } of model.parameters) {
      next.m[name] = m[name].mul(loopSettings.momentum).add(gradient[name])
      next.x[name] = x[name].sub(next.m[name].ref.mul(loopSettings.learningRate))
    }
    return { loss, ...next }
  })

  let x = createJaxParameters(model)
  let m: JaxArrays = Object.fromEntries(
    model.parameters.map(({ name }) => [name, np.zerosLike(x[name].ref)]),
  )
  await blockUntilReady([x, m])
  const batchSize = batch.labels.length
  return {
    async step() {
      const images = np
        .array(batch.images as Float32Array<ArrayBuffer>)
        .reshape([batchSize, ...model.imageShape])
      const labels = np.array(Int32Array.from(batch.labels))
      const next = trainStep(x, m, images, labels)
      x = next.x
      m = next.m
      return (await next.loss.data())[0]
    },
  }
}

function computeMeanCrossEntropy(
  model: Model,
  parameters: JaxArrays,
  images: np.Array,
  labels: np.Array,
): np.Array {
  const values: np.Array[] = []
  const remainingConsumers = model.nodes.map(
    (_, index) => model.nodes.filter(({ inputs }) => inputs.includes(index)).length,
  )
  for (const { layer, inputs } of model.nodes) {
    // The last consumer of a value may consume it, and the others take a reference.
    const arrays =
      layer.op === 'input'
        ? [np.transpose(images, [0, 3, 1, 2])]
        : inputs.map((input) =>
            --remainingConsumers[input] > 0 ? values[input].ref : values[input],
          )
    values.push(applyJaxLayer(layer, arrays, (name) => parameters[name]))
  }
  const logits = values[values.length - 1]
  return np.mean(np.sum(nn.oneHot(labels, model.classes).mul(nn.logSoftmax(logits)), -1)).neg()
}

/**
 * Returns the lab's initial parameters, with convolution weights as [out, in, kernel row, kernel
 * column].
 */
function createJaxParameters(model: Model): JaxArrays {
  const flatParameters = initialParameters(model, loopSettings.seed)
  return Object.fromEntries(
    model.parameters.map(({ name, shape, offset, size }) => {
      const values = np.array(flatParameters.slice(offset, offset + size)).reshape(shape)
      return [name, shape.length === 4 ? np.transpose(values, [3, 2, 0, 1]) : values]
    }),
  )
}

type JaxLayer = Model['nodes'][number]['layer']

/** Looks up a parameter by its name. */
type ParameterLookup = (name: string) => np.Array

/**
 * Computes a layer in jax-js. Images are [N, C, H, W], as its convolutions expect, and tokens are
 * [N, tokens, width].
 * @throws Error for a layer that is not implemented here
 */
function applyJaxLayer(
  layer: JaxLayer,
  [x, other]: np.Array[],
  getParameter: ParameterLookup,
): np.Array {
  switch (layer.op) {
    case 'input':
      return x
    case 'conv': {
      if (layer.groups > 1) break
      const pads = [0, 1].map((axis): [number, number] => [layer.pad[axis], layer.pad[axis + 2]])
      const y = lax.convGeneralDilated(x, getParameter(layer.weight.name), layer.stride, pads)
      return layer.bias ? y.add(getParameter(layer.bias.name).reshape([layer.bias.size, 1, 1])) : y
    }
    case 'group-norm': {
      const [batchSize, channels, height, width] = x.shape
      const grouped = x.reshape([
        batchSize,
        layer.groups,
        (channels / layer.groups) * height * width,
      ])
      const normalized = nn
        .standardize(grouped, -1, { epsilon: layer.epsilon })
        .reshape([batchSize, channels, height, width])
      const getChannelParameter = (name: string) => getParameter(name).reshape([channels, 1, 1])
      return normalized
        .mul(getChannelParameter(layer.scale.name))
        .add(getChannelParameter(layer.bias.name))
    }
    case 'layer-norm':
      return nn
        .standardize(x, -1, { epsilon: layer.epsilon })
        .mul(getParameter(layer.scale.name))
        .add(getParameter(layer.bias.name))
    case 'relu':
      return nn.relu(x)
    case 'gelu':
      return nn.gelu(x, { approximate: false })
    case 'add':
      return x.add(other)
    case 'pool': {
      const [batchSize, channels, height, width] = x.shape
      const [size] = layer.kernel
      if (
        layer.kind !== 'max' ||
        [...layer.kernel, ...layer.stride].some((side) => side !== size) ||
        layer.pad.some(Boolean)
      )
        break
      return np.max(
        x.reshape([batchSize, channels, height / size, size, width / size, size]),
        [3, 5],
      )
    }
    case 'mean-pool':
      return np.mean(x, [2, 3])
    case 'reshape':
      // The models here only flatten. The lab's own order is [N, H, W, C], and its initial weights
      // are for that.
      return np.transpose(x, [0, 2, 3, 1]).reshape([x.shape[0], -1])
    case 'dense': {
      const y = np.matmul(x, getParameter(layer.weight.name))
      return layer.bias ? y.add(getParameter(layer.bias.name)) : y
    }
    case 'patches': {
      if (layer.shift > 0) break
      const [batchSize, channels, height, width] = x.shape
      const { size } = layer
      const [rows, columns] = [height / size, width / size]
      const patchGrid = np.transpose(
        x.reshape([batchSize, channels, rows, size, columns, size]),
        [0, 2, 4, 3, 5, 1],
      )
      return patchGrid.reshape([batchSize, rows * columns, size * size * channels])
    }
    case 'tokens': {
      const [batchSize, , width] = x.shape
      const classTokens = np.broadcastTo(
        getParameter(layer.classToken.name).reshape([1, 1, width]),
        [batchSize, 1, width],
      )
      return np.concatenate([classTokens, x], 1).add(getParameter(layer.position.name))
    }
    case 'attention': {
      if (layer.mask !== 'none' || layer.temperature) break
      const [batchSize, tokens, columns] = x.shape
      const width = columns / 3
      const headSize = width / layer.heads
      // [3, N, heads, tokens, headSize]
      const [q, k, v] = np.transpose(
        x.reshape([batchSize, tokens, 3, layer.heads, headSize]),
        [2, 0, 3, 1, 4],
      )
      const weights = nn.softmax(
        np.matmul(q.mul(1 / Math.sqrt(headSize)), np.matrixTranspose(k)),
        -1,
      )
      return np.transpose(np.matmul(weights, v), [0, 2, 1, 3]).reshape([batchSize, tokens, width])
    }
    case 'first-token':
      return x.slice([], 0)
    default:
  }
  throw new Error(`jax-js: the layer ${layer.op} of this model is not written for it`)
}
