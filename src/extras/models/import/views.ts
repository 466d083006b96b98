/*
 * ONNX computes with [batch, channels, height, width], and moves axes freely. The lab keeps the
 * batch first and the channels last. So a tensor of the file is a view of a wire (the output of a
 * step, which is a layer of the lab's graph): each of its axes is a list of strided dimensions of
 * the wire's memory. Transposing and reshaping only change the view, and memory is copied when an
 * operator needs another order than it finds. ResNets and ViTs need no copy at all.
 */

import {
  addGraphStep,
  computeProduct,
  type GraphStep,
  IMPORT_LIMITS,
  type LayerGraph,
  ModelBuilder,
} from '../../../engine/index.ts'
import { createImportError } from './constants.ts'

/**
 * One strided dimension of a wire's memory. Dimensions of size 1 are left out, so an axis may be
 * empty.
 */
export interface Dimension {
  size: number
  /** The stride within one example. It is infinite for the batch dimension. */
  stride: number
}

export interface View {
  /** The number of the step whose output this views. Steps count from 1, and 0 is the images. */
  wire: number
  axes: Dimension[][]
}

export const isBatchDimension = ({ stride }: Dimension): boolean =>
  stride === Number.POSITIVE_INFINITY
export const multiplySizes = (dimensions: Dimension[]): number =>
  computeProduct(dimensions.map(({ size }) => size))
export const getViewShape = ({ axes }: View): number[] => axes.map(multiplySizes)
export const createAxis = (size: number, stride: number): Dimension[] =>
  size > 1 ? [{ size, stride }] : []
export const sortByMemoryOrder = (dimensions: Dimension[]): Dimension[] =>
  dimensions.filter((dimension) => !isBatchDimension(dimension)).sort((a, b) => b.stride - a.stride)

/** Merges adjacent dimensions that are also contiguous in memory. */
function mergeContiguous(dimensions: Dimension[]): Dimension[] {
  const mergedDimensions: Dimension[] = []
  for (const { size, stride } of dimensions) {
    const last = mergedDimensions.at(-1)
    if (last?.stride === size * stride)
      mergedDimensions[mergedDimensions.length - 1] = { size: last.size * size, stride }
    else mergedDimensions.push({ size, stride })
  }
  return mergedDimensions
}

/** Divides dimensions into axes of these sizes, as a reshape does. */
export function regroupDimensions(dimensions: Dimension[], sizes: number[]): Dimension[][] {
  const remaining = mergeContiguous(dimensions)
  return sizes.map((size) => {
    const axis: Dimension[] = []
    for (let missingSize = size; missingSize > 1; missingSize = size / multiplySizes(axis)) {
      const next = remaining.shift()
      if (next && missingSize % next.size === 0) axis.push(next)
      else if (next && next.size % missingSize === 0 && !isBatchDimension(next)) {
        axis.push({ size: missingSize, stride: (next.stride * next.size) / missingSize })
        remaining.unshift({ size: next.size / missingSize, stride: next.stride })
      } else
        throw createImportError(
          `divides the batch, or mixes channels with positions, for the shape [${sizes}]`,
        )
    }
    return axis
  })
}

/** Returns a view with these axes, for a wire whose memory has their dimensions in this order. */
export function createView(wire: number, axes: Dimension[][], order: Dimension[]): View {
  const assignStride = (dimension: Dimension) =>
    isBatchDimension(dimension)
      ? dimension
      : { size: dimension.size, stride: multiplySizes(order.slice(order.indexOf(dimension) + 1)) }
  return { wire, axes: axes.map((axis) => axis.map(assignStride)) }
}

/** Views a channels-last wire as [batch, channels, height, width]. */
export const createImageView = (
  wire: number,
  batch: Dimension[],
  [height, width, channels]: number[],
): View => ({
  wire,
  axes: [
    batch,
    createAxis(channels, 1),
    createAxis(height, width * channels),
    createAxis(width, channels),
  ],
})

/** Collects the steps of a graph. Each is also added to a ModelBuilder, which infers its shape. */
export class StepWriter {
  private readonly steps: GraphStep[] = []
  private readonly builder: ModelBuilder
  /** The builder's node for each wire. */
  private readonly wires: number[]

  constructor(input: LayerGraph['input']) {
    this.builder = new ModelBuilder(input)
    this.wires = [this.builder.input]
  }

  /** Returns the step that produces a wire, or undefined for the images. */
  getStep(wire: number): GraphStep | undefined {
    return this.steps[wire - 1]
  }

  getShape(wire: number): number[] {
    return this.builder.shapeOf(this.wires[wire])
  }

  /** Appends a step, and returns its wire. */
  add(step: GraphStep): number {
    // The list still contains the steps that fused ones have replaced, so it may be several times
    // as long as the limit.
    if (this.steps.length > 4 * IMPORT_LIMITS.steps)
      throw createImportError(`is beyond the limit of ${IMPORT_LIMITS.steps} layers`)
    this.wires.push(addGraphStep(this.builder, step, this.wires))
    return this.steps.push(step)
  }

  /** Returns the input of a reshape step, and any other wire unchanged. */
  skipReshape(wire: number): number {
    const step = this.getStep(wire)
    return step?.op === 'reshape' ? step.from[0] : wire
  }

  reshape(wire: number, shape: number[]): number {
    const matchingWire = [wire, this.skipReshape(wire)].find(
      (candidate) => String(this.getShape(candidate)) === String(shape),
    )
    return matchingWire ?? this.add({ op: 'reshape', from: [this.skipReshape(wire)], shape })
  }

