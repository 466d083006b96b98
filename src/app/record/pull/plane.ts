/* Projects the workers' sketches onto a plane, for the drawing of where they pull. */

import {
  angleAmong,
  type Disagreement,
  dot,
  meanVector,
  offsetsOf,
  type SketchedStep,
  unit,
} from '../../../cluster/index.ts'
import { meanOf } from '../../../engine/index.ts'

export type PlanePoint = readonly [x: number, y: number]

/** A worker and its two arrows, which both point downhill. As on a screen, y grows downward. */
export interface DrawnPull {
  rank: number
  at: PlanePoint
  gradient: PlanePoint
  direction: PlanePoint
}

/**
 * Places and each kind of arrow have a root mean square of 1, or are all zero. The figures are
 * those before the projection.
 */
export interface PullFrame extends Disagreement {
  step: number
  workers: DrawnPull[]
}

/**
 * The plane is tilted toward the common direction until the angle between the bold arrows is this
 * close to the true one, in degrees.
 */
const FAITHFUL = 8
const TILTS = [4, 5, 6, 8, 10, 13, 16, 20]

const sumOf = (terms: [number, Float32Array][]) =>
  terms[0][1].map((_, k) => terms.reduce((sum, [factor, term]) => sum + factor * term[k], 0))

/**
 * Principal components would jump from frame to frame, since the workers differ about equally in
 * all directions. So the plane is defined by them instead: what they have in common points up, and
 * what sets one apart points to its seat on a circle.
 * @param seats the number of workers of the run, including those that have left
 */
export function pullFrameOf({ workers, ...figures }: SketchedStep, seats: number): PullFrame {
  const offsets = offsetsOf(workers)
  const arrows = (['gradient', 'direction'] as const).map((name) =>
    workers.map((worker) => unit(worker[name]).map((value) => -value)),
  )
  const common = arrows.map(meanVector)
  const apart = [
    offsets,
    ...arrows.map((all, k) => all.map((own) => own.map((value, i) => value - common[k][i]))),
  ]
  const angles = workers.map(({ rank }) => (2 * Math.PI * (rank - (seats % 2 ? 0 : 0.5))) / seats)
  const toSeats = (along: (angle: number) => number) =>
    apart.flatMap((all) =>
      all.map((own, i): [number, Float32Array] => [along(angles[i]), unit(own)]),
    )
  const right = unit(sumOf(toSeats(Math.sin)))
  const [upward, ahead] = [sumOf(toSeats(Math.cos)), meanVector(common)]
  const planes = TILTS.map((tilt) => {
    const slanted = upward.map((value, k) => value + tilt * ahead[k])
    const along = dot(slanted, right)
    const up = unit(slanted.map((value, k) => value - along * right[k]))
    const project = (all: Float32Array[]) =>
      all.map((vector) => Float32Array.of(dot(vector, right), -dot(vector, up)))
    return {
      project,
      error: Math.abs((angleAmong(project(arrows[1])) ?? 0) - (figures.directionAngle ?? 0)),
    }
  })
  const { project } =
    planes.find(({ error }) => error < FAITHFUL) ?? planes.toSorted((a, b) => a.error - b.error)[0]
  const [at, gradient, direction] = [offsets, ...arrows].map(project).map((points) => {
    const length = Math.sqrt(meanOf(points.map((point) => dot(point, point)))) || 1
    return points.map(([x, y]): PlanePoint => [x / length, y / length])
  })
  return {
    ...figures,
    workers: workers.map(({ rank }, i) => ({
      rank,
      at: at[i],
      gradient: gradient[i],
      direction: direction[i],
    })),
  }
}

/** Multiplies by a factor, but gives at most this length. */
export function scaled(
  [x, y]: PlanePoint,
  factor: number,
  most = Number.POSITIVE_INFINITY,
): PlanePoint {
  const by = Math.min(factor, most / Math.hypot(x, y))
  return [by * x, by * y]
}
