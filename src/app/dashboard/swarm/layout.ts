/*
 * Places the tiles of the workers in the drawing of the topology.
 */

import type { ExchangeGraph } from '../../record/cluster-view.ts'

export interface GraphPoint {
  x: number
  y: number
}

type Size = { width: number; height: number }

/** The space between the outermost tiles and the edge of the drawing. */
const MARGIN = 3

/** Up to this many tiles are placed at equal angles, with none in the middle. */
const MAX_SIMPLE_LAYOUT_TILES = 4

/**
 * Returns the centers of the tiles, clockwise along an ellipse. A single worker, or the hub of a
 * star with more than four workers, is in the middle.
 */
export function placeTiles(
  graph: ExchangeGraph,
  workerCount: number,
  { width, height }: Size,
  tileSize: Size,
): GraphPoint[] {
  const hubCount =
    workerCount === 1 || (graph === 'star' && workerCount > MAX_SIMPLE_LAYOUT_TILES) ? 1 : 0
  const ringCount = workerCount - hubCount
  // The semi-axes of the ellipse.
  const semiAxisX = (width - tileSize.width) / 2 - MARGIN
  const semiAxisY = (height - tileSize.height) / 2 - MARGIN
  // With an even count, rank 0 is to the left of the top, so that four workers form a square, not a
  // diamond.
  const turnFractions = Array.from(
    { length: ringCount },
    (_, index) => (index - (ringCount % 2 === 0 ? 0.5 : 0)) / ringCount,
  )
  // With equal angles, many tiles would touch at the narrow ends of the ellipse.
  const angles = turnFractions.map((fraction) =>
    ringCount > MAX_SIMPLE_LAYOUT_TILES
      ? findAngleAtArcFraction(fraction, semiAxisX / tileSize.width, semiAxisY / tileSize.height)
      : 2 * Math.PI * fraction,
  )
  // Stretch the positions so that the outermost tiles reach the edges. A hub has no entry, and so
  // gets the offset 0.
  const xs = rescaleToUnitRange(angles.map(Math.sin))
  const ys = rescaleToUnitRange(angles.map(Math.cos))
  return Array.from({ length: workerCount }, (_, rank) => ({
    x: width / 2 + semiAxisX * (xs[rank - hubCount] ?? 0),
    y: height / 2 - semiAxisY * (ys[rank - hubCount] ?? 0),
  }))
}

/** Rescales values to the range from -1 to 1. */
function rescaleToUnitRange(values: number[]): number[] {
  const min = Math.min(...values)
  const max = Math.max(...values)
  return values.map((value) => (max - min < 1e-6 ? 0 : (2 * value - min - max) / (max - min)))
}

/** The number of segments with which the perimeter of an ellipse is approximated. */
const SEGMENT_COUNT = 360

/**
 * Returns the angle, clockwise from the top, at this fraction of the perimeter of an ellipse with
 * the semi-axes `semiAxisX` and `semiAxisY`. Lengths are measured in the maximum norm, as tiles are rectangles.
 */
function findAngleAtArcFraction(fraction: number, semiAxisX: number, semiAxisY: number): number {
  const segmentAngle = (2 * Math.PI) / SEGMENT_COUNT
  const segmentLengths = Array.from({ length: SEGMENT_COUNT }, (_, i) =>
    Math.max(
      Math.abs(semiAxisX * Math.cos((i + 0.5) * segmentAngle)),
      Math.abs(semiAxisY * Math.sin((i + 0.5) * segmentAngle)),
    ),
  )
  let remainingLength =
    (fraction - Math.floor(fraction)) * segmentLengths.reduce((sum, length) => sum + length, 0)
  const segmentIndex = segmentLengths.findIndex((length) => {
    remainingLength -= length
    return remainingLength <= 0
  })
  return (segmentIndex + 1 + remainingLength / segmentLengths[segmentIndex]) * segmentAngle
}
