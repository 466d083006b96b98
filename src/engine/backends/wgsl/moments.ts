/*
 * Measures the moments of a BatchNorm's input on the GPU, for a calibration. It uses the kernels
 * that compute batch statistics in training, so only two numbers per channel are read back.
 */

import { sum } from '../../base/sums.ts'
import type { Operation, OperationOf, Region } from '../../plan/operations.ts'
import { findStop } from '../../plan/stops.ts'
import type { PausedPass } from '../types.ts'
import type { BufferPosition, Commands } from './commands.ts'
import type { GpuPlan } from './compiled.ts'
import { isFloat16 } from './float16-storage.ts'
import { type NetworkInput, recordNetworks } from './training-steps.ts'
import { locateVector } from './vectors/device.ts'

/**
 * Begins a forward pass that pauses at each BatchNorm. Other passes share the plan's memory, so this
 * one copies its live values to a buffer of its own at each pause, and back when it continues.
 * @param getPlan resolves with a plan for the purpose `calibration`
 */
export function beginCalibrationPass(
  commands: Commands,
  getPlan: () => Promise<GpuPlan>,
  input: NetworkInput,
): PausedPass {
  let nextIndex = 0
  let savedBuffer: GPUBuffer | null = null
  let savedRegions: { region: Region; position: BufferPosition }[] = []

  function save({ locate }: GpuPlan, regions: Region[]): void {
    const bytes = sum(regions.map(countBytes))
    if (!savedBuffer || savedBuffer.size < bytes) {
      if (savedBuffer) commands.destroy(savedBuffer)
      savedBuffer = commands.createBuffer(bytes, undefined, 'paused pass')
    }
    savedRegions = []
    let offset = 0
    for (const region of regions) {
      const position = { buffer: savedBuffer, offset }
      commands.copy(locate(region), position, countBytes(region))
      savedRegions.push({ region, position })
      offset += countBytes(region)
    }
  }

  function resume({ plan, locate, dispatches }: GpuPlan): void {
    commands.copy(locateVector(input.parameters), locate('parameters'), plan.model.size * 4)
    if (input.state)
      commands.copy(locateVector(input.state), locate('state'), plan.model.stateSize * 4)
    for (const { region, position } of savedRegions)
      commands.copy(position, locate(region), countBytes(region))
    for (const { pipeline, group, grid, flops } of dispatches) {
      commands.dispatch(pipeline, group, grid)
      commands.countFlops(flops)
    }
  }

  return {
    async continueTo(meanOffset) {
      const compiled = await getPlan()
      const { operations } = compiled.plan
      const { index, live } = findStop(compiled.plan, meanOffset)
      const measurement = operations[index] as OperationOf<'batch-norm'>
      const dueOperations = new Set<Operation | null>(operations.slice(nextIndex, index + 1))
      const dispatches = compiled.dispatches.filter(({ operation }) => dueOperations.has(operation))
      if (nextIndex === 0) recordNetworks(commands, { ...compiled, dispatches }, [input])
      else resume({ ...compiled, dispatches })
      nextIndex = index + 1
      save(compiled, live)

      const { statistics, epsilon } = measurement
      const bytes = await commands.read(compiled.locate(statistics), statistics.size * 4)
      return { moments: toMoments(new Float32Array(bytes), epsilon) }
    },

    dispose() {
      if (savedBuffer) commands.destroy(savedBuffer)
    },
  }
}

/** Copies between buffers move whole words. */
const countBytes = (region: Region): number =>
  4 * Math.ceil(region.size / (isFloat16(region) ? 2 : 1))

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
