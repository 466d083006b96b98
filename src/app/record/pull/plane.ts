/*
 * Projects the workers onto a plane, for the drawing "Where they pull" (Pull.tsx). A worker's
 * *pull* is the way in which it would move the model. It is drawn as two arrows: the worker's
 * negative gradient, and the update direction that its algorithm takes. The input is each worker's
 * sketches: small random projections of these two vectors and of its model.
 */

import {
  computeMeanPairAngle,
  computeMeanVector,
  computeOffsetsFromMean,
  type Disagreement,
  dot,
  type SketchedStep,
  toUnitVector,
} from '../../../cluster/index.ts'
import { computeMean } from '../../../engine/index.ts'

export type PlanePoint = readonly [x: number, y: number]

/** A worker and its two arrows, which both point downhill. As on a screen, y grows downward. */
export interface DrawnPull {
  rank: number
  /** the position of its model, relative to the mean model. Stored recordings have this key */
  at: PlanePoint
  gradient: PlanePoint
  direction: PlanePoint
}

/**
 * One frame of the drawing. The positions and each kind of arrow have a root mean square length of
 * 1, or are all zero. The angles and the distance are those before the projection.
 */
export interface PullFrame extends Disagreement {
  step: number
  workers: DrawnPull[]
}

/**
 * The plane is tilted toward the workers' common direction until the drawn angle between their
 * update directions is this close to the true one.
 */
const MAX_ANGLE_ERROR_DEGREES = 8
/**
 * The plane's vertical axis is a mix of how the workers differ and `tilt` times their mean
 * direction. A larger tilt makes the arrows look more parallel. The smallest of these tilts that
 * draws the angle well enough is used, or else the one that draws it best.
 */
const TILTS = [4, 5, 6, 8, 10, 13, 16, 20]

type WeightedVector = [weight: number, vector: Float32Array]

function sumWeightedVectors(terms: WeightedVector[]): Float32Array {
  const [, firstVector] = terms[0]
  return firstVector.map((_, k) =>
    terms.reduce((sum, [weight, vector]) => sum + weight * vector[k], 0),
  )
}

const pointDownhill = (vector: Float32Array) => toUnitVector(vector).map((value) => -value)

const subtractFromEach = (vectors: Float32Array[], mean: Float32Array) =>
  vectors.map((vector) => vector.map((value, k) => value - mean[k]))

/** Returns the projection onto the plane of the unit vector `right` and the vector `tiltedUp`. */
function createProjection(right: Float32Array, tiltedUp: Float32Array) {
  // One step of Gram-Schmidt makes the two axes orthonormal.
  const overlap = dot(tiltedUp, right)
  const up = toUnitVector(tiltedUp.map((value, k) => value - overlap * right[k]))
  return (vectors: Float32Array[]) =>
    vectors.map((vector) => Float32Array.of(dot(vector, right), -dot(vector, up)))
}

/** Scales points so that the root mean square of their lengths is 1, unless all are zero. */
function normalizeRms(points: Float32Array[]): PlanePoint[] {
  const rmsLength = Math.sqrt(computeMean(points.map((point) => dot(point, point)))) || 1
  return points.map(([x, y]) => [x / rmsLength, y / rmsLength])
}

/**
 * Projects the sketches of one step onto a plane. Principal components would jump from frame to
 * frame, because the workers differ about equally in all directions. Instead, the plane is chosen
 * so that what the workers have in common points up, and what sets a worker apart points toward its
 * fixed place on a circle.
 * @param workerCount the number of workers of the run, including those that have left
 */
export function projectPullFrame(
  { workers, ...disagreement }: SketchedStep,
  workerCount: number,
): PullFrame {
  const offsets = computeOffsetsFromMean(workers)
  const gradients = workers.map((worker) => pointDownhill(worker.gradient))
  const directions = workers.map((worker) => pointDownhill(worker.direction))
  const meanGradient = computeMeanVector(gradients)
  const meanDirection = computeMeanVector(directions)

  // Each worker has a fixed angle on a circle, clockwise from the top. With an even number of
  // workers, the angles are turned by half a place, so that two workers are side by side.
  const angles = workers.map(
    ({ rank }) => (2 * Math.PI * (rank - (workerCount % 2 ? 0 : 0.5))) / workerCount,
  )
  const deviations = [
    offsets,
    subtractFromEach(gradients, meanGradient),
    subtractFromEach(directions, meanDirection),
  ]
  const sumDeviations = (getWeight: (angle: number) => number) =>
    sumWeightedVectors(
      deviations.flatMap((vectors) =>
        vectors.map((vector, i): WeightedVector => [getWeight(angles[i]), toUnitVector(vector)]),
      ),
    )
  // The axes are weighted sums of the workers' deviations from the mean. Weighting by the sine of a
  // worker's angle gives the horizontal axis, and weighting by the cosine the vertical one.
  const right = toUnitVector(sumDeviations(Math.sin))
  const untiltedUp = sumDeviations(Math.cos)
  const commonDirection = computeMeanVector([meanGradient, meanDirection])

  const planes = TILTS.map((tilt) => {
    const tiltedUp = untiltedUp.map((value, k) => value + tilt * commonDirection[k])
    const project = createProjection(right, tiltedUp)
    const drawnAngle = computeMeanPairAngle(project(directions)) ?? 0
    return { project, error: Math.abs(drawnAngle - (disagreement.directionAngle ?? 0)) }
  })
  const { project } =
    planes.find(({ error }) => error < MAX_ANGLE_ERROR_DEGREES) ??
    planes.toSorted((a, b) => a.error - b.error)[0]
  const positions = normalizeRms(project(offsets))
  const gradientArrows = normalizeRms(project(gradients))
  const directionArrows = normalizeRms(project(directions))
  return {
    ...disagreement,
    workers: workers.map(({ rank }, i) => ({
      rank,
      at: positions[i],
      gradient: gradientArrows[i],
      direction: directionArrows[i],
    })),
  }
}

/** Multiplies a vector by `factor`, but limits its length to `maxLength`. */
export function scalePlanePoint(
  [x, y]: PlanePoint,
  factor: number,
  maxLength = Number.POSITIVE_INFINITY,
): PlanePoint {
  const limitedFactor = Math.min(factor, maxLength / Math.hypot(x, y))
  return [limitedFactor * x, limitedFactor * y]
}
