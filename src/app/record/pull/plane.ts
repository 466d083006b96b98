/* Projects the workers' sketches onto a plane, for the drawing of where they pull. */

import { type Disagreement, dot, meanVector, offsetsOf, type SketchedStep, unit } from '../../../cluster/index.ts'
import { meanOf } from '../../../engine/index.ts'

export type PlanePoint = readonly [x: number, y: number]

/** A worker and its two arrows, which both point downhill. As on a screen, y grows downward. */
export interface DrawnPull {
  rank: number
  at: PlanePoint
  gradient: PlanePoint
  direction: PlanePoint
}

/** Places and each kind of arrow have a root mean square of 1, or are all zero. The figures are those before the projection. */
export interface PullFrame extends Disagreement {
  step: number
  workers: DrawnPull[]
}

const sumOf = (terms: [number, Float32Array][]) =>
  terms[0][1].map((_, k) => terms.reduce((sum, [factor, term]) => sum + factor * term[k], 0))

/**
 * Principal components would jump from frame to frame, since the workers differ about equally in all directions. So the plane is defined by them
 * instead: what they have in common points up, and what sets one apart points to its seat on a circle.
 * @param seats the number of workers of the run, including those that have left
 */
export function pullFrameOf({ workers, ...figures }: SketchedStep, seats: number): PullFrame {
  const offsets = offsetsOf(workers)
  const arrows = (['gradient', 'direction'] as const).map((name) => workers.map((worker) => unit(worker[name]).map((value) => -value)))
  const common = arrows.map(meanVector)
  const apart = [offsets, ...arrows.map((all, k) => all.map((own) => own.map((value, i) => value - common[k][i])))]
  const angles = workers.map(({ rank }) => (2 * Math.PI * (rank - (seats % 2 ? 0 : 0.5))) / seats)
  const toSeats = (along: (angle: number) => number) =>
    apart.flatMap((all) => all.map((own, i): [number, Float32Array] => [along(angles[i]), unit(own)]))
  const right = unit(sumOf(toSeats(Math.sin)))
  const slanted = sumOf([...toSeats(Math.cos), ...common.map((mean): [number, Float32Array] => [2, mean])])
  const up = unit(
    sumOf([
      [1, slanted],
      [-dot(slanted, right), right],
    ]),
  )
  const [at, gradient, direction] = [offsets, ...arrows].map((all) => {
    const points = all.map((vector) => [dot(vector, right), -dot(vector, up)])
    const length = Math.sqrt(meanOf(points.map(([x, y]) => x * x + y * y))) || 1
    return points.map(([x, y]): PlanePoint => [x / length, y / length])
  })
  return { ...figures, workers: workers.map(({ rank }, i) => ({ rank, at: at[i], gradient: gradient[i], direction: direction[i] })) }
}

/** Multiplies by a factor, but gives at most this length. */
export function scaled([x, y]: PlanePoint, factor: number, most = Number.POSITIVE_INFINITY): PlanePoint {
  const by = Math.min(factor, most / Math.hypot(x, y))
  return [by * x, by * y]
}
