/*
 * Chooses how the CPU computes a convolution, and calls the kernels for it. There are four
 * strategies:
 * - Winograd's F(4x4, 3x3), for 3x3 filters with stride 1 (assembly/winograd.ts);
 * - by rows: a matrix product for each row of the output (assembly/conv.ts);
 * - by taps: a matrix product for each position of the filter, which suits any shape
 *   (assembly/taps.ts);
 * - depthwise, where each channel has its own filter (assembly/depthwise.ts).
 */

import {
  type ConvShape,
  countTaps,
  isDepthwise,
  isPlainConv,
  type WindowShape,
} from '../../plan/operations.ts'
import type { Kernels } from './heap.ts'

/**
 * The forward pass and the two backward passes of a convolution. Arguments are addresses, and 0
 * stands for an absent tensor. `scratch` has the number of floats that each pass needs.
 */
interface ConvPasses {
  scratch: Record<'forward' | 'inputGradient' | 'filterGradient', number>
  forward(x: number, weight: number, bias: number, y: number, scratch: number): void
  inputGradient(dy: number, weight: number, addend: number, dx: number, scratch: number): void
  filterGradient(x: number, dy: number, gradient: number, scratch: number): void
}

/**
 * The passes with their epilogues (plan/operations.ts): a residual `addend` and a ReLU after the
 * forward pass, the ReLU's `mask` after the input gradient, and the gradient of the bias.
 */
interface FusedConvPasses extends Pick<ConvPasses, 'scratch'> {
  forward(
    x: number,
    weight: number,
    bias: number,
    addend: number,
    relu: boolean,
    y: number,
    scratch: number,
  ): void
  inputGradient(
    dy: number,
    weight: number,
    addend: number,
    mask: number,
    dx: number,
    scratch: number,
  ): void
  filterGradient(
    x: number,
    dy: number,
    gradient: number,
    biasGradient: number,
    scratch: number,
  ): void
}

/**
 * With more weights than this, reading all of them for each row of an image takes longer than
 * gathering pixels, as the strategy by taps does.
 */
const MAX_WEIGHTS_BY_ROWS = 2 ** 16

/**
 * Chooses the strategy for a shape. That must not depend on the batch size, because threads divide
 * a batch as they like (shared-layers.ts).
 */
export function chooseConvolution(shape: ConvShape, kernels: Kernels): FusedConvPasses {
  const { outHeight, outWidth, channels, outChannels, kernel, stride, pad } = shape
  if (isDepthwise(shape)) return addUnfusedEpilogue(convolveDepthwise, shape, kernels)
  if (!isPlainConv(shape)) return addUnfusedEpilogue(convolveByTaps, shape, kernels)
  if (
    kernel === 3 &&
    stride === 1 &&
    pad <= 1 &&
    [outHeight, outWidth, channels, outChannels].every((size) => size % 4 === 0)
  )
    return convolveByWinograd(shape, kernels)
  const patchSize = kernel * kernel * channels
  const hasManyWeights = kernel * stride > 1 && patchSize * outChannels > MAX_WEIGHTS_BY_ROWS
  const areStrategiesBitwiseEqual =
    channels % 16 === 0 &&
    outChannels % 16 === 0 &&
    !kernels.hasQuantizedPatches(kernel, patchSize, outChannels)
  return addUnfusedEpilogue(
    hasManyWeights && areStrategiesBitwiseEqual ? convolveByTaps : convolveByRows,
    shape,
    kernels,
  )
}

/** Adds the epilogues as separate passes, for a strategy whose kernels do not fuse them. */
function addUnfusedEpilogue(
  strategy: typeof convolveByRows,
  shape: ConvShape,
  kernels: Kernels,
): FusedConvPasses {
  const { batch, height, width, channels, outHeight, outWidth, outChannels } = shape
  const [passes, positions] = [strategy(shape, kernels), batch * outHeight * outWidth]
  return {
    scratch: passes.scratch,
    forward(x, weight, bias, addend, relu, y, scratch) {
      passes.forward(x, weight, bias, y, scratch)
      if (addend) kernels.add(addend, y, y, positions * outChannels)
      if (relu) kernels.relu(y, y, positions * outChannels)
    },
    inputGradient(dy, weight, addend, mask, dx, scratch) {
      passes.inputGradient(dy, weight, addend, dx, scratch)
      if (mask) kernels.reluGradient(mask, dx, dx, batch * height * width * channels)
    },
    filterGradient(x, dy, gradient, biasGradient, scratch) {
      passes.filterGradient(x, dy, gradient, scratch)
      if (biasGradient) kernels.sumPositions(dy, 0, biasGradient, 1, positions, outChannels)
    },
  }
}

