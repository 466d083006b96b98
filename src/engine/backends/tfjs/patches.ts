import * as tf from '@tensorflow/tfjs'

/**
 * Cuts images into patches: [N, H, W, C] -> [N, patches row by row, size size C]. With a shift
 * above 0, the image is stacked with its four shifted copies first, which gives 5 C channels.
 */
export function patches(x: tf.Tensor4D, size: number, shift: number): tf.Tensor3D {
  const stacked = shift > 0 ? tf.concat([x, ...createShiftedCopies(x, shift)], 3) : x
  const [count, height, width, channels] = stacked.shape
  const [rows, columns] = [height / size, width / size]
  // The pixels in a row of a patch are contiguous, so they can stay together.
  const patchGrid = tf.transpose(
    stacked.reshape([count * rows, size, columns, size * channels]),
    [0, 2, 1, 3],
  )
  return patchGrid.reshape([count, rows * columns, size * size * channels])
}

/**
 * Returns copies with the content moved down and right, down and left, up and right, and up and
 * left, filled with zeros.
 */
function createShiftedCopies(x: tf.Tensor4D, shift: number): tf.Tensor4D[] {
  const padded = tf.pad(x, [
    [0, 0],
    [shift, shift],
    [shift, shift],
    [0, 0],
  ])
  const cropAt = (row: number, column: number) => tf.slice(padded, [0, row, column, 0], x.shape)
  return [cropAt(0, 0), cropAt(0, 2 * shift), cropAt(2 * shift, 0), cropAt(2 * shift, 2 * shift)]
}
