/*
 * TensorFlow.js cannot train convolutions in WebAssembly, because gradients are missing there.
 * These are added here.
 */

import * as tf from '@tensorflow/tfjs'

type FilterShape = [
  kernelHeight: number,
  kernelWidth: number,
  inChannels: number,
  outChannels: number,
]

/**
 * Gives the wasm backend gradients of convolutions that are convolutions themselves, which run
 * nearly at the CPU's full speed. tfjs has no filter gradient on wasm, so models with convolutions
 * could not be trained, and its input gradient is a plain loop.
 */
export function registerConvGradients(): void {
  if (tf.getKernel('Conv2DBackpropFilter', 'wasm')) return
  tf.registerKernel({
    kernelName: 'Conv2DBackpropFilter',
    backendName: 'wasm',
    kernelFunc: ({ inputs, attrs }) => {
      const { strides, pad, filterShape } = attrs as unknown as {
        strides: Strides
        pad: Padding
        filterShape: FilterShape
      }
      return tf.tidy(() =>
        computeFilterGradient(
          inputs.x as tf.Tensor4D,
          inputs.dy as tf.Tensor4D,
          toStride(strides),
          toPadding(pad),
          filterShape,
        ),
      )
    },
  })
  tf.unregisterKernel('Conv2DBackpropInput', 'wasm')
  tf.registerKernel({
    kernelName: 'Conv2DBackpropInput',
    backendName: 'wasm',
    kernelFunc: ({ inputs, attrs }) => {
      const { strides, pad, inputShape } = attrs as unknown as {
        strides: Strides
        pad: Padding
        inputShape: [number, number, number, number]
      }
      return tf.tidy(() =>
        computeInputGradient(
          inputs.dy as tf.Tensor4D,
          inputs.filter as tf.Tensor4D,
          toStride(strides),
          toPadding(pad),
          inputShape,
        ),
      )
    },
  })
}

type Strides = [number, number] | number
type Padding = number | 'valid'
const toStride = (strides: Strides) => (typeof strides === 'number' ? strides : strides[0])
const toPadding = (pad: Padding) => (pad === 'valid' ? 0 : pad)

/**
 * Computes the filter gradient. With x as [Cin, H, W, N] and dy as filters [Ho, Wo, N, Cout], a
 * valid convolution dilated by the stride gives [Cin, kh, kw, Cout].
 */
function computeFilterGradient(
  x: tf.Tensor4D,
  dy: tf.Tensor4D,
  stride: number,
  padding: number,
  [kernelHeight, kernelWidth, inChannels, outChannels]: FilterShape,
): tf.Tensor4D {
  const images = tf.transpose(
    padHeightAndWidth(x, padding, padding, padding, padding),
    [3, 1, 2, 0],
  )
  const filters = tf.transpose(dy, [1, 2, 0, 3])
  const gradient = tf.conv2d(images, filters, 1, 'valid', 'NHWC', stride)
  // If the padded size is not a multiple of the stride, the last rows and columns belong to no
  // filter position.
  const croppedGradient = tf.slice(
    gradient,
    [0, 0, 0, 0],
    [inChannels, kernelHeight, kernelWidth, outChannels],
  )
  return tf.transpose(croppedGradient, [1, 2, 0, 3])
}

/**
 * Computes the input gradient: a convolution of dy, spread out by the stride and padded to the full
 * overlap, with the filter rotated by 180 degrees and its in and out channels exchanged.
 */
function computeInputGradient(
  dy: tf.Tensor4D,
  filter: tf.Tensor4D,
  stride: number,
  padding: number,
  [, height, width]: number[],
): tf.Tensor4D {
  const [kernelHeight, kernelWidth] = filter.shape
  const rotatedFilter = tf.transpose(tf.reverse(filter, [0, 1]), [0, 1, 3, 2])
  const dilatedDy = dilate(dy, stride)
  // The result needs a row for each row of the input, so rows at the bottom that no filter position
  // reaches get more padding.
  const top = kernelHeight - 1 - padding
  const left = kernelWidth - 1 - padding
  const bottom = height + kernelHeight - 1 - top - dilatedDy.shape[1]
  const right = width + kernelWidth - 1 - left - dilatedDy.shape[2]
  return tf.conv2d(
    padHeightAndWidth(dilatedDy, top, bottom, left, right),
    rotatedFilter,
    1,
    'valid',
  )
}

/** Inserts stride - 1 zeros between neighboring rows and columns. */
function dilate(x: tf.Tensor4D, stride: number): tf.Tensor4D {
  if (stride === 1) return x
  const [batchSize, height, width, channels] = x.shape
  const withZeroColumns = tf.pad(x.reshape([batchSize * height, width, channels]), [
    [0, 0],
    [0, 0],
    [0, (stride - 1) * channels],
  ])
  const withZeroRows = tf.pad(
    withZeroColumns.reshape([batchSize, height, width * stride * channels]),
    [
      [0, 0],
      [0, 0],
      [0, (stride - 1) * width * stride * channels],
    ],
  )
  return withZeroRows
    .reshape([batchSize, height * stride, width * stride, channels])
    .slice(
      [0, 0, 0, 0],
      [batchSize, (height - 1) * stride + 1, (width - 1) * stride + 1, channels],
    ) as tf.Tensor4D
}

/** Pads height and width with zeros. A negative number cuts rows or columns off. */
function padHeightAndWidth(
  x: tf.Tensor4D,
  top: number,
  bottom: number,
  left: number,
  right: number,
): tf.Tensor4D {
  const countCut = (amount: number) => Math.max(0, -amount)
  const countAdded = (amount: number) => Math.max(0, amount)
  const [batchSize, height, width, channels] = x.shape
  const cropped =
    Math.min(top, bottom, left, right) < 0
      ? tf.slice(
          x,
          [0, countCut(top), countCut(left), 0],
          [
            batchSize,
            height - countCut(top) - countCut(bottom),
            width - countCut(left) - countCut(right),
            channels,
          ],
        )
      : x
  if (Math.max(top, bottom, left, right) <= 0) return cropped
  return tf.pad(cropped, [
    [0, 0],
    [countAdded(top), countAdded(bottom)],
    [countAdded(left), countAdded(right)],
    [0, 0],
  ])
}
