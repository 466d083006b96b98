/* Keeps the tables of matrix products on the GPU, so that a step need not upload them. */

import { type Device, getStrides, type Product } from '../../../base/device.ts'
import type { Block } from './pages.ts'
import { type GpuSpan, MAX_DISPATCH_FLOPS } from './schedule.ts'
import { toBits } from './shader.ts'
import { MIN_RESULTS_FOR_LARGE_TILES, vectorShaders } from './shaders.ts'

/** A run has about ten lists of products. Others are made by earlier runs, or by strange messages. */
const MAX_LISTS = 64

/** The products of one dispatch, with the words of `productFields`. */
interface ProductTable {
  shader: typeof vectorShaders.multiplySmall
  span: GpuSpan
  productCount: number
  tileCount: number
  flops: number
}

export class ProductTables {
  private readonly keys = new WeakMap<readonly Product[], string>()
  /** By the text of their products, so that workers share them. The oldest come first. */
  private readonly tablesByKey = new Map<string, ProductTable[]>()

  constructor(private readonly device: Pick<Device<Block>, 'allocate' | 'release' | 'write'>) {}

  get(products: readonly Product[]): ProductTable[] {
    const key = this.keys.get(products) ?? JSON.stringify(products)
    this.keys.set(products, key)
    const cached = this.tablesByKey.get(key)
    if (cached) return cached
    const tables = splitByWork(products).map((part) => this.upload(part))
    this.tablesByKey.set(key, tables)
    if (this.tablesByKey.size > MAX_LISTS) {
      const [[oldestKey, oldest]] = this.tablesByKey
      this.tablesByKey.delete(oldestKey)
      for (const { span } of oldest) this.device.release(span.storage)
    }
    return tables
  }

  private upload(products: readonly Product[]): ProductTable {
    const resultCount = products.reduce((sum, { rows, columns }) => sum + rows * columns, 0)
    const shader =
      vectorShaders[resultCount < MIN_RESULTS_FOR_LARGE_TILES ? 'multiplySmall' : 'multiplyLarge']
    let tileCount = 0
    const words = products.flatMap(({ rows, columns, depth, factor = 1, out, a, b }) => {
      const firstTile = tileCount
      tileCount += Math.ceil(rows / shader.tile) * Math.ceil(columns / shader.tile)
      return [
        ...[firstTile, rows, columns, depth, toBits(factor)],
        ...[out.offset, ...getStrides(out, rows, columns)],
        ...[a.offset, ...getStrides(a, rows, depth)],
        ...[b.offset, ...getStrides(b, depth, columns)],
      ]
    })
    const span = { storage: this.device.allocate(words.length), offset: 0, size: words.length }
    this.device.write(span, new Float32Array(Uint32Array.from(words).buffer))
    const flops = products.reduce((sum, product) => sum + countFlops(product), 0)
    return { shader, span, productCount: products.length, tileCount, flops }
  }
}

const countFlops = ({ rows, columns, depth }: Product) => 2 * rows * columns * depth

function splitByWork(products: readonly Product[]): Product[][] {
  let flops = 0
  const parts = Object.groupBy(products, (product) => {
    flops += countFlops(product)
    return Math.floor(flops / MAX_DISPATCH_FLOPS)
  })
  return Object.values(parts) as Product[][]
}
