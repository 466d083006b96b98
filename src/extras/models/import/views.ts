/*
 * ONNX computes with [batch, channels, height, width], and moves axes freely. The lab keeps the
 * batch first and the channels last. So a tensor of the file is a view of a step's output: each of
 * its axes is a list of strided dimensions of that memory. Transposing and reshaping only change
 * the view, and memory is copied when an operator needs another order than it finds. ResNets and
 * ViTs need no copy at all.
 */

import {
  addGraphStep,
  computeProduct,
  type GraphStep,
  IMPORT_LIMITS,
  type LayerGraph,
  ModelBuilder,
} from '../../../engine/index.ts'
import { unsupported } from './constants.ts'

/** Dimensions of size 1 are left out. */
export interface Dimension {
  size: number
  /** within one example; infinite for the batch */
  stride: number
}

export interface View {
  /** the number of a step */
  wire: number
  axes: Dimension[][]
}

export const isBatch = ({ stride }: Dimension): boolean => stride === Number.POSITIVE_INFINITY
export const sizeOf = (dimensions: Dimension[]): number =>
  computeProduct(dimensions.map(({ size }) => size))
export const shapeOf = ({ axes }: View): number[] => axes.map(sizeOf)
export const axisOf = (size: number, stride: number): Dimension[] =>
  size > 1 ? [{ size, stride }] : []
export const inMemoryOrder = (dimensions: Dimension[]): Dimension[] =>
  dimensions.filter((one) => !isBatch(one)).sort((a, b) => b.stride - a.stride)

/** Joins neighbors that are also neighbors in memory. */
function merged(dimensions: Dimension[]): Dimension[] {
  const runs: Dimension[] = []
  for (const { size, stride } of dimensions) {
    const last = runs.at(-1)
    if (last?.stride === size * stride) runs[runs.length - 1] = { size: last.size * size, stride }
    else runs.push({ size, stride })
  }
  return runs
}

/** Divides dimensions into axes of these sizes, as a reshape does. */
export function regrouped(dimensions: Dimension[], sizes: number[]): Dimension[][] {
  const left = merged(dimensions)
  return sizes.map((size) => {
    const axis: Dimension[] = []
    for (let wanted = size; wanted > 1; wanted = size / sizeOf(axis)) {
      const next = left.shift()
      if (next && wanted % next.size === 0) axis.push(next)
      else if (next && next.size % wanted === 0 && !isBatch(next)) {
        axis.push({ size: wanted, stride: (next.stride * next.size) / wanted })
        left.unshift({ size: next.size / wanted, stride: next.stride })
      } else
        throw unsupported(
          `divides the batch, or mixes channels with positions, for the shape [${sizes}]`,
        )
    }
    return axis
  })
}

/** The view with these axes of a wire whose memory has their dimensions in this order. */
export function viewOf(wire: number, axes: Dimension[][], order: Dimension[]): View {
  const strided = (one: Dimension) =>
    isBatch(one) ? one : { size: one.size, stride: sizeOf(order.slice(order.indexOf(one) + 1)) }
  return { wire, axes: axes.map((axis) => axis.map(strided)) }
}

/** The view of a channels-last wire as [batch, channels, height, width]. */
export const imageView = (
  wire: number,
  batch: Dimension[],
  [height, width, channels]: number[],
): View => ({
  wire,
  axes: [batch, axisOf(channels, 1), axisOf(height, width * channels), axisOf(width, channels)],
})

/** Writes the steps of a graph. A builder follows them, to know their shapes. */
export class StepWriter {
  private readonly steps: GraphStep[] = []
  private readonly g: ModelBuilder
  private readonly wires: number[]

  constructor(input: LayerGraph['input']) {
    this.g = new ModelBuilder(input)
    this.wires = [this.g.input]
  }

  /** Undefined for the images. */
  stepAt(wire: number): GraphStep | undefined {
    return this.steps[wire - 1]
  }

  shapeAt(wire: number): number[] {
    return this.g.shapeOf(this.wires[wire])
  }

  add(step: GraphStep): number {
    // Steps that were replaced by fused ones are still counted.
    if (this.steps.length > 4 * IMPORT_LIMITS.steps)
      throw unsupported(`is beyond the limit of ${IMPORT_LIMITS.steps} layers`)
    this.wires.push(addGraphStep(this.g, step, this.wires))
    return this.steps.push(step)
  }

  /** The wire whose memory this one only gives another shape. */
  source(wire: number): number {
    const step = this.stepAt(wire)
    return step?.op === 'reshape' ? step.from[0] : wire
  }

  reshaped(wire: number, shape: number[]): number {
    const same = [wire, this.source(wire)].find(
      (one) => String(this.shapeAt(one)) === String(shape),
    )
    return same ?? this.add({ op: 'reshape', from: [this.source(wire)], shape })
  }

