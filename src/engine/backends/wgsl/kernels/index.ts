/*
 * Which program of the GPU computes which operation. There may be two: one that runs everywhere,
 * and a faster one for real GPUs.
 */

import { parametersIn } from '../../../models/groups.ts'
import {
  type ConvShape,
  isPlain,
  type Operation,
  type OperationOf,
  regionsOf,
  sourceOf,
} from '../../../plan/operations.ts'
import { pairUp } from '../../../plan/pairs.ts'
import type { Kernel } from '../kernel.ts'
import { scaleLoss } from '../storage.ts'
import type { Tiles } from '../tiles.ts'
import { anyConv, anyConvFilterGradient, anyConvInputGradient } from './any-conv.ts'
import { attention, attentionGradient } from './attention.ts'
import { batchNorm, batchNormGradient } from './batch-norm.ts'
import { broadcast, broadcastGradient } from './broadcast.ts'
import { conv, convInputGradient } from './conv.ts'
import { copy, tiedGradient } from './copy.ts'
import { crossEntropy } from './cross-entropy.ts'
import { embedding, embeddingGradient } from './embedding.ts'
import { convFilterGradient, sharedFilterGradient, sumsBias } from './filter-gradient.ts'
import { fold, foldGradient, withRelu } from './fold.ts'
import { groupNorm, groupNormGradient } from './group-norm.ts'
import { images, resize, whiten } from './images.ts'
import { layerNorm, layerNormGradient } from './layer-norm.ts'
import {
  activation,
  add,
  columns,
  dropout,
  gelu,
  geluGradient,
  relu,
  reluGradient,
} from './pointwise.ts'
import {
  averagePool,
  averagePoolGradient,
  maxPool,
  maxPoolGradient,
  meanPool,
  meanPoolGradient,
} from './pool.ts'
import { rowSum } from './row-sum.ts'
import { squaredError } from './squared-error.ts'
import { patches, tokens, tokensGradient } from './tokens.ts'
import * as workgroups from './workgroups/index.ts'
import { Slices } from './workgroups/slices.ts'

type Maker<K extends Operation['op']> = (
  operation: OperationOf<K>,
  tiles: Tiles,
  slices: Slices,
) => Kernel[]

/** Tiled kernels keep a row of the window in registers, which is too much for larger ones. */
const isTiled = (shape: ConvShape) => isPlain(shape) && shape.kernel <= 5

/**
 * The kernels of every operation in which each thread works alone. Software adapters get only
 * these.
 */
const makers: { [K in Operation['op']]: Maker<K> } = {
  images: (operation) => [images(operation)],
  conv: (operation, tiles) => [
    isTiled(operation.shape) ? conv(operation, tiles.conv) : anyConv(operation),
  ],
  whiten: (operation) => [whiten(operation)],
  'conv-input-gradient': (operation, tiles) => [
    isTiled(operation.shape)
      ? convInputGradient(operation, tiles.inputGradient)
      : anyConvInputGradient(operation),
  ],
  'conv-filter-gradient'(operation, tiles) {
    const { shape, dy, bias } = operation
    const ofWeights = isTiled(shape)
      ? convFilterGradient(operation, tiles.filterGradient)
      : anyConvFilterGradient(operation, tiles.chunk)
    return [...ofWeights, ...(bias ? rowSum(dy, bias, tiles.chunk) : [])]
  },
  'group-norm': (operation, tiles) => groupNorm(operation, tiles.chunk),
  'group-norm-gradient': (operation, tiles) => groupNormGradient(operation, tiles.chunk),
  'batch-norm': (operation, tiles) => batchNorm(operation, tiles.chunk),
  'batch-norm-gradient': (operation, tiles) => batchNormGradient(operation, tiles.chunk),
  fold: (operation) => [fold(operation)],
  'fold-gradient': foldGradient,
  'tied-gradient': (operation) => [tiedGradient(operation)],
  'layer-norm': (operation) => [layerNorm(operation)],
  'layer-norm-gradient': (operation, tiles) => layerNormGradient(operation, tiles.chunk),
  gelu: (operation) => [gelu(operation)],
  'gelu-gradient': (operation) => [geluGradient(operation)],
  patches: (operation) => [patches(operation)],
  embedding: (operation) => [embedding(operation)],
  'embedding-gradient': (operation) => embeddingGradient(operation),
  tokens: (operation) => [tokens(operation)],
  'tokens-gradient': (operation) => tokensGradient(operation),
  copy: (operation) => [copy(operation)],
  attention: (operation, tiles) => [attention(operation, tiles.tokens.forward)],
  'attention-gradient': (operation, tiles) => attentionGradient(operation, tiles.tokens.gradient),
  relu: (operation) => [relu(operation)],
  'relu-gradient': (operation) => [reluGradient(operation)],
  activation: (operation) => [activation(operation)],
  'activation-gradient': (operation) => [activation(operation)],
  add: (operation) => [add(operation)],
  broadcast: (operation) => [broadcast(operation)],
  'broadcast-gradient': (operation, tiles) => broadcastGradient(operation, tiles.chunk),
  columns: (operation) => [columns(operation)],
  resize: (operation) => [resize(operation)],
  dropout: (operation) => [dropout(operation)],
  'max-pool': (operation) => [maxPool(operation)],
  'max-pool-gradient': (operation) => maxPoolGradient(operation),
  'average-pool': (operation) => [averagePool(operation)],
  'average-pool-gradient': (operation) => [averagePoolGradient(operation)],
  'mean-pool': (operation) => [meanPool(operation)],
  'mean-pool-gradient': (operation) => [meanPoolGradient(operation)],
  'squared-error': (operation) => [squaredError(operation)],
  'cross-entropy': (operation) => [crossEntropy(operation)],
}

