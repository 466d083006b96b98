/*
 * How many registers the kernels need on the GPUs of four vendors, by Mesa's compilers. What does
 * not fit is spilled to memory, which is slow.
 */

import { type DispatchWork, loadGpuEstimator, sum } from '../../../engine/index.ts'
import {
  compile,
  modelNamed,
  type StepSettings,
  statisticsIn,
  type Vendor,
} from './gpu-estimate.ts'

export interface RegisterRow extends StepSettings {
  gpu: string
  /** which variant of every kernel */
  tiles: 'large' | 'small'
  /** 32-bit registers of the kernel that needs most */
  registers: number
  /** of the kernel that spills most: registers on AMD, and stores to memory on the others */
  spills: number
  /** the share of a step's FLOPs that is in kernels with spills */
  spillingShare: number
  spillingKernels: string[]
}

type Reader = (statistic: (name: string) => number) => { registers: number; spills: number }

const vendors: Readonly<Record<Vendor, { gpu: string; read: Reader }>> = {
  amd: {
    gpu: 'RX 7900 XTX',
    read: (of) => ({ registers: of('VGPRs'), spills: of('Spilled VGPRs') + of('Spilled SGPRs') }),
  },
  // Apple's registers are counted in halves, and Adreno's in vectors of four.
  apple: {
    gpu: 'Apple M1',
    read: (of) => ({ registers: Math.ceil(of('GPRs') / 2), spills: of('Spills') }),
  },
  adreno: {
    gpu: 'Adreno 740',
    read: (of) => ({ registers: 4 * of('Registers used'), spills: of('STP Count') }),
  },
  nvidia: {
    gpu: 'NVIDIA GA104',
    read: (of) => ({ registers: of('Number of GPRs'), spills: of('Spills to memory') }),
  },
}

/** Leaves out vendors whose compiler is not here. */
export async function registersOfStep(step: StepSettings): Promise<RegisterRow[]> {
  const { listDispatchWork, largeVariants, smallVariants } = await loadGpuEstimator()
  const model = await modelNamed(step.model)
  return (Object.keys(vendors) as Vendor[]).flatMap((vendor) =>
    (['large', 'small'] as const).flatMap((tiles) => {
      const printed = compile(step, vendor, tiles)
      const work = listDispatchWork({
        ...step,
        model,
        kernels: tiles === 'large' ? largeVariants : smallVariants,
      })
      return printed === null ? [] : { ...step, tiles, ...registersIn(printed, vendor, work) }
    }),
  )
}

export function registersIn(
  printed: string,
  vendor: Vendor,
  work: Pick<DispatchWork, 'kernel' | 'shader' | 'flops'>[],
) {
  const { gpu, read } = vendors[vendor]
  const shaders = statisticsIn(printed).map(read)
  const spilling = work.filter(({ shader }) => shaders[shader].spills > 0)
  const flopsOf = (some: typeof work) => sum(some.map(({ flops }) => flops))
  return {
    gpu,
    registers: Math.max(...shaders.map(({ registers }) => registers)),
    spills: Math.max(...shaders.map(({ spills }) => spills)),
    spillingShare: flopsOf(spilling) / flopsOf(work),
    spillingKernels: [...new Set(spilling.map(({ kernel }) => kernel))],
  }
}
