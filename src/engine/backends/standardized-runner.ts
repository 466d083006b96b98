/* Computes models whose convolutions have weight standardization (../models/weight-standardization.ts). */

import type { Vector } from '../base/vector.ts'
import type { Model } from '../models/types.ts'
import {
  FilterStandardizer,
  listStandardizedFilters,
  type StandardizedWeights,
} from '../models/weight-standardization.ts'
import { createPlainVectorSpace } from './plain/device.ts'
import type { Backend, ModelRunner } from './types.ts'

/** Returns a runner that takes the trained parameters, and gives the backend standardized ones. */
export function createRunner(backend: Pick<Backend, 'runner'>, model: Model): ModelRunner {
  const runner = backend.runner(model)
  const filters = listStandardizedFilters(model)
  if (filters.length === 0) return runner
  const standardizer = new FilterStandardizer(runner.space, filters)
  function computeWith<Result>(
    parameters: Vector,
    compute: (weights: StandardizedWeights) => Promise<Result>,
  ): Promise<Result> {
    const weights = standardizer.standardize(parameters)
    return compute(weights).finally(weights.dispose)
  }
  return {
    ...runner,
    gradient: (parameters, batch, into) =>
      computeWith(parameters, async ({ values, backpropagate }) => {
        await runner.gradient(values, batch, into)
        backpropagate(into)
      }),
    evaluate: (parameters, batch) =>
      computeWith(parameters, ({ values }) => runner.evaluate(values, batch)),
    logits: (parameters, batch, mode) =>
      computeWith(parameters, ({ values }) => runner.logits(values, batch, mode)),
    beginPass(parameters, batch) {
      const weights = standardizer.standardize(parameters)
      const pass = runner.beginPass(weights.values, batch)
      return {
        continueTo: (meanOffset) => pass.continueTo(meanOffset),
        dispose() {
          pass.dispose()
          weights.dispose()
        },
      }
    },
    dispose() {
      standardizer.dispose()
      runner.dispose()
    },
  }
}

/** Returns the plain weights with which a model computes the same without standardization. */
export function foldStandardization(model: Model, weights: Float32Array): Float32Array {
  const filters = listStandardizedFilters(model)
  if (filters.length === 0) return weights
  const space = createPlainVectorSpace(weights.length)
  const { values } = new FilterStandardizer(space, filters).standardize(
    space.allocate().write(weights),
  )
  return values.storage as Float32Array
}
