function mixed(h: u32): u32 {
  h = (h ^ (h >>> 16)) * 0x85ebca6b
  h = (h ^ (h >>> 13)) * 0xc2b2ae35
  return h ^ (h >>> 16)
}

/** Writes the 128 values of base/sketch.ts. */
export function sketch(out: usize, v: usize, count: i32, seed: u32): void {
  memory.fill(out, 0, 512)
  const toSign = i32x4(1 << 31, 1 << 30, 1 << 29, 1 << 28)
  let ofRow: u32 = 0
  for (let i = 0; i < count; i += 4) {
    if ((i & 127) === 0) ofRow = mixed(seed + (i >> 7))
    const signs = v128.and(i32x4.mul(i32x4.splat(mixed(ofRow + (i >> 2))), toSign), i32x4.splat(1 << 31))
    let four = v128.xor(v128.load(v + ((<usize>i) << 2)), signs)
    if (count - i < 4) four = v128.and(four, i32x4.lt_s(i32x4(0, 1, 2, 3), i32x4.splat(count - i)))
    const bucket = out + (((i + 4 * ofRow) & 127) << 2)
    v128.store(bucket, f32x4.add(v128.load(bucket), four))
  }
}
