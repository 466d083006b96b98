/*
 * Turns the operations of a plan into kernels. Every operation has kernels in which each thread
 * works alone, which run everywhere. Some also have faster ones for hardware, whose threads share
 * workgroup memory. None uses Winograd's method, which needs more than the 128 registers of Apple's
 * chips.
 */

import {
  type ChannelShape,
  type ConvShape,
  getParameterSource,
  isPlainConv,
  listRegions,
  type Operation,
  type OperationOf,
} from '../../../plan/operations.ts'
import { pairFusableOperations } from '../../../plan/pairs.ts'
import { scaleLoss } from '../float16-storage.ts'
import type { Kernel } from '../kernel.ts'
import type { Tiles } from '../tiles.ts'
import { anyConv, anyConvFilterGradient, anyConvInputGradient } from './any-conv.ts'
import { attention, attentionGradient } from './attention.ts'
import { batchNorm, batchNormGradient, MAX_SLABS, type Slabs } from './batch-norm.ts'
import { broadcast, broadcastGradient } from './broadcast.ts'
import { conv, convInputGradient } from './conv.ts'
import { copy, tiedGradient } from './copy.ts'
import { crossEntropy } from './cross-entropy.ts'
import { embedding, embeddingGradient } from './embedding.ts'
import { canSumBias, convFilterGradient } from './filter-gradient.ts'
import { fold, foldGradient, fuseRelu } from './fold.ts'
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
import { GradientSlices } from './workgroups/slices.ts'

type KernelGenerator<K extends Operation['op']> = (
  operation: OperationOf<K>,
  tiles: Tiles,
  slices: GradientSlices,
) => Kernel[]

/** Tiled kernels keep a row of the window in registers, which is too much for larger ones. */
const canUseTiledKernel = (shape: ConvShape) => isPlainConv(shape) && shape.kernel <= 5

/**
 * The kernels of every operation. Each thread works alone, unless a generator finds
 * `usesWorkgroupMemory` in the tiles. Software adapters get only these.
 */
