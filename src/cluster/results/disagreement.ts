/* How far the workers disagree, from the sketches of their models, gradients and directions. */

import { type MetricEvent, meanOf } from '../../engine/index.ts'

export type SketchEvent = Extract<MetricEvent, { type: 'sketch' }>

/** A worker's vectors, or sketches of them. */
export interface WorkerPull {
  rank: number
  model: Float32Array
  gradient: Float32Array
  direction: Float32Array
}

export interface Disagreement {
  /**
   * Gradient dissimilarity, as the angle in degrees of the mean cosine between two workers. Null
   * unless two have a gradient.
   */
  gradientAngle: number | null
  /** The same after correction: between the directions that they take. */
  directionAngle: number | null
  /** The consensus distance before the step's round, estimated from the sketches. */
  sketchedDistance: number
}

export function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let k = 0; k < a.length; k++) sum += a[k] * b[k]
  return sum
}

export const meanVector = (all: readonly Float32Array[]): Float32Array =>
  all[0].map((_, k) => meanOf(all.map((one) => one[k])))

export function unit(vector: Float32Array): Float32Array {
  const length = Math.sqrt(dot(vector, vector)) || 1
  return vector.map((value) => value / length)
}

/** For n unit vectors, the mean of u_i . u_j over all pairs is (n |mean u|^2 - 1) / (n - 1). */
export function angleAmong(vectors: Float32Array[]): number | null {
  const units = vectors.filter((vector) => dot(vector, vector) > 0).map(unit)
  if (units.length < 2) return null
  const mean = meanVector(units)
  const cosine = Math.min(1, (units.length * dot(mean, mean) - 1) / (units.length - 1))
  // biome-ignore lint/plugin: nothing is decided by it, and it is rounded
  return Math.round((Math.acos(cosine) * 18_000) / Math.PI) / 100
}

/** Each worker's model minus the mean of all. */
export function offsetsOf(workers: readonly WorkerPull[]): Float32Array[] {
  const mean = meanVector(workers.map(({ model }) => model))
  return workers.map(({ model }) => model.map((value, k) => value - mean[k]))
}

export const measureDisagreement = (workers: readonly WorkerPull[]): Disagreement => ({
  gradientAngle: angleAmong(workers.map(({ gradient }) => gradient)),
  directionAngle: angleAmong(workers.map(({ direction }) => direction)),
  sketchedDistance: Math.sqrt(meanOf(offsetsOf(workers).map((offset) => dot(offset, offset)))),
})

const decoded = (text: string) =>
  new Float32Array(Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0)).buffer)

/** What several workers have sketched after the same step, by rank. */
export interface SketchedStep extends Disagreement {
  step: number
  workers: WorkerPull[]
}

/** By the event that came last of a step. Pages ask again whenever one arrives. */
const known = new WeakMap<SketchEvent, { all: SketchEvent[]; sketched: SketchedStep[] }>()

/** The steps of which at least two workers have finite sketches, ascending. */
export function sketchedStepsIn(events: Iterable<MetricEvent>): SketchedStep[] {
  const byStep = new Map<number, SketchEvent[]>()
  for (const event of events)
    if (event.type === 'sketch') byStep.set(event.step, [event, ...(byStep.get(event.step) ?? [])])
  return [...byStep]
    .sort(([a], [b]) => a - b)
    .flatMap(([step, all]) => {
      const before = known.get(all[0])
      if (before?.all.length === all.length && before.all.every((event, i) => event === all[i]))
        return before.sketched
      const workers = all
        .map(({ rank, model, gradient, direction }) => ({
          rank,
          model: decoded(model),
          gradient: decoded(gradient),
          direction: decoded(direction),
        }))
        .filter(({ model, gradient, direction }) =>
          [model, gradient, direction].every((sketch) => dot(sketch, sketch) < 1e60),
        )
        .sort((a, b) => a.rank - b.rank)
      const sketched =
        workers.length < 2 ? [] : [{ step, workers, ...measureDisagreement(workers) }]
      known.set(all[0], { all, sketched })
      return sketched
    })
}

/** The figures of these steps, for files. */
export const disagreementsIn = (events: Iterable<MetricEvent>) =>
  sketchedStepsIn(events).map(({ workers, ...figures }) => figures)
