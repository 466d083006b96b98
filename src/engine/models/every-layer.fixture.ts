/*
 * Two tiny networks that together have every layer of PyTorch's image classifiers, in awkward sizes
 * and with wires that several layers read.
 */

import { ModelBuilder, type Wire } from './builder.ts'
import type { Init, Model } from './types.ts'

const CLASSES = 5
const uniform: Init = { kind: 'uniform', bound: 0.5 }
const withBias = { weight: uniform, bias: uniform }

/** Blocks of MobileNetV3, Inception, ShuffleNet and ResNet20, whose maps shrink to one pixel. */
function convolutional(): Model {
  const g = new ModelBuilder([18, 15, 3])
  const scaled = g.linear('scaled', g.input, { factor: 0.5, offset: -0.1 })
  const stem = g.conv('stem', scaled, { out: 8, kernel: 7, stride: 2, pad: 3 })
  const first = g.activation(
    'stem.act',
    g.batchNorm('stem.norm', stem, 'batch', { epsilon: 1e-3, momentum: 0.01 }),
    'hard-swish',
  )
  const x = g.pool('stem.pool', first, { kind: 'max', kernel: 3, stride: 2, pad: 1 })

  const wide = g.activation(
    'expand.act',
    g.conv('expand', x, { out: 20, kernel: 1, pad: 0 }),
    'silu',
  )
  const h = g.activation(
    'depthwise.act',
    g.conv('depthwise', wide, { out: 20, groups: 20, kernel: 3, pad: 1, bias: uniform }),
    'relu6',
  )
  const squeezed = g.conv('squeeze', g.reshape('map', g.meanPool('mean', h), [1, 1, 20]), {
    out: 3,
    kernel: 1,
    pad: 0,
    bias: uniform,
  })
  const gate = g.activation(
    'gate',
    g.conv('excite', g.relu('squeeze.act', squeezed), { out: 20, kernel: 1, pad: 0 }),
    'hard-sigmoid',
  )
  const projected = g.conv('project', g.multiply('gated', h, gate), { out: 8, kernel: 1, pad: 0 })
  const block = g.add('block', g.dropout('depth', projected, 0.3, 'example'), x)

  const branches = [
    g.conv('row', block, { out: 3, kernel: [1, 3], pad: [0, 1, 0, 1] }),
    g.conv('grouped', block, { out: 4, groups: 2, kernel: 2, pad: [0, 0, 1, 1], bias: uniform }),
    g.pool('average', block, { kind: 'mean', kernel: 3, stride: 1, pad: 1 }),
  ]
  const joined = g.activation(
    'joined.act',
    g.groupNorm('joined.norm', g.concat('joined', branches), 3, 'group-norm', 1e-3),
    'leaky-relu',
    0.2,
  )
  const shuffled = g.reshape(
    'shuffled',
    g.transpose('shuffle', g.reshape('split', joined, [5, 4, 3, 5]), [0, 1, 3, 2]),
    [5, 4, 15],
  )

  const shortcut = g.crop('shortcut', g.dropout('channels', shuffled, 0.2, 'channel'), {
    from: [0, 0, -1],
    step: [2, 2, 1],
    shape: [3, 2, 17],
  })
  const down = g.add(
    'down',
    g.conv('down.conv', shuffled, { out: 17, kernel: 3, stride: 2, pad: 1 }),
    shortcut,
  )
  const pixel = g.pool('pixel', down, {
    kind: 'mean',
    kernel: [4, 2],
    stride: 2,
    pad: [1, 0, 0, 0],
    countsPadding: true,
  })
  const last = g.batchNorm(
    'features.norm',
    g.flatten('features', g.conv('last', pixel, { out: 6, kernel: 3, pad: 1 })),
    'batch',
    {
      epsilon: 0.1,
    },
  )
  g.dense('head', g.activation('features.act', last, 'tanh'), CLASSES, withBias)
  return g.build('every convolutional layer')
}

/** A block of ConvNeXt, and one of a vision transformer. */
function withTokens(): Model {
  const g = new ModelBuilder([12, 20, 3])
  const dense = (name: string, x: Wire, out: number) => g.dense(name, x, out, withBias)
  const x = g.conv('patches', g.input, { out: 6, kernel: 4, stride: 4, pad: 0, bias: uniform })
  const mixed = g.layerNorm(
    'norm',
    g.conv('depthwise', x, { out: 6, groups: 6, kernel: 7, pad: 3 }),
  )
  const h = dense('contract', g.activation('act', dense('expand', mixed, 9), 'gelu-tanh'), 6)
  const block = g.add('block', x, g.scaleBy('layer', h, [6]))
  const context = g.add('context', block, dense('global', g.meanPool('mean', block), 6))

  const placed = g.shiftBy(
    'position',
    dense('widen', g.reshape('rows', context, [15, 6]), 16),
    [15, 16],
  )
  const tokens = g.tokens('tokens', placed)
  const seen = g.attention('attention', dense('qkv', g.batchNorm('rows.norm', tokens), 48), {
    heads: 1,
    temperature: null,
    mask: 'none',
  })
  const gated = g.multiply('gated', seen, g.activation('gate', tokens, 'sigmoid'))
  const byChannel = dense('mixer', g.transpose('channels', gated, [1, 0]), 3)
  g.dense(
    'head',
    g.concat('features', [g.meanPool('pool', byChannel), g.firstToken('class', gated)]),
    CLASSES,
    withBias,
  )
  return g.build('every layer with tokens')
}

export const modelsWithEveryLayer = [convolutional(), withTokens()]
