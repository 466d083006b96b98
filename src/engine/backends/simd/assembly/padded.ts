// Images get a border of zeros, so that windows beyond their edge need no special case.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

/** Returns the number of floats in an image with its border. */
export function paddedSize(height: i32, width: i32, channels: i32, padding: i32): i32 {
  return (height + 2 * padding) * (width + 2 * padding) * channels
}

/** Copies an image [height, width, channels] into a border that already consists of zeros. */
export function padImage(x: usize, height: i32, width: i32, channels: i32, padding: i32, padded: usize): void {
  const pixelBytes = (<usize>channels) << 2
  const rowBytes = <usize>width * pixelBytes
  const paddedRowBytes = rowBytes + <usize>(2 * padding) * pixelBytes
  let to = padded + <usize>padding * (paddedRowBytes + pixelBytes)
  for (let i = 0; i < height; i++) {
    memory.copy(to, x, rowBytes)
    x += rowBytes
    to += paddedRowBytes
  }
}
