/*
 * The geometry of the drawing of the two-dimensional quadratic problem. The view `whole` shows the
 * entire paths, and `near` zooms in on their second halves, around the optimum.
 */

import { computeMeanCurvature, computeOptimum, type QuadraticProblem } from '../problem.ts'
import type { ShownCurve } from './use-curves.ts'

export type PlaneView = 'whole' | 'near'

export type Point = readonly [x: number, y: number]

/** The visible part of the plane. Both axes have the same scale. */
export interface PlaneFrame {
  x: [low: number, high: number]
  y: [low: number, high: number]
  /** Converts a point to pixels from the drawing's upper left corner. */
  toPixels(point: Point): Point
}

/** Factor by which the view is larger than what must be visible. */
const MARGIN_FACTOR = 1.12
/** The smallest extent of the near view. Anything smaller is float32 rounding noise. */
const MIN_EXTENT = 1e-6
const CONTOUR_COUNT = 14

/**
 * Returns the part of the plane that a view shows.
 * @param size the size of the drawing in pixels
 */
export function computePlaneFrame(
  view: PlaneView,
  problem: QuadraticProblem,
  shownCurves: ShownCurve[],
  size: { width: number; height: number },
): PlaneFrame {
  const [low, high] =
    view === 'whole' ? computeWholeBox(problem) : computeNearBox(problem, shownCurves)
  const center: Point = [(low[0] + high[0]) / 2, (low[1] + high[1]) / 2]
  const unitsPerPixel =
    MARGIN_FACTOR * Math.max((high[0] - low[0]) / size.width, (high[1] - low[1]) / size.height)
  const halfWidth = (unitsPerPixel * size.width) / 2
  const halfHeight = (unitsPerPixel * size.height) / 2
  return {
    x: [center[0] - halfWidth, center[0] + halfWidth],
    y: [center[1] - halfHeight, center[1] + halfHeight],
    toPixels: ([x, y]) => [
      size.width / 2 + (x - center[0]) / unitsPerPixel,
      size.height / 2 - (y - center[1]) / unitsPerPixel,
    ],
  }
}

/**
 * Returns a box around the start, the minimizers of the workers' local objectives, and the
 * reflections of these points through the global optimum, because momentum overshoots.
 */
function computeWholeBox(problem: QuadraticProblem): [Point, Point] {
  const optimum = computeOptimum(problem)
  const points = [problem.start, ...problem.minimizer]
  const halfExtent = [0, 1].map((axis) =>
    Math.max(...points.map((point) => Math.abs(point[axis] - optimum[axis]))),
  )
  return [
    [optimum[0] - halfExtent[0], optimum[1] - halfExtent[1]],
    [optimum[0] + halfExtent[0], optimum[1] + halfExtent[1]],
  ]
}

/** Returns the steps that the near view shows. The first half of a path would hide them. */
export const takeSecondHalf = <T>(values: T[]): T[] => values.slice(Math.floor(values.length / 2))

function computeNearBox(problem: QuadraticProblem, shownCurves: ShownCurve[]): [Point, Point] {
  const [x, y] = computeOptimum(problem)
  let halfExtent = MIN_EXTENT
  for (const { curve } of shownCurves) {
    if (curve.diverged) continue
    for (const distance of takeSecondHalf(curve.distances))
      if (distance > halfExtent) halfExtent = distance
  }
  return [
    [x - halfExtent, y - halfExtent],
    [x + halfExtent, y + halfExtent],
  ]
}

/**
 * Returns the semi-axes of evenly spaced contour ellipses of the global objective, enough to fill
 * the frame.
 */
export function computeContourAxes(problem: QuadraticProblem, frame: PlaneFrame): Point[] {
  const curvature = computeMeanCurvature(problem)
  const optimum = computeOptimum(problem)
  const minCurvature = Math.min(...curvature)
  const maxOffset = Math.max(
    ...frame.x.map((x) => Math.abs(x - optimum[0])),
    ...frame.y.map((y) => Math.abs(y - optimum[1])),
  )
  return Array.from({ length: CONTOUR_COUNT }, (_, i) => {
    const majorSemiAxis =
      ((i + 1) / CONTOUR_COUNT) *
      maxOffset *
      Math.SQRT2 *
      Math.sqrt(Math.max(...curvature) / minCurvature)
    return [
      majorSemiAxis * Math.sqrt(minCurvature / curvature[0]),
      majorSemiAxis * Math.sqrt(minCurvature / curvature[1]),
    ] as const
  })
}
