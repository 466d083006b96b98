/*
 * Weight standardization (Qiao et al., arXiv 1903.10520): a convolution does not use its trained
 * filter w, but
 *
 *     c = w - mean(w)                  `center`
 *     s = c / sqrt(|c|^2 + epsilon)    `full`
 *
 * A centered filter ignores the mean of its inputs, which after a ReLU differs from shard to shard.
 * Filters get the norm 1, as in Brock et al. (arXiv 2101.08692), so that they keep the scale of
 * their inputs also where no normalization follows.
 *
 * Kernels know nothing of this: ../backends/standardized-runner.ts gives them plain weights.
 */

import type { Matrix, Product } from '../base/device.ts'
import type { Formula } from '../base/formula.ts'
import { sum } from '../base/sums.ts'
import type { Vector, VectorSpace } from '../base/vector.ts'
import type { Model, ModelExtras, Standardization } from './types.ts'

export const weightStandardizations = ['none', 'center', 'full'] as const

/** What the values of the setting `weightStandardization` do to each convolution. */
export const standardizationByName = {
  center: {},
  full: { epsilon: 1e-4 },
} satisfies Record<NonNullable<ModelExtras['weightStandardization']>, Standardization>

const constant: Formula = (_, value) => value
const multiplied: Formula = (m, a, b) => m.mul(a, b)
const inverseRoot: Formula = (m, squares, epsilon) => m.div(1, m.sqrt(m.add(squares, epsilon)))
/** The chain rule of c / |c|: (g - s <s, g>) / |c| */
const throughScaling: Formula = (m, g, s, dot, inverseNorm) =>
  m.mul(m.sub(g, m.mul(s, dot)), inverseNorm)

/** The weights of a convolution, with a filter in each column. */
type Filters = Matrix & Standardization

export function listStandardizedFilters({ nodes }: Model): Filters[] {
  const filters = nodes.flatMap(({ layer }) => {
    if (layer.op !== 'conv' || !layer.standardization) return []
    const { offset, size, shape } = layer.weight
    return [{ offset, rows: size / shape[3], columns: shape[3], ...layer.standardization }]
  })
  // Tied weights count once.
  return [...new Map(filters.map((matrix) => [matrix.offset, matrix])).values()]
}

/** The weights with which a model computes. */
export interface StandardizedWeights {
  values: Vector
  /** Turns a gradient with respect to `values` into one with respect to the trained parameters. */
  backpropagate(gradient: Vector): void
  dispose(): void
}

/** Standardizes all filters at once. Sums over a filter, and their copies, are products with ones. */
export class FilterStandardizer {
  private readonly ones: Vector
  private readonly centered: FilterProducts
  private readonly scaled: FilterProducts
  /** These two have a number for each filter. */
  private readonly perFilter: Vector
  private readonly epsilons: Vector

  constructor(
    private readonly space: VectorSpace,
    filters: readonly Filters[],
  ) {
    const scaledFilters = filters.filter(({ epsilon }) => epsilon !== undefined)
    this.centered = planProducts(filters, ({ rows }) => 1 / rows)
    this.scaled = planProducts(scaledFilters, () => 1)
    const upload = (values: Float32Array) => space.allocate(values.length).write(values)
    this.ones = upload(new Float32Array(Math.max(...filters.map(({ rows }) => rows))).fill(1))
    this.perFilter = space.zeros(sum(filters.map(({ columns }) => columns)))
    const epsilons = new Float32Array(this.perFilter.size).fill(1)
    epsilons.set(scaledFilters.flatMap(({ columns, epsilon }) => Array(columns).fill(epsilon)))
    this.epsilons = upload(epsilons)
  }

  standardize(parameters: Vector): StandardizedWeights {
    const values = this.center(this.space.allocate().set(parameters))
    if (this.scaled.sums.length === 0)
      return { values, backpropagate: (g) => this.center(g), dispose: () => values.dispose() }

    const inverseNorms = this.space.allocate()
    const squares = this.sumOverFilters(inverseNorms.assign(multiplied, values, values))
    this.copyToFilters(inverseNorms, squares.assign(inverseRoot, squares, this.epsilons), 1)
    values.assign(multiplied, values, inverseNorms)
    return {
      values,
      backpropagate: (g) => {
        const dots = this.space.allocate()
        this.copyToFilters(dots, this.sumOverFilters(dots.assign(multiplied, g, values)), 0)
        this.center(g.assign(throughScaling, g, values, dots, inverseNorms))
        dots.dispose()
      },
      dispose() {
        values.dispose()
        inverseNorms.dispose()
      },
    }
  }

  dispose(): void {
    for (const vector of [this.ones, this.perFilter, this.epsilons]) vector.dispose()
  }

  private center(v: Vector): Vector {
    const means = this.perFilter.multiply(this.ones, v, this.centered.sums)
    return v.multiply(this.ones, means, this.centered.copies, { scale: -1, addendFactor: 1 })
  }

  private sumOverFilters(v: Vector): Vector {
    return this.perFilter.multiply(this.ones, v, this.scaled.sums)
  }

  /** Gives all values of a filter that filter's number, and all other values `elsewhere`. */
  private copyToFilters(target: Vector, numbers: Vector, elsewhere: number): void {
    target.assign(constant, elsewhere).multiply(this.ones, numbers, this.scaled.copies)
  }
}

interface FilterProducts {
  /** From the filters to one number for each. */
  sums: Product[]
  /** From these numbers to each value of their filters. */
  copies: Product[]
}

function planProducts(
  filters: readonly Filters[],
  getFactor: (matrix: Matrix) => number,
): FilterProducts {
  const [sums, copies]: Product[][] = [[], []]
  const ones = { offset: 0 }
  let filterCount = 0
  for (const matrix of filters) {
    const { offset, rows, columns } = matrix
    const [weights, numbers] = [{ offset }, { offset: filterCount }]
    sums.push({
      rows: 1,
      columns,
      depth: rows,
      out: numbers,
      a: ones,
      b: weights,
      factor: getFactor(matrix),
    })
    copies.push({ rows, columns, depth: 1, out: weights, a: ones, b: numbers })
    filterCount += columns
  }
  return { sums, copies }
}
