import type { Mode, Parameter } from '../models/types.ts'
import { type Operation, type Region, regionsOf } from './operations.ts'

/**
 * What a plan computes: loss and gradient, the same with the gradient of the images, loss and
 * accuracy, or only the output of the last node. For `calibration`, each BatchNorm also measures
 * the statistics of its input, before it normalizes with its running ones.
 */
export type Purpose = 'gradient' | 'image-gradient' | 'evaluation' | 'logits' | 'calibration'

/**
 * Adds a gradient to the sum so far for the same value (null: nothing yet), and returns the region
 * with the new sum.
 */
export type Contribution = (addend: Region | null) => Region

/** Writes a plan: creates regions, appends operations, and adds up the gradients of values. */
export class PlanWriter {
  readonly operations: Operation[] = []
  private regions = 0
  private readonly gradients = new Map<Region, Region>()
  /**
   * values whose gradient is not needed: images, and what is computed from them without trained
   * parameters
   */
  private readonly constants = new Set<Region>()
  /** tied parameters whose gradient a later layer has written */
  private readonly begun = new Set<Parameter>()

  constructor(
    readonly batch: number,
    readonly purpose: Purpose,
    readonly mode: Mode,
  ) {}

  /** @param size number of floats for each image */
  perImage(name: string, size: number): Region {
    return this.region(name, this.batch * size)
  }

  region(name: string, size: number): Region {
    return { type: 'region', id: this.regions++, name, size }
  }

  emit(operation: Operation): void {
    this.operations.push(operation)
  }

  /** Marks a value as one that needs no gradient. */
  constant(value: Region): Region {
    this.constants.add(value)
    return value
  }

  needsGradient(value: Region): boolean {
    return !this.constants.has(value)
  }

  /**
   * Returns the gradient of a value. It is complete when all operations that use the value have
   * contributed.
   */
  gradientOf(value: Region): Region | null {
    return this.gradients.get(value) ?? null
  }

  contribute(value: Region, contribution: Contribution): void {
    if (this.needsGradient(value)) this.gradients.set(value, contribution(this.gradientOf(value)))
  }

  /** Contributes a gradient from an operation that cannot add to the previous sum itself. */
  contributeBy(value: Region, operation: (gradient: Region) => Operation): void {
    this.contribute(value, (addend) => {
      const gradient = this.region(`d ${value.name}`, value.size)
      this.emit(operation(gradient))
      return this.sum(gradient, addend)
    })
  }

  /**
   * Operations overwrite the gradients of their parameters. So what other layers have given to tied
   * ones is put aside, and added afterwards.
   */
  accumulating(tied: Parameter[], write: () => void): void {
    const aside = tied
      .filter((parameter) => this.begun.has(parameter))
      .map((parameter) => ({
        op: 'tied-gradient' as const,
        parameter,
        aside: this.region(`d ${parameter.name}`, parameter.size),
      }))
    for (const operation of aside) this.emit({ ...operation, adds: false })
    write()
    for (const operation of aside) this.emit({ ...operation, adds: true })
    for (const parameter of tied) this.begun.add(parameter)
  }

  /**
   * Returns the gradient before the ReLU that has written y. A convolution that computes dy for y
   * alone masks it on the way, which saves a pass.
   */
  beforeRelu(y: Region, dy: Region): Region {
    const [writer, ...readers] = this.operations.filter((operation) =>
      regionsOf(operation).includes(dy),
    )
    const isShared = [...this.gradients].some(([value, gradient]) => gradient === dy && value !== y)
    if (writer.op === 'conv-input-gradient' && readers.length === 0 && !isShared) {
      writer.mask = y
      return dy
    }
    const dx = this.region(`d ${y.name} before relu`, y.size)
    this.emit({ op: 'relu-gradient', y, dy, dx })
    return dx
  }

  /** Adds a gradient to the previous sum, if there is one. */
  sum(gradient: Region, addend: Region | null): Region {
    if (!addend) return gradient
    const y = this.region(`${gradient.name} + ${addend.name}`, gradient.size)
    this.emit({ op: 'add', a: gradient, b: addend, y })
    return y
  }
}
