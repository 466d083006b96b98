/*
 * The CPU has four ways to compute a convolution. This file chooses one for a shape, and says how
 * to call its kernels.
 */

import {
  type ConvShape,
  isDepthwise,
  isPlain,
  tapsOf,
  type WindowShape,
} from '../../plan/operations.ts'
import type { Kernels } from './heap.ts'

/**
 * The three passes over addresses, of which 0 stands for none, and the number of floats of scratch
 * that each needs.
 */
interface Passes {
  scratch: Record<'forward' | 'inputGradient' | 'filterGradient', number>
  forward(x: number, weight: number, bias: number, y: number, scratch: number): void
  inputGradient(dy: number, weight: number, addend: number, dx: number, scratch: number): void
  filterGradient(x: number, dy: number, gradient: number, scratch: number): void
}

/** The same with all that a plan may ask for beside them (plan/operations.ts). */
interface Convolution extends Pick<Passes, 'scratch'> {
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
 * gathering pixels.
 */
const MANY_WEIGHTS = 2 ** 16

/**
 * The choice must not depend on the batch, which threads divide as they like (shared-layers.ts).
 */
export function convolutionFor(shape: ConvShape, k: Kernels): Convolution {
  const { outHeight, outWidth, channels, outChannels, kernel, stride, pad } = shape
  if (isDepthwise(shape)) return completed(depthwise, shape, k)
  if (!isPlain(shape)) return completed(byTaps, shape, k)
  if (
    kernel === 3 &&
    stride === 1 &&
    pad <= 1 &&
    [outHeight, outWidth, channels, outChannels].every((size) => size % 4 === 0)
  )
    return winograd(shape, k)
  const inputs = kernel * kernel * channels
  const isHeavy = kernel * stride > 1 && inputs * outChannels > MANY_WEIGHTS
  const hasSameBits =
    channels % 16 === 0 &&
    outChannels % 16 === 0 &&
    !k.hasQuantizedPatches(kernel, inputs, outChannels)
  return completed(isHeavy && hasSameBits ? byTaps : byRows, shape, k)
}

/** Does the rest in passes of its own. */
function completed(way: typeof byRows, shape: ConvShape, k: Kernels): Convolution {
  const { batch, height, width, channels, outHeight, outWidth, outChannels } = shape
  const [passes, positions] = [way(shape, k), batch * outHeight * outWidth]
  return {
    scratch: passes.scratch,
    forward(x, weight, bias, addend, relu, y, scratch) {
      passes.forward(x, weight, bias, y, scratch)
      if (addend) k.add(addend, y, y, positions * outChannels)
      if (relu) k.relu(y, y, positions * outChannels)
    },
    inputGradient(dy, weight, addend, mask, dx, scratch) {
      passes.inputGradient(dy, weight, addend, dx, scratch)
      if (mask) k.reluGradient(mask, dx, dx, batch * height * width * channels)
    },
    filterGradient(x, dy, gradient, biasGradient, scratch) {
      passes.filterGradient(x, dy, gradient, scratch)
      if (biasGradient) k.sumPositions(dy, 0, biasGradient, 1, positions, outChannels)
    },
  }
}

/** Returns a kernel that first tells assembly/window.ts its shape. */
export function inWindow<A extends unknown[]>(
  shape: WindowShape,
  k: Kernels,
  run: (...given: A) => void,
): (...given: A) => void {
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
  return (...given) => {
    k.setWindow(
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
    run(...given)
  }
}

const forAll = (floats: number) => ({
  forward: floats,
  inputGradient: floats,
  filterGradient: floats,
})

export function byRows(shape: ConvShape, k: Kernels): Passes {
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
    scratch: forAll(k.convScratch(height, width, channels, outChannels, kernel, pad)),
    forward: (x, weight, bias, y, scratch) => k.conv(x, weight, bias, y, ...sizes, scratch),
    inputGradient: (dy, weight, addend, dx, scratch) =>
      k.convInputGradient(dy, weight, addend, dx, ...sizes, scratch),
    filterGradient: (x, dy, gradient, scratch) =>
      k.convFilterGradient(x, dy, gradient, ...sizes, scratch),
  }
}

function winograd(
  { batch, height, width, channels, outHeight, outWidth, outChannels, pad }: ConvShape,
  k: Kernels,
): Convolution {
  const sizes = [batch, outHeight, outWidth, channels, outChannels] as const
  return {
    scratch: {
      forward: k.winogradConvScratch(outWidth, channels, outChannels),
      inputGradient: k.winogradConvScratch(outWidth, outChannels, channels),
      filterGradient: k.winogradFilterScratch(outWidth, channels, outChannels),
    },
    forward: (x, weight, bias, addend, relu, y, scratch) =>
      k.winogradConv(x, weight, false, bias, addend, relu, 0, y, ...sizes, pad, scratch),
    inputGradient(dy, weight, addend, mask, dx, scratch) {
      if (pad === 1)
        return k.winogradConv(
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
      k.winogradInputGradient(dy, weight, addend, dx, ...sizes, scratch)
      if (mask) k.reluGradient(mask, dx, dx, batch * height * width * channels)
    },
    filterGradient: (x, dy, gradient, biasGradient, scratch) =>
      k.winogradFilterGradient(x, dy, gradient, biasGradient, ...sizes, pad, scratch),
  }
}

export function byTaps(shape: ConvShape, k: Kernels): Passes {
  const { channels, outChannels, groups = 1 } = shape
  return {
    scratch: forAll(k.tapsScratch(channels, outChannels, groups)),
    forward: inWindow(shape, k, (x, weight, bias, y, scratch) =>
      k.tapsConv(x, weight, bias, y, outChannels, groups, scratch),
    ),
    inputGradient: inWindow(shape, k, (dy, weight, addend, dx, scratch) =>
      k.tapsInputGradient(dy, weight, addend, dx, outChannels, groups, scratch),
    ),
    filterGradient: inWindow(shape, k, (x, dy, gradient, scratch) =>
      k.tapsFilterGradient(x, dy, gradient, outChannels, groups, scratch),
    ),
  }
}

const depthwise = (shape: ConvShape, k: Kernels): Passes => ({
  scratch: forAll(k.depthwiseScratch(tapsOf(shape))),
  forward: inWindow(shape, k, k.depthwise),
  inputGradient: inWindow(shape, k, k.depthwiseInputGradient),
  filterGradient: inWindow(shape, k, k.depthwiseFilterGradient),
})