  /** Returns the same tensor, with its memory in this order of all its dimensions but the batch. */
  laidOut(view: View, order: Dimension[]): View {
    const runs = merged(order)
    const stored = inMemoryOrder(runs)
    const sizes = stored.map(({ size }) => size)
    const wire =
      runs.length > 1
        ? this.add({
            op: 'transpose',
            from: [this.reshaped(view.wire, sizes)],
            order: runs.map((run) => stored.indexOf(run)),
          })
        : view.wire
    return viewOf(wire, view.axes, order)
  }

  /**
   * Returns the same tensor with these axes last in memory, in this order. They are the last axis
   * of its wire, or several of the last.
   */
  innermost(view: View, axes: number[], asOne = true): View {
    const inner = axes.flatMap((axis) => view.axes[axis])
    if (inner.some(isBatch)) throw unsupported('computes across the images of a batch')
    const outer = inMemoryOrder(view.axes.flat().filter((one) => !inner.includes(one)))
    const laid = this.laidOut(view, [...outer, ...inner])
    const shape = this.shapeAt(laid.wire)
    const fits = shape.some(
      (_, first) =>
        computeProduct(shape.slice(first)) === sizeOf(inner) &&
        (!asOne || first === shape.length - 1),
    )
    return fits && (outer.length > 0 || !asOne)
      ? laid
      : {
          ...laid,
          wire: this.reshaped(laid.wire, [
            ...(outer.length > 0 ? [sizeOf(outer)] : []),
            sizeOf(inner),
          ]),
        }
  }

  /** Returns the wire [height, width, channels] of a tensor [batch, channels, height, width]. */
  image(view: View): number {
    const [batch, ...own] = view.axes
    if (own.length !== 3 || !batch.every(isBatch) || own.flat().some(isBatch))
      throw unsupported(`takes [${shapeOf(view)}]; allowed: [batch, channels, height, width]`)
    const axes = [own[1], own[2], own[0]]
    return this.reshaped(this.laidOut(view, axes.flat()).wire, axes.map(sizeOf))
  }

  /**
   * Returns the wire of `other` with the memory order of `model`. They differ at most in the size
   * of one axis, whose place is given.
   */
  laidOutLike(model: View, order: (Dimension | 'own')[], other: View, ownAxis = -1): number {
    const parts = model.axes.map((axis, i) =>
      i === ownAxis
        ? [other.axes[i]]
        : regrouped(
            other.axes[i],
            axis.map(({ size }) => size),
          ),
    )
    const partOf = (one: Dimension | 'own') => {
      const axis =
        one === 'own' ? ownAxis : model.axes.findIndex((dimensions) => dimensions.includes(one))
      return parts[axis][one === 'own' ? 0 : model.axes[axis].indexOf(one)]
    }
    const wanted = order.flatMap(partOf)
    if (wanted.some(isBatch)) throw unsupported('combines tensors whose batch is on different axes')
    return this.laidOut({ wire: other.wire, axes: parts.map((axis) => axis.flat()) }, wanted).wire
  }

  /** The steps on which the output depends, numbered anew. */
  stepsFor(output: number): GraphStep[] {
    const needed = new Set([output])
    for (let wire = output; wire > 0; wire--)
      if (needed.has(wire)) for (const input of this.steps[wire - 1].from) needed.add(input)
    const kept = [0, ...[...needed].filter((wire) => wire > 0).sort((a, b) => a - b)]
    const numbers = new Map(kept.map((wire, number) => [wire, number]))
    return kept.slice(1).map((wire) => ({
      ...this.steps[wire - 1],
      from: this.steps[wire - 1].from.map((input) => numbers.get(input) ?? 0),
    }))
  }
}

/**
 * The dimensions that come before and after an axis in memory. One of size 1 counts as the last.
 */
export function around(view: View, axis: number): { outer: Dimension[]; inner: Dimension[] } {
  const own = view.axes[axis]
  if (own.some(isBatch)) throw unsupported('slices, pads or joins the batch')
  const others = inMemoryOrder(view.axes.flat().filter((one) => !own.includes(one)))
  const least = inMemoryOrder(own).at(-1)?.stride ?? 0
  return {
    outer: others.filter(({ stride }) => stride > least),
    inner: others.filter(({ stride }) => stride < least),
  }
}

/** The view of a wire [outer, size, inner], in which one axis has a new size. */
export function resized(
  view: View,
  axis: number,
  size: number,
  wire: number,
  { outer, inner } = around(view, axis),
): View {
  const own = axisOf(size, 0)
  return viewOf(wire, view.axes.with(axis, own), [...outer, ...own, ...inner])
}
