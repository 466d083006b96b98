import { getStrides, type Product, type ProductOperands } from './device.ts'

/** `Device.multiply` on arrays in main memory. Each result is summed in float64. */
export function multiplyArrays(
  { out, a, b, scale, addend, addendFactor }: ProductOperands<Float32Array | Float64Array>,
  products: readonly Product[],
): void {
  for (const { rows, columns, depth, factor = 1, ...layouts } of products) {
    const [outRow, outColumn] = getStrides(layouts.out, rows, columns)
    const [aRow, aColumn] = getStrides(layouts.a, rows, depth)
    const [bRow, bColumn] = getStrides(layouts.b, depth, columns)
    const sums = new Float64Array(columns)
    for (let i = 0; i < rows; i++) {
      sums.fill(0)
      for (let k = 0; k < depth; k++) {
        const left = a[layouts.a.offset + i * aRow + k * aColumn]
        for (let j = 0, at = layouts.b.offset + k * bRow; j < columns; j++, at += bColumn)
          sums[j] += left * b[at]
      }
      for (let j = 0, at = layouts.out.offset + i * outRow; j < columns; j++, at += outColumn)
        out[at] = scale * factor * sums[j] + (addendFactor && addendFactor * addend[at])
    }
  }
}
