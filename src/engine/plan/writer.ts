/*
 * The builder with which rules.ts writes a plan, which is a list of operations over regions
 * (tensors). It does reverse-mode automatic differentiation: each use of a value *contributes* to
 * that value's gradient, and the writer keeps the running sums.
 */

import type { Mode, Parameter } from '../models/types.ts'
import { listRegions, type Operation, type Region } from './operations.ts'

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
  private regionCount = 0
  private readonly gradients = new Map<Region, Region>()
  /**
   * values whose gradient is not needed: images, and what is computed from them without trained
   * parameters
   */
  private readonly constants = new Set<Region>()
  /** tied parameters whose gradient a later layer has written */
  private readonly writtenTiedParameters = new Set<Parameter>()

  constructor(
    readonly batch: number,
    readonly purpose: Purpose,
    readonly mode: Mode,
  ) {}

  /** @param size number of floats for each image */
  createBatchRegion(name: string, size: number): Region {
    return this.createRegion(name, this.batch * size)
  }

  createRegion(name: string, size: number): Region {
    return { type: 'region', id: this.regionCount++, name, size }
  }

  emit(operation: Operation): void {
    this.operations.push(operation)
  }

  /** Marks a value as one that needs no gradient. */
  markConstant(value: Region): Region {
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
  getGradient(value: Region): Region | null {
    return this.gradients.get(value) ?? null
  }

  contribute(value: Region, contribution: Contribution): void {
    if (this.needsGradient(value)) this.gradients.set(value, contribution(this.getGradient(value)))
  }

  /** Contributes a gradient from an operation that cannot add to the previous sum itself. */
  contributeOperation(value: Region, createOperation: (gradient: Region) => Operation): void {
    this.contribute(value, (addend) => {
      const gradient = this.createRegion(`d ${value.name}`, value.size)
      this.emit(createOperation(gradient))
      return this.addToSum(gradient, addend)
    })
  }

  /**
   * Accumulates the gradients of tied parameters, which several layers share. An operation
   * overwrites the gradients of its parameters. So the gradient that later layers have written is
   * saved first, and added back afterwards.
   */
  accumulateTied(tiedParameters: Parameter[], writeGradients: () => void): void {
    const saveOperations = tiedParameters
      .filter((parameter) => this.writtenTiedParameters.has(parameter))
      .map((parameter) => ({
        op: 'tied-gradient' as const,
        parameter,
        savedGradient: this.createRegion(`d ${parameter.name}`, parameter.size),
      }))
    for (const operation of saveOperations) this.emit({ ...operation, adds: false })
    writeGradients()
    for (const operation of saveOperations) this.emit({ ...operation, adds: true })
    for (const parameter of tiedParameters) this.writtenTiedParameters.add(parameter)
  }

  /**
   * Returns the gradient of the input of the ReLU whose output is y. If a convolution computes dy,
   * and nothing else uses dy, that convolution applies the ReLU's mask itself, which saves a pass.
   */
  backThroughRelu(y: Region, dy: Region): Region {
    const [producer, ...readers] = this.operations.filter((operation) =>
      listRegions(operation).includes(dy),
    )
    const isShared = [...this.gradients].some(([value, gradient]) => gradient === dy && value !== y)
    if (producer.op === 'conv-input-gradient' && readers.length === 0 && !isShared) {
      producer.mask = y
      return dy
    }
    const dx = this.createRegion(`d ${y.name} before relu`, y.size)
    this.emit({ op: 'relu-gradient', y, dy, dx })
    return dx
  }

  /** Adds a gradient to the previous sum, if there is one. */
  addToSum(gradient: Region, addend: Region | null): Region {
    if (!addend) return gradient
    const y = this.createRegion(`${gradient.name} + ${addend.name}`, gradient.size)
    this.emit({ op: 'add', a: gradient, b: addend, y })
    return y
  }
}
