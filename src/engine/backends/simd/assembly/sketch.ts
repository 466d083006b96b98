// A count sketch: a short random projection of a vector, from which distances between workers' models are
// estimated.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

function mixBits(h: u32): u32 {
  h = (h ^ (h >>> 16)) * 0x85ebca6b
  h = (h ^ (h >>> 13)) * 0xc2b2ae35
  return h ^ (h >>> 16)
}

/** Adds each entry of v, with a pseudorandom sign, to one of the 128 buckets in `out`, as base/sketch.ts does. */
export function sketch(out: usize, v: usize, count: i32, seed: u32): void {
  memory.fill(out, 0, 512)
  const signShifts = i32x4(1 << 31, 1 << 30, 1 << 29, 1 << 28)
  let rowHash: u32 = 0
  for (let i = 0; i < count; i += 4) {
    if ((i & 127) === 0) rowHash = mixBits(seed + (i >> 7))
    const signs = v128.and(i32x4.mul(i32x4.splat(mixBits(rowHash + (i >> 2))), signShifts), i32x4.splat(1 << 31))
    let lanes = v128.xor(v128.load(v + ((<usize>i) << 2)), signs)
    if (count - i < 4) lanes = v128.and(lanes, i32x4.lt_s(i32x4(0, 1, 2, 3), i32x4.splat(count - i)))
    const bucket = out + (((i + 4 * rowHash) & 127) << 2)
    v128.store(bucket, f32x4.add(v128.load(bucket), lanes))
  }
}
