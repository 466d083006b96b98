import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { nodeCompilingFor } from '../../../../setup/gpu-drivers.mjs'
import {
  buildBaseModel,
  buildModel,
  type DispatchWork,
  isOnnxFile,
  loadGpuEstimator,
  type Model,
  type ModelName,
  resolveConfig,
  shapes10,
  type WgslName,
} from '../../../engine/index.ts'
import { readOnnx } from '../../models/commands/read-onnx.ts'
import { BenchError } from './hosts.ts'

/** A training step: of one worker, or of several at once with such a batch each. */
export interface StepSettings {
  backend: WgslName
  /** a name, or the path of an ONNX file */
  model: string
  batch: number
  workers: number
}

export const modelNamed = async (model: string): Promise<Model> =>
  isOnnxFile(model)
    ? buildBaseModel(resolveConfig((await readOnnx(model)).settings).config)
    : buildModel(model as ModelName, shapes10.manifest)

/** The estimated time of a training step on one GPU. */
export interface EstimateRow extends StepSettings {
  gpu: string
  ms: number
  dispatches: number
  /** registers that the worst kernel spills into memory */
  spilledRegisters: number
  /** the dispatches of each kernel added up, longest first */
  kernels: { kernel: string; dispatches: number; ms: number }[]
}

/**
 * The compiler's statistics about a shader. `latency` is how many cycles a wave of 64 threads takes
 * from start to end, `interval` how many pass between the ends of two waves.
 */
export interface ShaderCost {
  spilled: number
  latency: number
  interval: number
}

interface Gpu {
  name: string
  /** compute units */
  units: number
  ghz: number
  /** bandwidth in GB/s */
  memory: number
  /** bandwidth in GB/s */
  cache: number
  /** size of the last-level cache */
  cacheMiB: number
}

/** A large GPU, and a small one that is part of a CPU. */
export const gpus: Gpu[] = [
  { name: 'RX 7900 XTX', units: 96, ghz: 2.4, memory: 960, cache: 2500, cacheMiB: 64 },
  { name: 'Radeon 780M', units: 12, ghz: 2.6, memory: 90, cache: 300, cacheMiB: 1.5 },
]
/** Time to start a dispatch, including the wait for the previous one. */
const START_US = 4
const WAVE = 64
/**
 * How many rounds of a loop the compiler assumes: for the outermost loop, the next one, and all
 * further inside (aco_statistics.cpp in Mesa).
 */
const ASSUMED_LOOPS = [8, 4]
const ASSUMED_INNER_LOOP = 2
export const MARK = '@@ shader'

/**
 * Estimates the time of a training step on AMD's GPUs without having one. A kernel takes as long as
 * its computing or its memory traffic, whichever is longer, plus the start of the dispatch.
 * Computing time comes from AMD's compiler, corrected for the real loop counts. Estimates are right
 * within a factor of 2; comparisons between two versions of a kernel are more accurate.
 * @throws Error of the kind `set-up` if the driver is missing
 */
export async function estimateStep(step: StepSettings): Promise<EstimateRow[]> {
  const { listDispatchWork } = await loadGpuEstimator()
  const shaders = shaderCostsIn(compile(step, 'amd', 'large') ?? '')
  const work = listDispatchWork({ ...step, model: await modelNamed(step.model) })
  return gpus.map((gpu) => ({ ...step, gpu: gpu.name, ...estimateOn(gpu, work, shaders) }))
}

/** The milliseconds of a kernel that reads two vectors of this size, and writes one. */
export const estimateVectorKernel = (gpu: Gpu, size: number): number =>
  START_US / 1e3 + (12 * size) / gpu.memory / 1e6

/** @param shaders statistics of each shader, by its number in `work` */
export function estimateOn(
  gpu: Gpu,
  work: Omit<DispatchWork, 'flops'>[],
  shaders: ShaderCost[],
): Omit<EstimateRow, keyof StepSettings | 'gpu'> {
  const byKernel = new Map<string, { kernel: string; dispatches: number; ms: number }>()
  for (const { kernel, shader, threads, workgroup, loops, bytes } of work) {
    const { latency, interval } = shaders[shader]
    const rounds = loops.reduce(
      (product, count, depth) => (product * count) / (ASSUMED_LOOPS[depth] ?? ASSUMED_INNER_LOOP),
      1,
    )
    const cyclesPerUs = gpu.ghz * 1e3
    const waiting = (latency * rounds) / cyclesPerUs
    const computing =
      (Math.ceil(threads / workgroup / gpu.units) * (workgroup / WAVE) * interval * rounds) /
      cyclesPerUs
    const moving = bytes / ((bytes / 2 ** 20 < gpu.cacheMiB ? gpu.cache : gpu.memory) * 1e3)
    const sum = byKernel.get(kernel) ?? { kernel, dispatches: 0, ms: 0 }
    byKernel.set(kernel, {
      kernel,
      dispatches: sum.dispatches + 1,
      ms: sum.ms + (Math.max(waiting, computing, moving) + START_US) / 1e3,
    })
  }
  const kernels = [...byKernel.values()].sort((a, b) => b.ms - a.ms)
  return {
    ms: kernels.reduce((sum, { ms }) => sum + ms, 0),
    dispatches: work.length,
    spilledRegisters: Math.max(...shaders.map(({ spilled }) => spilled)),
    kernels,
  }
}

export type Vendor = Parameters<typeof nodeCompilingFor>[0]

/**
 * Compiles in another process, because a process chooses its driver when it starts. Returns what
 * the compiler has printed, or null if it is not here.
 * @param tiles which variant of every kernel
 */
export function compile(
  { backend, model, batch, workers }: StepSettings,
  vendor: Vendor,
  tiles: 'large' | 'small',
): string | null {
  const node = nodeCompilingFor(vendor)
  if (!node) return null
  const [program, ...flags] = node.command
  const script = fileURLToPath(
    new URL('../../../../scripts/threads/compile-step.mjs', import.meta.url),
  )
  const { status, stderr } = spawnSync(
    program,
    [...flags, script, backend, model, String(batch), String(workers), tiles],
    {
      env: { ...process.env, ...node.env },
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
    },
  )
  if (status !== 0)
    throw new BenchError(
      `the shaders of ${model} could not be compiled: ${stderr.trim().split('\n').slice(-3).join(' ')}`,
    )
  return stderr
}

/**
 * Splits what a compiler has printed by shader. Each function returns one of that shader's
 * statistics by its name.
 */
export const statisticsIn = (text: string) =>
  text
    .split(`${MARK}\n`)
    .slice(1)
    .map((block) => (name: string) => {
      const match = new RegExp(`^${name}: (\\d+)`, 'm').exec(block)
      if (!match)
        throw new BenchError(
          `the compiler does not tell "${name}" of a shader; this needs a newer Mesa`,
        )
      return Number(match[1])
    })

/** Reads the statistics that Mesa prints with RADV_DEBUG=shaderstats. */
export function shaderCostsIn(text: string): ShaderCost[] {
  return statisticsIn(text).map((statistic) => ({
    spilled: statistic('Spilled VGPRs') + statistic('Spilled SGPRs'),
    latency: statistic('Latency'),
    interval: statistic('Inverse Throughput'),
  }))
}
