/*
 * Slices, padding, transposes and concatenation are all one operation: a strided copy of a box of
 * values. Its gradient is the copy back.
 */

/**
 * An axis of a box: its number of values, and how many floats they are apart where they come from
 * and where they go.
 */
export interface BoxAxis {
  count: number
  from: number
  to: number
}

/** `from` and `to` are the places of the first value. */
export interface Box {
  from: number
  to: number
  axes: BoxAxis[]
}

const stridesOf = (shape: number[]) =>
  shape.map((_, axis) => shape.slice(axis + 1).reduce((a, b) => a * b, 1))

/** Returns the box of y[i] = x[from + i step], for the i at which that is inside x. */
export function cropped(
  xShape: number[],
  yShape: number[],
  from: number[],
  step = from.map(() => 1),
): Box {
  const [inX, inY] = [xShape, yShape].map(stridesOf)
  const box: Box = { from: 0, to: 0, axes: [] }
  for (const [k, size] of xShape.entries()) {
    const first = Math.max(0, Math.ceil(-from[k] / step[k]))
    const end = Math.min(yShape[k], Math.ceil((size - from[k]) / step[k]))
    box.from += (from[k] + first * step[k]) * inX[k]
    box.to += first * inY[k]
    box.axes.push({ count: Math.max(0, end - first), from: step[k] * inX[k], to: inY[k] })
  }
  return box
}

/** Returns the box in which axis k of y is axis order[k] of x. */
export function transposed(xShape: number[], yShape: number[], order: number[]): Box {
  const [inX, inY] = [xShape, yShape].map(stridesOf)
  return {
    from: 0,
    to: 0,
    axes: order.map((axis, k) => ({ count: yShape[k], from: inX[axis], to: inY[k] })),
  }
}

export const reversed = ({ from, to, axes }: Box): Box => ({
  from: to,
  to: from,
  axes: axes.map(({ count, from, to }) => ({ count, from: to, to: from })),
})

export const volumeOf = ({ axes }: Box): number =>
  axes.reduce((volume, { count }) => volume * count, 1)

/** Returns as few axes as describe a box, at least one, in the order in which they are written. */
export function mergedAxes(box: Box): BoxAxis[] {
  const volume = volumeOf(box)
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
