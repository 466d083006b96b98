/*
 * Slices, padding, transposes and concatenation are all one operation: a strided copy of a box of
 * values. Its gradient is the copy back.
 */

/**
 * An axis of a box: its number of values, and its strides in the source (`from`) and in the target
 * (`to`).
 */
export interface BoxAxis {
  count: number
  from: number
  to: number
}

/** `from` and `to` are the offsets of the first value in the source and in the target. */
export interface Box {
  from: number
  to: number
  axes: BoxAxis[]
}

const computeStrides = (shape: number[]) =>
  shape.map((_, axis) => shape.slice(axis + 1).reduce((a, b) => a * b, 1))

/** Returns the box of y[i] = x[from + i step], for the i at which that is inside x. */
export function createCropBox(
  xShape: number[],
  yShape: number[],
  from: number[],
  step = from.map(() => 1),
): Box {
  const [xStrides, yStrides] = [xShape, yShape].map(computeStrides)
  const box: Box = { from: 0, to: 0, axes: [] }
  for (const [k, size] of xShape.entries()) {
    const firstIndex = Math.max(0, Math.ceil(-from[k] / step[k]))
    const end = Math.min(yShape[k], Math.ceil((size - from[k]) / step[k]))
    box.from += (from[k] + firstIndex * step[k]) * xStrides[k]
    box.to += firstIndex * yStrides[k]
    box.axes.push({
      count: Math.max(0, end - firstIndex),
      from: step[k] * xStrides[k],
      to: yStrides[k],
    })
  }
  return box
}

/** Returns the box in which axis k of y is axis order[k] of x. */
export function createTransposeBox(xShape: number[], yShape: number[], order: number[]): Box {
  const [xStrides, yStrides] = [xShape, yShape].map(computeStrides)
  return {
    from: 0,
    to: 0,
    axes: order.map((axis, k) => ({ count: yShape[k], from: xStrides[axis], to: yStrides[k] })),
  }
}

export const reverseBox = ({ from, to, axes }: Box): Box => ({
  from: to,
  to: from,
  axes: axes.map(({ count, from, to }) => ({ count, from: to, to: from })),
})

export const countBoxValues = ({ axes }: Box): number =>
  axes.reduce((volume, { count }) => volume * count, 1)

/**
 * Merges the axes that are contiguous in both source and target. Returns at least one axis, from
 * the outermost to the innermost in the target.
 */
export function mergeBoxAxes(box: Box): BoxAxis[] {
  const volume = countBoxValues(box)
  if (volume <= 1) return [{ count: volume, from: 1, to: 1 }]
  const merged: BoxAxis[] = []
  for (const axis of box.axes.filter(({ count }) => count > 1).sort((a, b) => a.to - b.to)) {
    const [inner] = merged
    if (inner && axis.from === inner.count * inner.from && axis.to === inner.count * inner.to)
      inner.count *= axis.count
    else merged.unshift({ ...axis })
  }
  return merged
}