  /** Returns the same tensor, with its memory in this order of all its dimensions but the batch. */
  arrange(view: View, order: Dimension[]): View {
    const mergedDimensions = mergeContiguous(order)
    const storedDimensions = sortByMemoryOrder(mergedDimensions)
    const sizes = storedDimensions.map(({ size }) => size)
    const wire =
      mergedDimensions.length > 1
        ? this.add({
            op: 'transpose',
            from: [this.reshape(view.wire, sizes)],
            order: mergedDimensions.map((dimension) => storedDimensions.indexOf(dimension)),
          })
        : view.wire
    return createView(wire, view.axes, order)
  }

  /**
   * Returns the same tensor with these axes innermost in memory, in this order. With `asOneAxis`,
   * they form the last axis of its wire; otherwise they may span several trailing axes.
   */
  moveInnermost(view: View, axes: number[], asOneAxis = true): View {
    const inner = axes.flatMap((axis) => view.axes[axis])
    if (inner.some(isBatchDimension))
      throw createImportError('computes across the images of a batch')
    const outer = sortByMemoryOrder(
      view.axes.flat().filter((dimension) => !inner.includes(dimension)),
    )
    const arranged = this.arrange(view, [...outer, ...inner])
    const shape = this.getShape(arranged.wire)
    const hasFittingShape = shape.some(
      (_, firstAxis) =>
        computeProduct(shape.slice(firstAxis)) === multiplySizes(inner) &&
        (!asOneAxis || firstAxis === shape.length - 1),
    )
    if (hasFittingShape && (outer.length > 0 || !asOneAxis)) return arranged
    const flatShape =
      outer.length > 0 ? [multiplySizes(outer), multiplySizes(inner)] : [multiplySizes(inner)]
    return { ...arranged, wire: this.reshape(arranged.wire, flatShape) }
  }

  /** Returns the wire [height, width, channels] of a tensor [batch, channels, height, width]. */
  toChannelsLast(view: View): number {
    const [batch, ...imageAxes] = view.axes
    if (
      imageAxes.length !== 3 ||
      !batch.every(isBatchDimension) ||
      imageAxes.flat().some(isBatchDimension)
    )
      throw createImportError(
        `takes [${getViewShape(view)}]; allowed: [batch, channels, height, width]`,
      )
    const [channels, height, width] = imageAxes
    const axes = [height, width, channels]
    return this.reshape(this.arrange(view, axes.flat()).wire, axes.map(multiplySizes))
  }

  /**
   * Returns the wire of `other` in a memory order that is given in the dimensions of `reference`.
   * The two may differ in the size of `ownAxis`, whose place in the order is marked by 'own'.
   */
  arrangeLike(reference: View, order: (Dimension | 'own')[], other: View, ownAxis = -1): number {
    const counterpartsByAxis = reference.axes.map((axis, i) =>
      i === ownAxis
        ? [other.axes[i]]
        : regroupDimensions(
            other.axes[i],
            axis.map(({ size }) => size),
          ),
    )
    const findCounterpart = (dimension: Dimension | 'own') => {
      if (dimension === 'own') return counterpartsByAxis[ownAxis][0]
      const axis = reference.axes.findIndex((dimensions) => dimensions.includes(dimension))
      return counterpartsByAxis[axis][reference.axes[axis].indexOf(dimension)]
    }
    const otherOrder = order.flatMap(findCounterpart)
    if (otherOrder.some(isBatchDimension))
      throw createImportError('combines tensors whose batch is on different axes')
    return this.arrange(
      { wire: other.wire, axes: counterpartsByAxis.map((axis) => axis.flat()) },
      otherOrder,
    ).wire
  }

  /** Returns the steps on which the output depends, renumbered without gaps. */
  extractSteps(output: number): GraphStep[] {
    const neededWires = new Set([output])
    for (let wire = output; wire > 0; wire--)
      if (neededWires.has(wire))
        for (const input of this.steps[wire - 1].from) neededWires.add(input)
    const keptWires = [0, ...[...neededWires].filter((wire) => wire > 0).sort((a, b) => a - b)]
    const newNumbers = new Map(keptWires.map((wire, number) => [wire, number]))
    return keptWires.slice(1).map((wire) => ({
      ...this.steps[wire - 1],
      from: this.steps[wire - 1].from.map((input) => newNumbers.get(input) ?? 0),
    }))
  }
}

/**
 * Returns the dimensions before and after an axis in memory. An axis of size 1 counts as innermost.
 */
export function splitAroundAxis(
  view: View,
  axis: number,
): { outer: Dimension[]; inner: Dimension[] } {
  const axisDimensions = view.axes[axis]
  if (axisDimensions.some(isBatchDimension))
    throw createImportError('slices, pads or joins the batch')
  const others = sortByMemoryOrder(
    view.axes.flat().filter((dimension) => !axisDimensions.includes(dimension)),
  )
  const minStride = sortByMemoryOrder(axisDimensions).at(-1)?.stride ?? 0
  return {
    outer: others.filter(({ stride }) => stride > minStride),
    inner: others.filter(({ stride }) => stride < minStride),
  }
}

/** Returns the view of a wire [outer, size, inner], which is like `view` with one axis resized. */
export function resizeViewAxis(
  view: View,
  axis: number,
  size: number,
  wire: number,
  { outer, inner } = splitAroundAxis(view, axis),
): View {
  const axisDimensions = createAxis(size, 0)
  return createView(wire, view.axes.with(axis, axisDimensions), [
    ...outer,
    ...axisDimensions,
    ...inner,
  ])
}
