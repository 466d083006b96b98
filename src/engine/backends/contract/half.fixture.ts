/** digits of a float16 behind its first one */
const DIGITS = 10
const [SMALLEST, LARGEST] = [-14, 15]

/** Returns the bits of the float16 that is nearest to a value. */
export function toFloat16Bits(value: number): number {
  const size = Math.abs(value)
  const exponent = Math.min(Math.max(Math.floor(Math.log2(size)), SMALLEST), LARGEST)
  // Rounding up to the next power of two carries over into the exponent.
  const bits = (exponent - SMALLEST) * 2 ** DIGITS + Math.round(size / 2 ** (exponent - DIGITS))
  return (value < 0 ? 0x8000 : 0) + Math.min(bits, 0x7c00)
}

export function fromFloat16Bits(bits: number): number {
  const [sign, exponent, digits] = [bits >> 15 ? -1 : 1, (bits >> DIGITS) & 31, bits & 1023]
  if (exponent > LARGEST - SMALLEST + 1)
    return digits === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN
  const first = exponent === 0 ? 0 : 2 ** DIGITS
  return sign * (first + digits) * 2 ** (Math.max(exponent, 1) - 1 + SMALLEST - DIGITS)
}
