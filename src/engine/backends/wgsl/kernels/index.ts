/*
 * Turns the operations of a plan into kernels. Every operation has kernels in which each thread
 * works alone, which run everywhere. Some also have faster ones for hardware, whose threads share
 * workgroup memory. None uses Winograd's method, which needs more than the 128 registers of Apple's
 * chips.
 */

import { listLayerParameters } from '../../../models/groups.ts'
import {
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
import { batchNorm, batchNormGradient } from './batch-norm.ts'
import { broadcast, broadcastGradient } from './broadcast.ts'
import { conv, convInputGradient } from './conv.ts'
import { copy, tiedGradient } from './copy.ts'
import { crossEntropy } from './cross-entropy.ts'
import { embedding, embeddingGradient } from './embedding.ts'
import { canSumBias, convFilterGradient, workgroupFilterGradient } from './filter-gradient.ts'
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
 * The kernels of every operation in which each thread works alone. Software adapters get only
 * these.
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
  'conv-filter-gradient'(operation, tiles) {
    const { shape, dy, bias } = operation
    const weightKernels = canUseTiledKernel(shape)
      ? convFilterGradient(operation, tiles.filterGradient)
      : anyConvFilterGradient(operation, tiles.chunk)
    return [...weightKernels, ...(bias ? rowSum(dy, bias, tiles.chunk) : [])]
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
const workgroupGenerators: {
  [K in Operation['op']]?: (
    ...generatorArguments: Parameters<KernelGenerator<K>>
  ) => Kernel[] | null
} = {
  conv: (operation, tiles) => workgroups.conv(operation, tiles),
  'conv-input-gradient': (operation, tiles) => workgroups.convInputGradient(operation, tiles),
  'conv-filter-gradient'(operation, tiles, slices) {
    const { shape, dy, bias } = operation
    if (!canUseTiledKernel(shape)) return null
    const needsSeparateBiasSum = bias && !canSumBias(shape)
    return [
      workgroupFilterGradient(operation, tiles.filterGradient, slices),
      ...(needsSeparateBiasSum ? rowSum(dy, bias, tiles.chunk) : []),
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
  const slices = new GradientSlices(tiles.lanes)
  // Workgroup kernels finish their gradients only at the end of the step. The gradient of a tied
  // parameter is needed earlier, so its layers use the plain kernels.
  const canUseWorkgroups = (...someOperations: Operation[]) =>
    tiles.usesWorkgroupMemory &&
    !someOperations.flatMap(listLayerParameters).some(({ isTied }) => isTied)
  const generateForOperation = (operation: Operation): Kernel[] => {
    const { op } = operation
    const workgroupKernels = canUseWorkgroups(operation)
      ? (workgroupGenerators[op] as KernelGenerator<typeof op>)?.(operation as never, tiles, slices)
      : null
    return (
      workgroupKernels ??
      (plainGenerators[op] as KernelGenerator<typeof op>)(operation as never, tiles, slices)
    ).map((kernel) => fuseRelu(kernel, operation))
  }
  const plannedKernels = pairFusableOperations(operations).flatMap(
    ([first, second]): PlannedKernel[] => {
      const fusedKernels =
        second && canUseWorkgroups(first, second)
          ? fusePair(first, second, operations, tiles, slices)
          : null
      if (fusedKernels) return fusedKernels.map((kernel) => ({ kernel, operation: first }))
      return [first, second].flatMap((operation) =>
        operation ? generateForOperation(operation).map((kernel) => ({ kernel, operation })) : [],
      )
    },
  )
  // The kernels of `fold-gradient` read the finished gradient. So they come after the final sum,
  // which has also removed the loss scale.
  const needsFinishedGradient = ({ operation }: PlannedKernel) => operation?.op === 'fold-gradient'
  const scaledKernels = [
    ...plannedKernels.filter((planned) => !needsFinishedGradient(planned)),
    ...slices.generateFinalSum().map((kernel) => ({ kernel, operation: null })),
  ].map(({ kernel, operation }) => ({
    kernel: scaleLoss(bindParameterSource(kernel, operation), operation, lossScale),
    operation,
  }))
  return { work: [...scaledKernels, ...plannedKernels.filter(needsFinishedGradient)], slices }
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
