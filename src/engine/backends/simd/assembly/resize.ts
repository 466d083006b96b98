// Resizes images by bicubic interpolation, with the coefficient -0.75 that PyTorch uses.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

function cubicWeight(distance: f32): f32 {
  const d = abs(distance)
  return d <= 1 ? (1.25 * d - 2.25) * d * d + 1 : ((d - 5) * d + 8) * d * -0.75 + 3
}

/**
 * Resizes `lines` lines from `inLength` to `outLength` values, and applies a factor and an offset.
 * `xLine` and `yLine` are the strides between lines, and `xValue` and `yValue` the strides between
 * the values of a line, all in floats.
 */
function resizeLines(
  x: usize,
  xLine: i32,
  xValue: i32,
  inLength: i32,
  y: usize,
  yLine: i32,
  yValue: i32,
  outLength: i32,
  lines: i32,
  factor: f32,
  offset: f32,
): void {
  for (let i = 0; i < outLength; i++) {
    const center: f32 = ((<f32>i + 0.5) * <f32>inLength) / <f32>outLength - 0.5
    for (let tap = 0; tap < 4; tap++) {
      const at = <i32>floor(center) + tap - 1
      const weight = factor * cubicWeight(center - <f32>at)
      let source = x + ((<usize>(max(0, min(inLength - 1, at)) * xValue)) << 2)
      let target = y + ((<usize>(i * yValue)) << 2)
      for (let line = 0; line < lines; line++) {
        store<f32>(target, (tap ? load<f32>(target) : offset) + weight * load<f32>(source))
        source += (<usize>xLine) << 2
        target += (<usize>yLine) << 2
      }
    }
  }
}

/** Computes one channel of y [batch, side, side, 3] from one of x [batch, height, width, channels]. Scratch is [height, side]. */
export function resizeChannel(
  x: usize,
  y: usize,
  batch: i32,
  height: i32,
  width: i32,
  channels: i32,
  side: i32,
  factor: f32,
  offset: f32,
  scratch: usize,
): void {
  for (let n = 0; n < batch; n++) {
    resizeLines(x, width * channels, channels, width, scratch, side, 1, side, height, 1, 0)
    resizeLines(scratch, 1, side, height, y, 3, 3 * side, side, side, factor, offset)
    x += (<usize>(height * width * channels)) << 2
    y += (<usize>(side * side * 3)) << 2
  }
}
