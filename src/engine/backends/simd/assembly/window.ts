// The shape of the image and the window that the kernels of pool.ts, depthwise.ts and taps.ts work on. It is set before each of their calls, which
// spares every function twelve arguments. A tap is a place in the window, and pixels are numbered through the whole batch.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

export let batch: i32 = 0
export let height: i32 = 0
export let width: i32 = 0
export let channels: i32 = 0
export let outHeight: i32 = 0
export let outWidth: i32 = 0
export let kernelY: i32 = 0
export let strideY: i32 = 0
export let padY: i32 = 0
export let kernelX: i32 = 0
export let strideX: i32 = 0
export let padX: i32 = 0

// biome-ignore format: one line
export function setWindow(n: i32, h: i32, w: i32, c: i32, outH: i32, outW: i32, ky: i32, sy: i32, py: i32, kx: i32, sx: i32, px: i32): void {
  batch = n
  height = h
  width = w
  channels = c
  outHeight = outH
  outWidth = outW
  kernelY = ky
  strideY = sy
  padY = py
  kernelX = kx
  strideX = sx
  padX = px
}

/** the most output pixels that `listPixels` takes */
export const MAX_LISTED_PIXELS: i32 = 128

/**
 * Lists pairs of addresses: for the output pixels from `first` on, the pixel of x that a tap reads, and the pixel of y itself. Those whose tap is in
 * the padding are left out. @returns the number of pairs
 */
export function listPixels(tap: i32, first: i32, x: usize, y: usize, outChannels: i32, list: usize): i32 {
  const end = min(first + MAX_LISTED_PIXELS, batch * outHeight * outWidth)
  const down = tap / kernelX - padY
  const right = (tap % kernelX) - padX
  let column = first % outWidth
  let row = (first / outWidth) % outHeight
  let n = first / outWidth / outHeight
  let count = 0
  for (let i = first; i < end; i++) {
    const inRow = row * strideY + down
    const inColumn = column * strideX + right
    // As unsigned numbers, negative positions are too large, so one comparison checks both edges.
    if (<u32>inRow < <u32>height && <u32>inColumn < <u32>width)
      setPair(list, count++, pixelAddress(x, (n * height + inRow) * width + inColumn, channels), pixelAddress(y, i, outChannels))
    if (++column < outWidth) continue
    column = 0
    if (++row < outHeight) continue
    row = 0
    n++
  }
  return count
}

/** Writes the addresses a and b as one entry of the list. An entry has 8 bytes. */
export function setPair(list: usize, index: i32, a: usize, b: usize): void {
  store<usize>(list + ((<usize>index) << 3), a)
  store<usize>(list + ((<usize>index) << 3), b, 4)
}

/** Returns the address of a pixel, where `floats` is the number of channels of each pixel. */
export function pixelAddress(pixels: usize, index: i32, floats: i32): usize {
  return pixels + ((<usize>(index * floats)) << 2)
}
