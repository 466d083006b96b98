// Layers that turn an image into a vision transformer's tokens, and that copy ranges of columns.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { add } from './arithmetic'
import { addScaled } from './vector'

/**
 * Cuts x [batch, height, width, channels] into patches of `size` x `size` pixels, and writes them
 * to y [batch, patches, features]. With a shift, the features also include four shifted copies of
 * x.
 */
export function extractPatches(x: usize, y: usize, batch: i32, height: i32, width: i32, channels: i32, size: i32, shift: i32): void {
  const copies = shift === 0 ? 1 : 5
  for (let n = 0; n < batch; n++)
    for (let top = 0; top < height; top += size)
      for (let left = 0; left < width; left += size)
        for (let row = top; row < top + size; row++)
          for (let column = left; column < left + size; column++)
            for (let copy = 0; copy < copies; copy++) {
              // The copies have their content moved down and right, down and left, up and right, and up and left.
              const r = row - (copy === 0 ? 0 : copy < 3 ? shift : -shift)
              const c = column - (copy === 0 ? 0 : copy & 1 ? shift : -shift)
              const isInside = r >= 0 && r < height && c >= 0 && c < width
              let from = x + ((<usize>(((n * height + r) * width + c) * channels)) << 2)
              for (let end = y + ((<usize>channels) << 2); y < end; y += 4) {
                store<f32>(y, isInside ? load<f32>(from) : 0)
                from += 4
              }
            }
}

/** Puts the class token in front of x [batch, rows, columns], and adds a position embedding to each row. */
export function addClassToken(x: usize, classToken: usize, position: usize, y: usize, batch: i32, rows: i32, columns: i32): void {
  const row = (<usize>columns) << 2
  for (let n = 0; n < batch; n++) {
    add(classToken, position, y, columns)
    add(x, position + row, y + row, rows * columns)
    x += <usize>rows * row
    y += <usize>(rows + 1) * row
  }
}

/** Computes the gradients of class token and positions, and dx unless it is 0. `rows` and `columns` are those of x. */
export function classTokenGradient(
  dy: usize,
  classGradient: usize,
  positionGradient: usize,
  dx: usize,
  batch: i32,
  rows: i32,
  columns: i32,
): void {
  const row = (<usize>columns) << 2
  const imageBytes = <usize>(rows + 1) * row
  memory.copy(positionGradient, dy, imageBytes)
  for (let n = 1; n < batch; n++) add(positionGradient, dy + <usize>n * imageBytes, positionGradient, (rows + 1) * columns)
  memory.copy(classGradient, positionGradient, row)
  if (!dx) return
  for (let n = 0; n < batch; n++) memory.copy(dx + <usize>n * (imageBytes - row), dy + <usize>n * imageBytes + row, imageBytes - row)
}

/**
 * Computes y [rows, outColumns] = addend (or zero) + factor x [rows, inColumns], whose columns move
 * right by `shift`. After that shift, the narrower of the two matrices must lie within the wider.
 */
export function shiftColumns(x: usize, addend: usize, y: usize, rows: i32, inColumns: i32, outColumns: i32, shift: i32, factor: f32): void {
  if (addend) memory.copy(y, addend, (<usize>(rows * outColumns)) << 2)
  else memory.fill(y, 0, (<usize>(rows * outColumns)) << 2)
  for (let r = 0; r < rows; r++)
    addScaled(
      y + ((<usize>(r * outColumns + max(0, shift))) << 2),
      factor,
      x + ((<usize>(r * inColumns + max(0, -shift))) << 2),
      min(inColumns, outColumns),
    )
}
