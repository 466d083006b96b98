// Copies and fills arrays.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

import { copyTo } from './lanes'

/** Copies a box with three axes, outermost first. Each has its number of values, and how many floats they are apart in x and in y. */
// biome-ignore format: one line
export function copyBox(x: usize, y: usize, planes: i32, planeX: i32, planeY: i32, rows: i32, rowX: i32, rowY: i32, count: i32, stepX: i32, stepY: i32): void {
  for (let plane = 0; plane < planes; plane++)
    for (let row = 0; row < rows; row++) {
      const from = x + ((<usize>(plane * planeX + row * rowX)) << 2)
      const to = y + ((<usize>(plane * planeY + row * rowY)) << 2)
      if (stepX === 1 && stepY === 1) copyTo(to, from, count)
      else for (let i = 0; i < count; i++) store<f32>(to + ((<usize>(i * stepY)) << 2), load<f32>(from + ((<usize>(i * stepX)) << 2)))
    }
}

export function fillWith(y: usize, value: f32, count: i32): void {
  if (value === 0) memory.fill(y, 0, (<usize>count) << 2)
  else for (let i = 0; i < count; i++) store<f32>(y + ((<usize>i) << 2), value)
}
