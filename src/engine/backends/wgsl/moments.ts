/*
 * Measures the moments of a BatchNorm's input on the GPU, for a calibration. It uses the kernels
 * that compute batch statistics in training, so only two numbers per channel are read back.
 */

import type { Operation, OperationOf } from '../../plan/operations.ts'
import type { Commands } from './commands.ts'
import type { GpuPlan } from './compiled.ts'
import { type NetworkInput, recordNetworks } from './training-steps.ts'

/**
 * Resolves with the mean of each channel, followed by the mean squares.
 * @param compiled a plan for the purpose `calibration`
 * @param meanOffset where the BatchNorm's running mean begins in the model's state
 */
export async function measureMoments(
  commands: Commands,
  compiled: GpuPlan,
  input: NetworkInput,
  meanOffset: number,
): Promise<Float32Array> {
  const measurement = compiled.plan.operations
    .filter(isMeasurement)
    .find(({ mean }) => mean.offset === meanOffset)
  if (!measurement) throw new Error(`the plan measures no BatchNorm with its mean at ${meanOffset}`)

  const last = compiled.dispatches.findLastIndex(({ operation }) => operation === measurement)
  const dispatches = compiled.dispatches
    .slice(0, last + 1)
    .filter(({ operation }) => operation === measurement || !isMeasurement(operation))
  recordNetworks(commands, { ...compiled, dispatches }, [input])

  const { statistics, epsilon } = measurement
  const bytes = await commands.read(compiled.locate(statistics), statistics.size * 4)
  return toMoments(new Float32Array(bytes), epsilon)
}

const isMeasurement = (operation: Operation | null): operation is OperationOf<'batch-norm'> =>
  operation?.op === 'batch-norm' && operation.from === 'batch'

/** @param statistics for each channel, its mean and 1 / sqrt(variance + epsilon) */
function toMoments(statistics: Float32Array, epsilon: number): Float32Array {
  const channels = statistics.length / 2
  const moments = new Float32Array(2 * channels)
  for (let channel = 0; channel < channels; channel++) {
    const mean = statistics[2 * channel]
    const inverseDeviation = statistics[2 * channel + 1]
    const variance = 1 / (inverseDeviation * inverseDeviation) - epsilon
    moments[channel] = mean
    moments[channels + channel] = variance + mean * mean
  }
  return moments
}
