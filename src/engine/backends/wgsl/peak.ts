/*
 * Measures a GPU's peak speed, against which `lab bench kernels` rates the real kernels.
 */

import type { Commands } from './commands.ts'
import { computeGrid, type Kernel, packIntegers, repeatLines } from './kernel.ts'
import type { Pipelines } from './pipelines.ts'
import type { Stopwatch } from './stopwatch.ts'

const THREADS = 1 << 16
/**
 * Numbers of accumulators to try, with four floats each. Devices differ in how many they need to
 * hide latency, and too many do not fit into registers.
 */
const ACCUMULATOR_COUNTS = [2, 3, 6]
/**
 * A round of the loop has this many multiply-adds for each accumulator. Browsers add a 64-bit counter
 * and an exit test to every loop without a constant bound, which would otherwise be measured too.
 */
const UNROLLED_STEPS = 32
const MIN_ROUNDS = 2
/** a dispatch of this length hides the cost of starting it */
const MIN_DISPATCH_MS = 1
const OUT_BYTES = 1024
/** The size of the kernel's three integers, with padding. */
const UNIFORM_BYTES = 16

interface PeakParts {
  commands: Commands
  pipelines: Pipelines
  stopwatch: Stopwatch
}

/**
 * Measures the device's speed with multiply-adds in registers alone, in GFLOP/s (two operations for
 * each multiply-add).
 */
export async function measurePeakGflops(
  { commands, pipelines, stopwatch }: PeakParts,
  seconds: number,
): Promise<number> {
  const { device } = commands
  const out = commands.createBuffer(OUT_BYTES)
  const uniforms = commands.createBuffer(UNIFORM_BYTES, GPUBufferUsage.UNIFORM)
  const gflops: number[] = []
  for (const accumulators of ACCUMULATOR_COUNTS) {
    const { pipeline, layout } = await pipelines.get(
      createMultiplyAddKernel(accumulators, MIN_ROUNDS),
    )
    const group = device.createBindGroup({
      layout,
      entries: [uniforms, out].map((buffer, binding) => ({ binding, resource: { buffer } })),
    })
    for (let [ms, rounds] = [0, MIN_ROUNDS]; ms < MIN_DISPATCH_MS; rounds *= 8) {
      const kernel = createMultiplyAddKernel(accumulators, rounds)
      device.queue.writeBuffer(uniforms, 0, packIntegers(kernel))
      ms = await stopwatch.time(
        [{ pipeline, group, grid: computeGrid(kernel) }],
        seconds / ACCUMULATOR_COUNTS.length,
      )
      /** Each accumulator has 4 floats, and a multiply-add counts as 2 operations. */
      gflops.push((THREADS * rounds * UNROLLED_STEPS * accumulators * 4 * 2) / ms / 1e6)
    }
  }
  uniforms.destroy()
  out.destroy()
  return Math.max(...gflops)
}

/**
 * Creates a kernel that only multiplies and adds. Its factor and summand come from the uniform
 * block, so the compiler cannot simplify the loop. All values converge to 2, so the final store
 * never runs; it only keeps the loop from being removed.
 */
function createMultiplyAddKernel(accumulators: number, rounds: number): Kernel {
  return {
    name: 'multiply-adds',
    buffers: { out: { memory: 'partial', type: 'vec4f', writes: true } },
    /** The shader divides by `half` to get its factor of 0.5. */
    integers: { rounds, half: 2 },
    threads: THREADS,
    body: `
let factor = 1.0 / f32(g.half);
let summand = f32(g.half) / 2.0;
${repeatLines(accumulators, (a) => `var a${a} = vec4f(f32(i + ${a}));`)}
for (var round = 0; round < g.rounds; round++) {
${repeatLines(UNROLLED_STEPS, () => repeatLines(accumulators, (a) => `a${a} = a${a} * factor + summand;`))}
}
let total = ${Array.from({ length: accumulators }, (_, a) => `a${a}`).join(' + ')};
if (total.x < 0.0) { store_out(i % ${OUT_BYTES / 16}, total); }`,
  }
}
