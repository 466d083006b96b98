import { storeLanes } from './lanes'

/** Computes y, the largest value of each size x size square of x [batch, height, width, channels]. */
export function maxPool(x: usize, y: usize, batch: i32, height: i32, width: i32, channels: i32, size: i32): void {
  const outHeight = height / size
  const outWidth = width / size
  const pixel = (<usize>channels) << 2
  const line = <usize>width * pixel
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < outHeight; row++)
      for (let column = 0; column < outWidth; column++) {
        const corner = x + <usize>(n * height + row * size) * line + <usize>(column * size) * pixel
        for (let i = 0, from = corner; i < size; i++, from += line)
          for (let j = 0, at = from; j < size; j++, at += pixel) {
            const before = at === corner ? at : y
            // @widen
            for (let c = 0; c < channels; c += 4) {
              const k = (<usize>c) << 2
              const largest = f32x4.pmax(v128.load(before + k), v128.load(at + k))
              storeLanes(y + k, largest, channels - c)
            }
          }
        y += pixel
      }
}

/** Gives the gradient to the largest value of each square, or to the first of several. Values outside all squares get zero. */
export function maxPoolGradient(
  x: usize,
  y: usize,
  dy: usize,
  dx: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  size: i32,
): void {
  const outHeight = height / size
  const outWidth = width / size
  const pixel = (<usize>channels) << 2
  const line = <usize>width * pixel
  if (height % size || width % size) memory.fill(dx, 0, <usize>(batch * height) * line)
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < outHeight; row++)
      for (let column = 0; column < outWidth; column++) {
        const corner = <usize>(n * height + row * size) * line + <usize>(column * size) * pixel
        // @widen
        for (let c = 0; c < channels; c += 4) {
          const largest = v128.load(y + ((<usize>c) << 2))
          let left = v128.load(dy + ((<usize>c) << 2))
          for (let i = 0, from = corner + ((<usize>c) << 2); i < size; i++, from += line)
            for (let j = 0, at = from; j < size; j++, at += pixel) {
              const takes = f32x4.eq(v128.load(x + at), largest)
              storeLanes(dx + at, v128.and(left, takes), channels - c)
              left = v128.andnot(left, takes)
            }
        }
        y += pixel
        dy += pixel
      }
}

/** Computes y [batch, channels], the mean over the positions of x [batch, positions, channels]. */
export function meanPool(x: usize, y: usize, batch: i32, positions: i32, channels: i32): void {
  const share = f32x4.splat(<f32>positions)
  for (let n = 0; n < batch; n++)
    for (let c = 0; c < channels; c += 4) {
      let sum = f32x4.splat(0)
      for (let p = 0; p < positions; p++) sum = f32x4.add(sum, v128.load(x + ((<usize>((n * positions + p) * channels + c)) << 2)))
      storeLanes(y + ((<usize>(n * channels + c)) << 2), f32x4.div(sum, share), channels - c)
    }
}

export function meanPoolGradient(dy: usize, dx: usize, batch: i32, positions: i32, channels: i32): void {
  const share = f32x4.splat(<f32>positions)
  for (let n = 0; n < batch; n++)
    for (let p = 0; p < positions; p++)
      for (let c = 0; c < channels; c += 4) {
        const value = f32x4.div(v128.load(dy + ((<usize>(n * channels + c)) << 2)), share)
        storeLanes(dx + ((<usize>((n * positions + p) * channels + c)) << 2), value, channels - c)
      }
}
