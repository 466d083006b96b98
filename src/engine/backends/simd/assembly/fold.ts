// Folds BatchNorm with constant statistics into a convolution, whose filter is [rows, channels]. `Fold` in plan/operations.ts has the formulas.
// Statistics are those of normalization.ts, and `factors` is scratch for one float per channel, and three more.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { broadcast, sumPositions } from './arithmetic'

export function fold(
  filter: usize,
  scale: usize,
  bias: usize,
  statistics: usize,
  foldedFilter: usize,
  foldedBias: usize,
  rows: i32,
  channels: i32,
  factors: usize,
): void {
  for (let at: usize = 0; at < (<usize>channels) << 2; at += 4) {
    const factor = load<f32>(scale + at) * load<f32>(statistics + 2 * at, 4)
    store<f32>(factors + at, factor)
    store<f32>(foldedBias + at, load<f32>(bias + at) - factor * load<f32>(statistics + 2 * at))
  }
  broadcast(true, filter, factors, foldedFilter, 1, rows, channels)
}

export function foldGradient(
  filter: usize,
  scale: usize,
  statistics: usize,
  dFilter: usize,
  dScale: usize,
  dBias: usize,
  dShift: usize,
  rows: i32,
  channels: i32,
  factors: usize,
): void {
  sumPositions(filter, dFilter, dScale, 1, rows, channels)
  for (let at: usize = 0; at < (<usize>channels) << 2; at += 4) {
    const inverse = load<f32>(statistics + 2 * at, 4)
    store<f32>(factors + at, load<f32>(scale + at) * inverse)
    store<f32>(dScale + at, inverse * (load<f32>(dScale + at) - load<f32>(statistics + 2 * at) * load<f32>(dBias + at)))
  }
  if (dShift) broadcast(true, dBias, factors, dShift, 1, 1, channels)
  broadcast(true, dFilter, factors, dFilter, 1, rows, channels)
}
