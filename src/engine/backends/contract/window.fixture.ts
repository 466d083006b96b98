import type { WindowShape } from '../../plan/operations.ts'

/** A window over an image, with as much padding behind as in front, and `more` pixels. */
export type WindowCase = Omit<WindowShape, 'outHeight' | 'outWidth'> & { more?: number }

export function withOutputs<T extends WindowCase>({ more = 0, ...given }: T) {
  const side = (length: number, { kernel, stride, pad } = given.across ?? given) =>
    Math.floor((length + 2 * pad + more - kernel) / stride) + 1
  return { ...given, outHeight: side(given.height, given), outWidth: side(given.width) }
}

/**
 * Calls back for each tap of each window that is inside the image, with the numbers of the pixel
 * that it reads and of the output.
 */
export function forEachTap(
  shape: WindowShape,
  visit: (pixel: number, tap: number, output: number) => void,
): void {
  const { batch, height, width, outHeight, outWidth, kernel, stride, pad, across = shape } = shape
  for (let n = 0; n < batch; n++)
    for (let oy = 0; oy < outHeight; oy++)
      for (let ox = 0; ox < outWidth; ox++)
        for (let ky = 0; ky < kernel; ky++)
          for (let kx = 0; kx < across.kernel; kx++) {
            const [iy, ix] = [oy * stride + ky - pad, ox * across.stride + kx - across.pad]
            if (iy >= 0 && iy < height && ix >= 0 && ix < width)
              visit(
                (n * height + iy) * width + ix,
                ky * across.kernel + kx,
                (n * outHeight + oy) * outWidth + ox,
              )
          }
}
