import { describe, expect, it } from 'vitest'
import { estimateStepOnGpu, parseShaderCosts, SHADER_MARKER } from './gpu-estimate.ts'
import { summarizeRegisters } from './registers.ts'

const statistics = (
  latency: number,
  interval: number,
  spilledRegisters: number,
) => `${SHADER_MARKER}
*** SHADER STATS ***
SGPRS: 128
VGPRS: 72
Spilled SGPRs: 0
Spilled VGPRs: ${spilledRegisters}
Latency: ${latency}
Inverse Throughput: ${interval}
********************
`

describe('the estimate of a training step', () => {
  it('reads what the compiler says about each shader', () => {
    expect(
      parseShaderCosts(`Warning: something\n${statistics(2400, 240, 0)}${statistics(800, 16, 7)}`),
    ).toEqual([
      { latency: 2400, interval: 240, spilledRegisters: 0 },
      { latency: 800, interval: 16, spilledRegisters: 7 },
    ])
    expect(() => parseShaderCosts(`${SHADER_MARKER}\nnothing`)).toThrow(
      'does not tell "Spilled VGPRs"',
    )
  })

  it('says which kernels spill on another vendor’s GPU, and how much of the work they do', () => {
    const printed = `${SHADER_MARKER}\nGPRs: 255\nSpills: 30\n${SHADER_MARKER}\nGPRs: 40\nSpills: 0\n`
    const work = [0, 1, 1, 0].map((shader) => ({
      kernel: `kernel ${shader}`,
      shader,
      flops: 1 + 2 * shader,
    }))
    expect(summarizeRegisters(printed, 'apple', work)).toEqual({
      gpu: 'Apple M1',
      registers: 128,
      spills: 30,
      spillingShare: 0.25,
      spillingKernels: ['kernel 0'],
    })
  })

  it('takes the maximum of latency, compute and memory time with the real loop counts, and adds the dispatch overhead', () => {
    const gpu = {
      name: 'a card',
      computeUnits: 10,
      ghz: 1,
      memoryGBs: 100,
      cacheGBs: 1000,
      cacheMiB: 1,
    }
    const shaders = [
      { latency: 8_000, interval: 100, spilledRegisters: 0 },
      { latency: 1_000, interval: 10, spilledRegisters: 3 },
    ]
    const common = { threads: 64, workgroup: 64, loops: [], bytes: 0 }
    const { ms, dispatches, spilledRegisters, kernels } = estimateStepOnGpu(
      gpu,
      [
        { ...common, kernel: 'waits', shader: 0 },
        // The compiler assumes 8 rounds of the outer loop and 4 of the inner one; here there are 16
        // and 8.
        { ...common, kernel: 'waits', shader: 0, loops: [16, 8] },
        { ...common, kernel: 'computes', shader: 1, threads: 64 * 5_000 },
        // 991 workgroups on 10 units take as long as 1,000.
        { ...common, kernel: 'computes', shader: 1, threads: 256 * 991, workgroup: 256 },
        { ...common, kernel: 'moves', shader: 1, bytes: 10e6 },
      ],
      shaders,
    )
    const expected = { waits: 8 + 32 + 8, computes: 5 + 4 + 4 + 4, moves: 100 + 4 }
    expect(
      Object.fromEntries(kernels.map(({ kernel, ms }) => [kernel, Math.round(ms * 1e3)])),
    ).toEqual(expected)
    expect(kernels.map(({ kernel }) => kernel)).toEqual(['moves', 'waits', 'computes'])
    expect([ms.toFixed(3), dispatches, spilledRegisters]).toEqual(['0.169', 5, 3])
  })
})
