// Input layers for images: decoding stored bytes with their augmentation, and whitening.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

/**
 * Computes x [batch, height, width, channels] from stored bytes. `crops` has three bytes for each
 * image (stored-images.ts): its shift in rows, its shift in columns, and flags (1 mirrors it, 2
 * pads it by reflection instead of with black). `table` [channels, 256] has the float that each
 * byte stands for.
 */
export function decodeImages(bytes: usize, crops: usize, table: usize, x: usize, batch: i32, height: i32, width: i32, channels: i32): void {
  for (let n = 0; n < batch; n++) {
    const down = <i32>load<i8>(crops)
    const right = <i32>load<i8>(crops, 1)
    const flags = <i32>load<i8>(crops, 2)
    const isMirrored = (flags & 1) !== 0
    const reflects = (flags & 2) !== 0
    crops += 3
    for (let row = 0; row < height; row++)
      for (let column = 0; column < width; column++) {
        let r = row + down
        let c = (isMirrored ? width - 1 - column : column) + right
        if (reflects) {
          r = reflect(r, height)
          c = reflect(c, width)
        }
        const isInside = r >= 0 && r < height && c >= 0 && c < width
        let from = bytes + <usize>(((n * height + r) * width + c) * channels)
        let values = table
        for (let end = x + ((<usize>channels) << 2); x < end; x += 4) {
          const byte = isInside ? <usize>load<u8>(from++) : 0
          store<f32>(x, load<f32>(values + (byte << 2)))
          values += 256 << 2
        }
      }
  }
}

/** Returns the position inside that is as far from the edge as this one is outside. */
function reflect(position: i32, size: i32): i32 {
  return max(0, size - 1 - abs(size - 1 - abs(position)))
}

/**
 * Computes y [batch, height, width, outChannels] as a convolution of x with filters [2, 2,
 * channels, outChannels]. The window's lower right corner is at the output pixel. `outChannels`
 * must be a multiple of 4. Beyond the edge, pixels are the same as at the edge.
 */
export function whiten(x: usize, filters: usize, y: usize, batch: i32, height: i32, width: i32, channels: i32, outChannels: i32): void {
  const pixelBytes = (<usize>channels) << 2
  const outPixelBytes = (<usize>outChannels) << 2
  for (let n = 0; n < batch; n++)
    for (let row = 0; row < height; row++)
      for (let column = 0; column < width; column++) {
        const lowerRow = x + <usize>((n * height + row) * width) * pixelBytes
        const upperRow = row > 0 ? lowerRow - <usize>width * pixelBytes : lowerRow
        const left = <usize>max(column - 1, 0) * pixelBytes
        const right = <usize>column * pixelBytes
        for (let o: usize = 0; o < outPixelBytes; o += 16) {
          let sum = f32x4.splat(0)
          let from = filters + o
          for (let corner = 0; corner < 4; corner++) {
            const at = (corner < 2 ? upperRow : lowerRow) + (corner & 1 ? right : left)
            for (let c: usize = 0; c < pixelBytes; c += 4) {
              sum = f32x4.add(sum, f32x4.mul(v128.load32_splat(at + c), v128.load(from)))
              from += outPixelBytes
            }
          }
          v128.store(y + o, sum)
        }
        y += outPixelBytes
      }
}