const plainGenerators: { [K in Operation['op']]: KernelGenerator<K> } = {
  images: (operation) => [images(operation)],
  conv: (operation, tiles) => [
    canUseTiledKernel(operation.shape) ? conv(operation, tiles.conv) : anyConv(operation),
  ],
  whiten: (operation) => [whiten(operation)],
  'conv-input-gradient': (operation, tiles) => [
    canUseTiledKernel(operation.shape)
      ? convInputGradient(operation, tiles.inputGradient)
      : anyConvInputGradient(operation),
  ],
  'conv-filter-gradient'(operation, tiles, slices) {
    const { shape, dy, bias } = operation
    const isTiled = canUseTiledKernel(shape)
    const weightKernels = isTiled
      ? [convFilterGradient(operation, tiles, slices)]
      : anyConvFilterGradient(operation, tiles.chunk)
    const needsBiasSum = bias && !(isTiled && canSumBias(shape))
    return [...weightKernels, ...(needsBiasSum ? rowSum(dy, bias, tiles.chunk) : [])]
  },
  'group-norm': (operation, tiles) => groupNorm(operation, tiles.chunk),
  'group-norm-gradient': (operation, tiles) => groupNormGradient(operation, tiles.chunk),
  'batch-norm': (operation, tiles) => batchNorm(operation, tiles),
  'batch-norm-gradient': (operation, tiles) => batchNormGradient(operation, tiles),
  // `generateKernels` folds all layers at once.
  fold: () => [],
  'fold-gradient': () => [],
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
const workgroupGenerators: {
  [K in Operation['op']]?: (
    ...generatorArguments: Parameters<KernelGenerator<K>>
  ) => Kernel[] | null
} = {
  conv: (operation, tiles) => workgroups.conv(operation, tiles),
  'conv-input-gradient': (operation, tiles) => workgroups.convInputGradient(operation, tiles),
  'group-norm': (operation, tiles) => workgroups.groupNorm(operation, tiles),
  'group-norm-gradient': workgroups.groupNormGradient,
  'layer-norm': workgroups.layerNorm,
  'layer-norm-gradient': workgroups.layerNormGradient,
}

/** Returns one dispatch for a pair of operations, or null if their shapes do not allow it. */
function fusePair(
  first: Operation,
  second: Operation,
  operations: Operation[],
  tiles: Tiles,
  slices: GradientSlices,
): Kernel[] | null {
  // A fused kernel reads the tensors of both from one buffer.
  const canFuseNormalization =
    tiles.fusesNormalization && getParameterSource(first) === 'parameters'
  if (first.op === 'conv' && second.op === 'group-norm' && canFuseNormalization) {
    // The convolution's output is only stored if a later operation reads it.
    const keepsX = operations
      .slice(operations.indexOf(second) + 1)
      .some((later) => listRegions(later).includes(first.y))
    return first.bias || first.addend
      ? null
      : workgroups.groupNorm(second, tiles, { conv: first, keepsX, slices })
  }
  if (first.op === 'conv' && second.op === 'gelu') return workgroups.conv(first, tiles, second)
  if (first.op !== 'conv-input-gradient') return null
  if (second.op === 'group-norm-gradient' && canFuseNormalization)
    return workgroups.groupNormGradient(second, tiles, slices, first)
  if (second.op === 'gelu-gradient') return workgroups.convInputGradient(first, tiles, second)
  return null
}

/**
 * Lets a convolution compute the sums of the BatchNorm that follows it, in either direction. Returns
 * null for other pairs, and if the shapes do not allow it.
 */
function fuseBatchNormSums(
  first: Operation,
  second: Operation,
  tiles: Tiles,
): PlannedKernel[] | null {
  const fuse = (
    convKernels: Kernel[] | null,
    convChannels: number,
    shape: ChannelShape,
    generateNorm: (slabs: Slabs) => Kernel[],
  ) => {
    // A reshape between the two can give the same values other channels.
    if (!tiles.fusesNormalization || !convKernels || convChannels !== shape.channels) return null
    const slabs = workgroups.findSlabs(shape, tiles)
    if (slabs.count > MAX_SLABS) return null
    return [...assignKernels(convKernels, first), ...assignKernels(generateNorm(slabs), second)]
  }
  if (first.op === 'conv' && second.op === 'batch-norm')
    return fuse(
      workgroups.conv(first, tiles, second),
      first.shape.outChannels,
      second.shape,
      (slabs) => batchNorm(second, tiles, slabs),
    )
  if (first.op === 'conv-input-gradient' && second.op === 'batch-norm-gradient')
    return fuse(
      workgroups.convInputGradient(first, tiles, second),
      first.shape.channels,
      second.shape,
      (slabs) => batchNormGradient(second, tiles, slabs),
    )
  return null
}

const assignKernels = (kernels: Kernel[], operation: Operation | null): PlannedKernel[] =>
  kernels.map((kernel) => ({ kernel, operation }))

/** A dispatch, and the operation to which it belongs; null: it belongs to the whole step. */
export interface PlannedKernel {
  kernel: Kernel
  operation: Operation | null
}

/**
 * Returns the dispatches of these operations in order, as `work`, and the slices: partial sums of
 * gradients, which the last dispatch adds up.
 * @param lossScale the factor that keeps float16 gradients in range (float16-storage.ts)
 */
export function generateKernels(
  operations: Operation[],
  tiles: Tiles,
  lossScale = 1,
): { work: PlannedKernel[]; slices: GradientSlices } {
  const slices = new GradientSlices(tiles)
  const folds = operations.filter((operation) => operation.op === 'fold')
  const generateForOperation = (operation: Operation): PlannedKernel[] => {
    if (operation === folds[0]) return assignKernels([fold(folds)], null)
    const { op } = operation
    // The gradient of a tied parameter is read before the step ends, so it must be complete by then.
    const earlySum = op === 'tied-gradient' ? slices.generateFinalSum() : []
    const workgroupKernels = tiles.usesWorkgroupMemory
      ? (workgroupGenerators[op] as KernelGenerator<typeof op>)?.(operation as never, tiles, slices)
      : null
    const kernels = (
      workgroupKernels ??
      (plainGenerators[op] as KernelGenerator<typeof op>)(operation as never, tiles, slices)
    ).map((kernel) => fuseRelu(kernel, operation))
    return [...assignKernels(earlySum, null), ...assignKernels(kernels, operation)]
  }
  const generateForPair = (first: Operation, second: Operation): PlannedKernel[] | null => {
    const fusedKernels = fusePair(first, second, operations, tiles, slices)
    return fusedKernels
      ? assignKernels(fusedKernels, first)
      : fuseBatchNormSums(first, second, tiles)
  }
  const plannedKernels = pairFusableOperations(operations).flatMap((step) => {
    const [first, second] = step
    const fusedKernels = second && tiles.usesWorkgroupMemory ? generateForPair(first, second) : null
    return fusedKernels ?? step.flatMap(generateForOperation)
  })
  const work = [...plannedKernels, ...assignKernels(slices.generateFinalSum(), null)].map(
    ({ kernel, operation }) => ({
      kernel: scaleLoss(bindParameterSource(kernel, operation), operation, lossScale),
      operation,
    }),
  )
  // These kernels read the finished gradient. So they come after the final sum, which has also
  // removed the loss scale.
  const foldGradients = operations.filter((operation) => operation.op === 'fold-gradient')
  if (foldGradients.length > 0) work.push(...assignKernels(foldGradient(foldGradients), null))
  return { work: locateEntries(work), slices }
}

/** Tells each kernel with a table where that begins, if all tables follow each other in a buffer. */
function locateEntries(work: PlannedKernel[]): PlannedKernel[] {
  let entryCount = 0
  return work.map(({ kernel, operation }) => {
    if (!kernel.entries) return { kernel, operation }
    const integers = { ...kernel.integers, entries: entryCount }
    entryCount += kernel.entries.length
    return { kernel: { ...kernel, integers }, operation }
  })
}

/** Gives the kernel of a frozen or folded layer its vector in place of the parameters. */
function bindParameterSource(kernel: Kernel, operation: Operation | null): Kernel {
  if (!operation) return kernel
  const source = getParameterSource(operation)
  const buffers = Object.entries(kernel.buffers).map(([name, binding]) => [
    name,
    binding.memory === 'parameters' ? { ...binding, memory: source } : binding,
  ])
  return { ...kernel, buffers: Object.fromEntries(buffers) }
}
