/*
 * Counts the registers that the kernels need on the GPUs of four vendors, according to Mesa's
 * shader compilers. Values that do not fit are spilled to memory, which is slow.
 */

import { type DispatchWork, loadGpuEstimator, sum } from '../../../engine/index.ts'
import {
  compileStepShaders,
  loadBenchModel,
  parseShaderStatistics,
  type StepSettings,
  type Vendor,
} from './gpu-estimate.ts'

export interface RegisterRow extends StepSettings {
  gpu: string
  /** Whether every kernel uses its variant with large or with small tiles. */
  tiles: 'large' | 'small'
  /** The largest number of 32-bit registers of any kernel. */
  registers: number
  /** The most spills of any kernel: registers on AMD, and stores to memory on the others. */
  spills: number
  /** The share of a step's FLOPs that is in kernels with spills. */
  spillingShare: number
  spillingKernels: string[]
}

type RegisterReader = (getStatistic: (name: string) => number) => {
  registers: number
  spills: number
}

const vendors: Readonly<Record<Vendor, { gpu: string; read: RegisterReader }>> = {
  amd: {
    gpu: 'RX 7900 XTX',
    read: (getStatistic) => ({
      registers: getStatistic('VGPRs'),
      spills: getStatistic('Spilled VGPRs') + getStatistic('Spilled SGPRs'),
    }),
  },
  // Apple's registers are counted in halves, and Adreno's in vectors of four.
  apple: {
    gpu: 'Apple M1',
    read: (getStatistic) => ({
      registers: Math.ceil(getStatistic('GPRs') / 2),
      spills: getStatistic('Spills'),
    }),
  },
  adreno: {
    gpu: 'Adreno 740',
    read: (getStatistic) => ({
      registers: 4 * getStatistic('Registers used'),
      spills: getStatistic('STP Count'),
    }),
  },
  nvidia: {
    gpu: 'NVIDIA GA104',
    read: (getStatistic) => ({
      registers: getStatistic('Number of GPRs'),
      spills: getStatistic('Spills to memory'),
    }),
  },
}

/**
 * Returns a row for each vendor and tile size. Vendors whose compiler is not installed are left
 * out.
 */
export async function measureStepRegisters(step: StepSettings): Promise<RegisterRow[]> {
  const { listDispatchWork, largeVariants, smallVariants } = await loadGpuEstimator()
  const model = await loadBenchModel(step.model)
  return (Object.keys(vendors) as Vendor[]).flatMap((vendor) =>
    (['large', 'small'] as const).flatMap((tiles) => {
      const compilerOutput = compileStepShaders(step, vendor, tiles)
      const dispatches = listDispatchWork({
        ...step,
        model,
        kernels: tiles === 'large' ? largeVariants : smallVariants,
      })
      return compilerOutput === null
        ? []
        : { ...step, tiles, ...summarizeRegisters(compilerOutput, vendor, dispatches) }
    }),
  )
}

export function summarizeRegisters(
  compilerOutput: string,
  vendor: Vendor,
  dispatches: Pick<DispatchWork, 'kernel' | 'shader' | 'flops'>[],
) {
  const { gpu, read } = vendors[vendor]
  const usageByShader = parseShaderStatistics(compilerOutput).map(read)
  const spillingDispatches = dispatches.filter(({ shader }) => usageByShader[shader].spills > 0)
  const sumFlops = (subset: typeof dispatches) => sum(subset.map(({ flops }) => flops))
  return {
    gpu,
    registers: Math.max(...usageByShader.map(({ registers }) => registers)),
    spills: Math.max(...usageByShader.map(({ spills }) => spills)),
    spillingShare: sumFlops(spillingDispatches) / sumFlops(dispatches),
    spillingKernels: [...new Set(spillingDispatches.map(({ kernel }) => kernel))],
  }
}
