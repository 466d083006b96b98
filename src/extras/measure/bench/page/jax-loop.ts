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
 * Trains with jax-js. One compiled function of parameters, momentum and batch computes the whole
 * step.
 */
export async function jaxLoop(
  device: 'webgpu' | 'wasm',
  model: Model,
  batch: NormalizedBatch,
): Promise<TrainingLoop> {
  const devices = await init(device)
  if (!devices.includes(device)) throw new Error(`jax-js offers no ${device} here`)
  defaultDevice(device)

  const train = jit((x: JaxArrays, m: JaxArrays, images: np.Array, labels: np.Array) => {
    const [loss, gradient] = valueAndGrad((at: JaxArrays) =>
      meanCrossEntropy(model, at, images, labels),
    )(tree.ref(x))
    const next = { x: {} as JaxArrays, m: {} as JaxArrays }
    for (const { name } of model.parameters) {
      next.m[name] = m[name].mul(loopSettings.momentum).add(gradient[name])
      next.x[name] = x[name].sub(next.m[name].ref.mul(loopSettings.learningRate))
    }
    return { loss, ...next }
  })

  let x = parametersOf(model)
  let m: JaxArrays = Object.fromEntries(
    model.parameters.map(({ name }) => [name, np.zerosLike(x[name].ref)]),
  )
  await blockUntilReady([x, m])
  const count = batch.labels.length
  return {
    async step() {
      const images = np.array(batch.images).reshape([count, ...model.imageShape])
      const labels = np.array(Int32Array.from(batch.labels))
      const next = train(x, m, images, labels)
      ;[x, m] = [next.x, next.m]
      return (await next.loss.data())[0]
    },
  }
}

function meanCrossEntropy(
  model: Model,
  at: JaxArrays,
  images: np.Array,
  labels: np.Array,
): np.Array {
  const values: np.Array[] = []
  const users = model.nodes.map(
    (_, index) => model.nodes.filter(({ inputs }) => inputs.includes(index)).length,
  )
  for (const { layer, inputs } of model.nodes) {
    const arrays =
      layer.op === 'input'
        ? [np.transpose(images, [0, 3, 1, 2])]
        : inputs.map((input) => (--users[input] > 0 ? values[input].ref : values[input]))
    values.push(applyJaxLayer(layer, arrays, (name) => at[name]))
  }
  const logits = values[values.length - 1]
  return np.mean(np.sum(nn.oneHot(labels, model.classes).mul(nn.logSoftmax(logits)), -1)).neg()
}

/**
 * The lab's initial parameters, with convolution weights as [out, in, kernel row, kernel column].
 */
function parametersOf(model: Model): JaxArrays {
  const flat = initialParameters(model, loopSettings.seed)
  return Object.fromEntries(
    model.parameters.map(({ name, shape, offset, size }) => {
      const values = np.array(flat.slice(offset, offset + size)).reshape(shape)
      return [name, shape.length === 4 ? np.transpose(values, [3, 2, 0, 1]) : values]
    }),
  )
}

type JaxLayer = Model['nodes'][number]['layer']

/** Gives a layer its parameter of this name. */
type JaxParameters = (name: string) => np.Array

/**
 * Computes a layer in jax-js. Images are [N, C, H, W], as its convolutions expect; tokens are [N,
 * tokens, width]. As everywhere in jax-js, a function uses up the arrays that it gets, so whoever
 * needs one again passes its `ref`.
 * @throws Error for a layer that is not implemented here
 */
function applyJaxLayer(
  layer: JaxLayer,
  [x, other]: np.Array[],
  parameter: JaxParameters,
): np.Array {
  switch (layer.op) {
    case 'input':
      return x
    case 'conv': {
      if (layer.groups > 1) break
      const pads = [0, 1].map((axis): [number, number] => [layer.pad[axis], layer.pad[axis + 2]])
      const y = lax.convGeneralDilated(x, parameter(layer.weight.name), layer.stride, pads)
      return layer.bias ? y.add(parameter(layer.bias.name).reshape([layer.bias.size, 1, 1])) : y
    }
    case 'group-norm': {
      const [count, channels, height, width] = x.shape
      const grouped = x.reshape([count, layer.groups, (channels / layer.groups) * height * width])
      const normalized = nn
        .standardize(grouped, -1, { epsilon: layer.epsilon })
        .reshape([count, channels, height, width])
      const perChannel = (name: string) => parameter(name).reshape([channels, 1, 1])
      return normalized.mul(perChannel(layer.scale.name)).add(perChannel(layer.bias.name))
    }
    case 'layer-norm':
      return nn
        .standardize(x, -1, { epsilon: layer.epsilon })
        .mul(parameter(layer.scale.name))
        .add(parameter(layer.bias.name))
    case 'relu':
      return nn.relu(x)
    case 'gelu':
      return nn.gelu(x, { approximate: false })
    case 'add':
      return x.add(other)
    case 'pool': {
      const [count, channels, height, width] = x.shape
      const [size] = layer.kernel
      if (
        layer.kind !== 'max' ||
        [...layer.kernel, ...layer.stride].some((side) => side !== size) ||
        layer.pad.some(Boolean)
      )
        break
      return np.max(x.reshape([count, channels, height / size, size, width / size, size]), [3, 5])
    }
    case 'mean-pool':
      return np.mean(x, [2, 3])
    case 'reshape':
      // The models here only flatten. The lab's own order is [N, H, W, C], and its initial weights
      // are for that.
      return np.transpose(x, [0, 2, 3, 1]).reshape([x.shape[0], -1])
    case 'dense': {
      const y = np.matmul(x, parameter(layer.weight.name))
      return layer.bias ? y.add(parameter(layer.bias.name)) : y
    }
    case 'patches': {
      if (layer.shift > 0) break
      const [count, channels, height, width] = x.shape
      const { size } = layer
      const [rows, columns] = [height / size, width / size]
      const cut = np.transpose(
        x.reshape([count, channels, rows, size, columns, size]),
        [0, 2, 4, 3, 5, 1],
      )
      return cut.reshape([count, rows * columns, size * size * channels])
    }
    case 'tokens': {
      const [count, , width] = x.shape
      const first = np.broadcastTo(parameter(layer.classToken.name).reshape([1, 1, width]), [
        count,
        1,
        width,
      ])
      return np.concatenate([first, x], 1).add(parameter(layer.position.name))
    }
    case 'attention': {
      if (layer.mask !== 'none' || layer.temperature) break
      const [count, tokens, columns] = x.shape
      const width = columns / 3
      const size = width / layer.heads
      // [3, N, heads, tokens, size]
      const [q, k, v] = np.transpose(
        x.reshape([count, tokens, 3, layer.heads, size]),
        [2, 0, 3, 1, 4],
      )
      const weights = nn.softmax(np.matmul(q.mul(1 / Math.sqrt(size)), np.matrixTranspose(k)), -1)
      return np.transpose(np.matmul(weights, v), [0, 2, 1, 3]).reshape([count, tokens, width])
    }
    case 'first-token':
      return x.slice([], 0)
    default:
  }
  throw new Error(`jax-js: the layer ${layer.op} of this model is not written for it`)
}
