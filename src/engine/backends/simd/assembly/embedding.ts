// Token and position embeddings of a language model. Token ids are stored as floats.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

import { add } from './arithmetic'
import { addTo } from './lanes'

/** Computes y [batch, rows, columns]: the embedding of each token in x [batch, rows], with that of its position added. */
export function embedding(x: usize, token: usize, position: usize, y: usize, batch: i32, rows: i32, columns: i32): void {
  const row = (<usize>columns) << 2
  for (let n = 0; n < batch; n++)
    for (let r = 0; r < rows; r++) {
      add(token + <usize>load<f32>(x) * row, position + <usize>r * row, y, columns)
      x += 4
      y += row
    }
}

/** Computes the gradients of tokens [vocabulary, columns] and positions [rows, columns], which add up in the order of the batch. */
export function embeddingGradient(
  x: usize,
  dy: usize,
  tokenGradient: usize,
  positionGradient: usize,
  vocabulary: i32,
  batch: i32,
  rows: i32,
  columns: i32,
): void {
  const row = (<usize>columns) << 2
  memory.fill(tokenGradient, 0, <usize>vocabulary * row)
  memory.fill(positionGradient, 0, <usize>rows * row)
  for (let n = 0; n < batch; n++) {
    addTo(positionGradient, dy, rows * columns)
    for (let r = 0; r < rows; r++) {
      addTo(tokenGradient + <usize>load<f32>(x) * row, dy, columns)
      x += 4
      dy += row
    }
  }
}
