/*
 * Measures how far the workers disagree, from sketches (short random projections) of three vectors
 * of each worker: its model, its gradient, and its update direction after the algorithm's
 * corrections.
 */

import { computeMean, type MetricEvent } from '../../engine/index.ts'

export type SketchEvent = Extract<MetricEvent, { type: 'sketch' }>

/** A worker's vectors, or sketches of them. */
export interface WorkerSketches {
  rank: number
  model: Float32Array
  gradient: Float32Array
  direction: Float32Array
}

export interface Disagreement {
  /**
   * Gradient dissimilarity: the angle in degrees whose cosine is the mean cosine between the
   * gradients of two workers. Null unless at least two have a gradient.
   */
  gradientAngle: number | null
  /** The same angle between the update directions. */
  directionAngle: number | null
  /**
   * The consensus distance (the root mean square distance of the models from their mean) before the
   * step's round, estimated from the sketches.
   */
  sketchedDistance: number
}

export function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let k = 0; k < a.length; k++) sum += a[k] * b[k]
  return sum
}

export const computeMeanVector = (vectors: readonly Float32Array[]): Float32Array =>
  vectors[0].map((_, k) => computeMean(vectors.map((vector) => vector[k])))

export function toUnitVector(vector: Float32Array): Float32Array {
  const length = Math.sqrt(dot(vector, vector)) || 1
  return vector.map((value) => value / length)
}

/**
 * Returns the angle in degrees of the mean pairwise cosine, to two decimals. For n unit vectors,
 * the mean of u_i . u_j over all pairs is (n |mean u|^2 - 1) / (n - 1).
 */
export function computeMeanPairAngle(vectors: Float32Array[]): number | null {
  const unitVectors = vectors.filter((vector) => dot(vector, vector) > 0).map(toUnitVector)
  if (unitVectors.length < 2) return null
  const mean = computeMeanVector(unitVectors)
  const cosine = Math.min(1, (unitVectors.length * dot(mean, mean) - 1) / (unitVectors.length - 1))
  // biome-ignore lint/plugin: nothing is decided by it, and it is rounded
  return Math.round((Math.acos(cosine) * (180 * 100)) / Math.PI) / 100
}

/** Returns each worker's model minus the mean of all. */
export function computeOffsetsFromMean(workers: readonly WorkerSketches[]): Float32Array[] {
  const mean = computeMeanVector(workers.map(({ model }) => model))
  return workers.map(({ model }) => model.map((value, k) => value - mean[k]))
}

export const measureDisagreement = (workers: readonly WorkerSketches[]): Disagreement => ({
  gradientAngle: computeMeanPairAngle(workers.map(({ gradient }) => gradient)),
  directionAngle: computeMeanPairAngle(workers.map(({ direction }) => direction)),
  sketchedDistance: Math.sqrt(
    computeMean(computeOffsetsFromMean(workers).map((offset) => dot(offset, offset))),
  ),
})

/** Decodes float32 values from base64. */
const decodeSketch = (text: string) =>
  new Float32Array(Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0)).buffer)

/** What several workers have sketched after the same step, by rank. */
export interface SketchedStep extends Disagreement {
  step: number
  workers: WorkerSketches[]
}

/**
 * A cache for each step, keyed by its latest event, because pages ask again whenever an event
 * arrives. `result` is empty if the step has too few sketches.
 */
const stepCache = new WeakMap<SketchEvent, { events: SketchEvent[]; result: SketchedStep[] }>()

/** Lists the steps of which at least two workers have finite sketches, ascending. */
export function listSketchedSteps(events: Iterable<MetricEvent>): SketchedStep[] {
  const eventsByStep = new Map<number, SketchEvent[]>()
  for (const event of events)
    if (event.type === 'sketch')
      eventsByStep.set(event.step, [event, ...(eventsByStep.get(event.step) ?? [])])
  return [...eventsByStep]
    .sort(([a], [b]) => a - b)
    .flatMap(([step, stepEvents]) => measureStep(step, stepEvents))
}

/** A sketch with a larger squared norm counts as diverged. */
const MAX_SQUARED_NORM = 1e60

function measureStep(step: number, events: SketchEvent[]): SketchedStep[] {
  const cached = stepCache.get(events[0])
  if (
    cached?.events.length === events.length &&
    cached.events.every((event, i) => event === events[i])
  )
    return cached.result
  const workers = events
    .map(({ rank, model, gradient, direction }) => ({
      rank,
      model: decodeSketch(model),
      gradient: decodeSketch(gradient),
      direction: decodeSketch(direction),
    }))
    .filter(({ model, gradient, direction }) =>
      [model, gradient, direction].every((sketch) => dot(sketch, sketch) < MAX_SQUARED_NORM),
    )
    .sort((a, b) => a.rank - b.rank)
  const result = workers.length < 2 ? [] : [{ step, workers, ...measureDisagreement(workers) }]
  stepCache.set(events[0], { events, result })
  return result
}

/** Lists the disagreement at each sketched step without the sketches themselves, for files. */
export const listDisagreements = (events: Iterable<MetricEvent>) =>
  listSketchedSteps(events).map(({ workers, ...disagreement }) => disagreement)