/**
 * Kernels for hardware, whose threads work in groups that share memory. They would be 4 to 8 times
 * slower on a software adapter. If they do not support a shape, they return null, and the kernels
 * above are used.
 */
const byWorkgroups: {
  [K in Operation['op']]?: (...given: Parameters<Maker<K>>) => Kernel[] | null
} = {
  conv: (operation, tiles) => workgroups.conv(operation, tiles),
  'conv-input-gradient': (operation, tiles) => workgroups.convInputGradient(operation, tiles),
  'conv-filter-gradient'(operation, tiles, slices) {
    const { shape, dy, bias } = operation
    if (!isTiled(shape)) return null
    const apart = bias && !sumsBias(shape)
    return [
      sharedFilterGradient(operation, tiles.filterGradient, slices),
      ...(apart ? rowSum(dy, bias, tiles.chunk) : []),
    ]
  },
  'group-norm': (operation, tiles) => workgroups.groupNorm(operation, tiles),
  'group-norm-gradient': workgroups.groupNormGradient,
  'batch-norm': workgroups.batchNorm,
  'batch-norm-gradient': workgroups.batchNormGradient,
  'layer-norm': workgroups.layerNorm,
  'layer-norm-gradient': workgroups.layerNormGradient,
}

/** Returns one dispatch for a pair of operations, or null if their shapes do not allow it. */
function pairByWorkgroups(
  first: Operation,
  second: Operation,
  all: Operation[],
  tiles: Tiles,
  slices: Slices,
): Kernel[] | null {
  // A fused kernel reads the tensors of both from one buffer.
  const fuses = tiles.fusesNormalization && sourceOf(first) === 'parameters'
  if (first.op === 'conv' && second.op === 'group-norm' && fuses) {
    const keepsX = all
      .slice(all.indexOf(second) + 1)
      .some((later) => regionsOf(later).includes(first.y))
    return first.bias || first.addend
      ? null
      : workgroups.groupNorm(second, tiles, { conv: first, keepsX, slices })
  }
  if (first.op === 'conv' && second.op === 'gelu') return workgroups.conv(first, tiles, second)
  if (first.op !== 'conv-input-gradient') return null
  if (second.op === 'group-norm-gradient' && fuses)
    return workgroups.groupNormGradient(second, tiles, slices, first)
  if (second.op === 'gelu-gradient') return workgroups.convInputGradient(first, tiles, second)
  return null
}

/** A dispatch, and the operation to which it belongs; null: it belongs to the whole step. */
export interface Work {
  kernel: Kernel
  operation: Operation | null
}

/**
 * Returns the dispatches of these operations in order, and the slices of gradients that the last
 * dispatch adds up.
 * @param lossScale as in storage.ts
 */
export function kernelsOf(
  operations: Operation[],
  tiles: Tiles,
  lossScale = 1,
): { work: Work[]; slices: Slices } {
  const slices = new Slices(tiles.lanes)
  // Slices are added up at the end, and tied gradients on the way.
  const mayShare = (...all: Operation[]) =>
    tiles.workgroups && !all.flatMap(parametersIn).some(({ isTied }) => isTied)
  const kernelsOfOne = (operation: Operation): Kernel[] => {
    const { op } = operation
    const shared = mayShare(operation)
      ? (byWorkgroups[op] as Maker<typeof op>)?.(operation as never, tiles, slices)
      : null
    return (shared ?? (makers[op] as Maker<typeof op>)(operation as never, tiles, slices)).map(
      (kernel) => withRelu(kernel, operation),
    )
  }
  const work = pairUp(operations).flatMap(([first, second]): Work[] => {
    const both =
      second && mayShare(first, second)
        ? pairByWorkgroups(first, second, operations, tiles, slices)
        : null
    if (both) return both.map((kernel) => ({ kernel, operation: first }))
    return [first, second].flatMap((operation) =>
      operation ? kernelsOfOne(operation).map((kernel) => ({ kernel, operation })) : [],
    )
  })
  // These read the finished gradient, so they come after its sum, where it has no loss scale any
  // more.
  const isLast = ({ operation }: Work) => operation?.op === 'fold-gradient'
  const scaled = [
    ...work.filter((one) => !isLast(one)),
    ...slices.sum().map((kernel) => ({ kernel, operation: null })),
  ].map(({ kernel, operation }) => ({
    kernel: scaleLoss(withSource(kernel, operation), operation, lossScale),
    operation,
  }))
  return { work: [...scaled, ...work.filter(isLast)], slices }
}

/** Gives the kernel of a frozen or folded layer its vector in place of the parameters. */
function withSource(kernel: Kernel, operation: Operation | null): Kernel {
  if (!operation) return kernel
  const at = sourceOf(operation)
  const buffers = Object.entries(kernel.buffers).map(([name, own]) => [
    name,
    own.at === 'parameters' ? { ...own, at } : own,
  ])
  return { ...kernel, buffers: Object.fromEntries(buffers) }
}
