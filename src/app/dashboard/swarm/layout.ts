import type { ExchangeGraph } from '../../record/cluster-view.ts'

export interface GraphPoint {
  x: number
  y: number
}

type Size = { width: number; height: number }

/**
 * The centers of the workers' tiles: clockwise along an ellipse, which the hub of a star leaves for
 * the middle.
 */
export function nodePositions(
  graph: ExchangeGraph,
  count: number,
  { width, height }: Size,
  tile: Size,
): GraphPoint[] {
  const hubs = count === 1 || (graph === 'star' && count > 4) ? 1 : 0
  const places = count - hubs
  const [a, b] = [(width - tile.width) / 2 - 3, (height - tile.height) / 2 - 3]
  // With an even count, rank 0 is to the left of the top, so that four workers form a square, not a
  // diamond.
  const turns = Array.from(
    { length: places },
    (_, place) => (place - (places % 2 === 0 ? 0.5 : 0)) / places,
  )
  // With equal angles, many tiles would touch at the narrow ends of the ellipse.
  const angles = turns.map((turn) =>
    places > 4 ? angleAfter(turn, a / tile.width, b / tile.height) : 2 * Math.PI * turn,
  )
  const [xs, ys] = [stretched(angles.map(Math.sin)), stretched(angles.map(Math.cos))]
  return Array.from({ length: count }, (_, rank) => ({
    x: width / 2 + a * (xs[rank - hubs] ?? 0),
    y: height / 2 - b * (ys[rank - hubs] ?? 0),
  }))
}

/** Makes values reach from -1 to 1. */
function stretched(values: number[]): number[] {
  const [min, max] = [Math.min(...values), Math.max(...values)]
  return values.map((value) => (max - min < 1e-6 ? 0 : (2 * value - min - max) / (max - min)))
}

/** Parts into which the way around an ellipse is divided to measure it. */
const PARTS = 360

/**
 * The angle, clockwise from the top, after this share of the way around an ellipse with the half
 * axes `a` and `b`, in the maximum norm.
 */
function angleAfter(share: number, a: number, b: number): number {
  const step = (2 * Math.PI) / PARTS
  const lengths = Array.from({ length: PARTS }, (_, i) =>
    Math.max(Math.abs(a * Math.cos((i + 0.5) * step)), Math.abs(b * Math.sin((i + 0.5) * step))),
  )
  let left = (share - Math.floor(share)) * lengths.reduce((sum, length) => sum + length, 0)
  const part = lengths.findIndex((length) => {
    left -= length
    return left <= 0
  })
  return (part + 1 + left / lengths[part]) * step
}