/** Wraps a kernel so that the shape of its sliding window is first stored in assembly/window.ts. */
export function withWindowShape<A extends unknown[]>(
  shape: WindowShape,
  kernels: Kernels,
  run: (...kernelArguments: A) => void,
): (...kernelArguments: A) => void {
  const {
    batch,
    height,
    width,
    channels,
    outHeight,
    outWidth,
    kernel,
    stride,
    pad,
    across = shape,
  } = shape
  return (...kernelArguments) => {
    kernels.setWindow(
      batch,
      height,
      width,
      channels,
      outHeight,
      outWidth,
      kernel,
      stride,
      pad,
      across.kernel,
      across.stride,
      across.pad,
    )
    run(...kernelArguments)
  }
}

const sameScratchForAllPasses = (floats: number) => ({
  forward: floats,
  inputGradient: floats,
  filterGradient: floats,
})

export function convolveByRows(shape: ConvShape, kernels: Kernels): ConvPasses {
  const { batch, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, pad } =
    shape
  const sizes = [
    batch,
    height,
    width,
    channels,
    outHeight,
    outWidth,
    outChannels,
    kernel,
    stride,
    pad,
  ] as const
  return {
    scratch: sameScratchForAllPasses(
      kernels.convScratch(height, width, channels, outChannels, kernel, pad),
    ),
    forward: (x, weight, bias, y, scratch) => kernels.conv(x, weight, bias, y, ...sizes, scratch),
    inputGradient: (dy, weight, addend, dx, scratch) =>
      kernels.convInputGradient(dy, weight, addend, dx, ...sizes, scratch),
    filterGradient: (x, dy, gradient, scratch) =>
      kernels.convFilterGradient(x, dy, gradient, ...sizes, scratch),
  }
}

function convolveByWinograd(
  { batch, height, width, channels, outHeight, outWidth, outChannels, pad }: ConvShape,
  kernels: Kernels,
): FusedConvPasses {
  const sizes = [batch, outHeight, outWidth, channels, outChannels] as const
  return {
    scratch: {
      forward: kernels.winogradConvScratch(outWidth, channels, outChannels),
      inputGradient: kernels.winogradConvScratch(outWidth, outChannels, channels),
      filterGradient: kernels.winogradFilterScratch(outWidth, channels, outChannels),
    },
    forward: (x, weight, bias, addend, relu, y, scratch) =>
      kernels.winogradConv(x, weight, false, bias, addend, relu, 0, y, ...sizes, pad, scratch),
    inputGradient(dy, weight, addend, mask, dx, scratch) {
      if (pad === 1)
        return kernels.winogradConv(
          dy,
          weight,
          true,
          0,
          addend,
          false,
          mask,
          dx,
          batch,
          height,
          width,
          outChannels,
          channels,
          pad,
          scratch,
        )
      kernels.winogradInputGradient(dy, weight, addend, dx, ...sizes, scratch)
      if (mask) kernels.reluGradient(mask, dx, dx, batch * height * width * channels)
    },
    filterGradient: (x, dy, gradient, biasGradient, scratch) =>
      kernels.winogradFilterGradient(x, dy, gradient, biasGradient, ...sizes, pad, scratch),
  }
}

export function convolveByTaps(shape: ConvShape, kernels: Kernels): ConvPasses {
  const { channels, outChannels, groups = 1 } = shape
  return {
    scratch: sameScratchForAllPasses(kernels.tapsScratch(channels, outChannels, groups)),
    forward: withWindowShape(shape, kernels, (x, weight, bias, y, scratch) =>
      kernels.tapsConv(x, weight, bias, y, outChannels, groups, scratch),
    ),
    inputGradient: withWindowShape(shape, kernels, (dy, weight, addend, dx, scratch) =>
      kernels.tapsInputGradient(dy, weight, addend, dx, outChannels, groups, scratch),
    ),
    filterGradient: withWindowShape(shape, kernels, (x, dy, gradient, scratch) =>
      kernels.tapsFilterGradient(x, dy, gradient, outChannels, groups, scratch),
    ),
  }
}

const convolveDepthwise = (shape: ConvShape, kernels: Kernels): ConvPasses => ({
  scratch: sameScratchForAllPasses(kernels.depthwiseScratch(countTaps(shape))),
  forward: withWindowShape(shape, kernels, kernels.depthwise),
  inputGradient: withWindowShape(shape, kernels, kernels.depthwiseInputGradient),
  filterGradient: withWindowShape(shape, kernels, kernels.depthwiseFilterGradient),
})
