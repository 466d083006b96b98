/*
 * Divides a forward pass before each BatchNorm. Calibration, which measures the running statistics
 * layer by layer, can stop at these points.
 */

import type { NetworkPlan } from './compile.ts'
import { listRegions, type OperationOf, type Region } from './operations.ts'

/** A point in a forward pass, just before a BatchNorm. */
export interface Stop {
  /** the index of the BatchNorm among the plan's operations */
  index: number
  /** what that BatchNorm normalizes */
  input: Region
  /** the values that operations before the stop have computed, and that later ones still need */
  live: Region[]
}

/** @param meanOffset where the BatchNorm's running mean begins in the model's state */
export function findStop({ operations }: NetworkPlan, meanOffset: number): Stop {
  const index = operations.findIndex(
    (operation) => operation.op === 'batch-norm' && operation.mean.offset === meanOffset,
  )
  if (index < 0) throw new Error(`the plan has no BatchNorm with its mean at ${meanOffset}`)
  const computed = new Set(operations.slice(0, index).flatMap(listRegions))
  const needed = new Set(operations.slice(index).flatMap(listRegions))
  return {
    index,
    input: (operations[index] as OperationOf<'batch-norm'>).x,
    live: [...computed].filter((region) => needed.has(region)),
  }
}
