/*
 * `lab bench gpu-estimate`: estimates the time of a training step on GPUs that this machine lacks.
 * Mesa's shader compilers run without the hardware and report statistics for each shader, which a
 * roofline model turns into times.
 */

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
import { importOnnxFile } from '../../models/commands/read-onnx.ts'
import { BenchError } from './hosts.ts'

/**
 * Describes a training step of `workers` simulated workers at once, each with `batch` examples. On
 * the GPU it is a series of dispatches, each of which runs one kernel.
 */
export interface StepSettings {
  backend: WgslName
  /** A model's name, or the path of an ONNX file. */
  model: string
  batch: number
  workers: number
}

export const loadBenchModel = async (model: string): Promise<Model> =>
  isOnnxFile(model)
    ? buildBaseModel(resolveConfig((await importOnnxFile(model)).settings).config)
    : buildModel(model as ModelName, shapes10.manifest)

/** The estimated time of a training step on one GPU. */
export interface EstimateRow extends StepSettings {
  gpu: string
  ms: number
  dispatches: number
  /** The most registers that any kernel spills into memory. */
  spilledRegisters: number
  /** The totals of each kernel over its dispatches, slowest kernel first. */
  kernels: { kernel: string; dispatches: number; ms: number }[]
}

/**
 * The compiler's statistics about a shader. `latency` is how many cycles a wave of 64 threads takes
 * from start to end, `interval` how many pass between the ends of two waves.
 */
export interface ShaderCost {
  spilledRegisters: number
  latency: number
  interval: number
}

interface Gpu {
  name: string
  computeUnits: number
  ghz: number
  /** The memory bandwidth in GB/s. */
  memoryGBs: number
  /** The cache bandwidth in GB/s. */
  cacheGBs: number
  /** The size of the last-level cache. */
  cacheMiB: number
}

/** A large GPU, and a small one that is part of a CPU. */
export const referenceGpus: Gpu[] = [
  { name: 'RX 7900 XTX', computeUnits: 96, ghz: 2.4, memoryGBs: 960, cacheGBs: 2500, cacheMiB: 64 },
  { name: 'Radeon 780M', computeUnits: 12, ghz: 2.6, memoryGBs: 90, cacheGBs: 300, cacheMiB: 1.5 },
]
/** Time to start a dispatch, including the wait for the previous one. */
const DISPATCH_START_US = 4
const WAVE_SIZE = 64
/**
 * How many iterations the compiler assumes for a loop: for the outermost one, the next one, and all
 * further inside (aco_statistics.cpp in Mesa).
 */
const ASSUMED_ITERATIONS = [8, 4]
const ASSUMED_INNER_ITERATIONS = 2
/** The line that compile-step.ts prints before the statistics of each shader. */
export const SHADER_MARKER = '@@ shader'

/**
 * Estimates the time of a training step on AMD's GPUs without having one. A kernel takes as long as
 * its computing or its memory traffic, whichever is longer, plus the start of the dispatch.
 * Computing time comes from AMD's compiler, corrected for the real loop counts. Estimates are right
 * within a factor of 2; comparisons between two versions of a kernel are more accurate.
 * @throws Error of the kind `set-up` if the driver is missing
 */
export async function estimateStep(step: StepSettings): Promise<EstimateRow[]> {
  const { listDispatchWork } = await loadGpuEstimator()
  const shaders = parseShaderCosts(compileStepShaders(step, 'amd', 'large') ?? '')
  const dispatchWork = listDispatchWork({ ...step, model: await loadBenchModel(step.model) })
  return referenceGpus.map((gpu) => ({
    ...step,
    gpu: gpu.name,
    ...estimateStepOnGpu(gpu, dispatchWork, shaders),
  }))
}

/**
 * Estimates the milliseconds of a kernel that reads two float32 vectors of this size and writes
 * one.
 */
export function estimateVectorKernel(gpu: Gpu, size: number): number {
  const movedBytes = 3 * Float32Array.BYTES_PER_ELEMENT * size
  return DISPATCH_START_US / 1e3 + movedBytes / gpu.memoryGBs / 1e6
}

/**
 * Estimates a step on one GPU from the work of its dispatches.
 * @param shaders the statistics of each shader, indexed by the `shader` of a dispatch
 */
export function estimateStepOnGpu(
  gpu: Gpu,
  dispatchWork: Omit<DispatchWork, 'flops'>[],
  shaders: ShaderCost[],
): Omit<EstimateRow, keyof StepSettings | 'gpu'> {
  const totalsByKernel = new Map<string, { kernel: string; dispatches: number; ms: number }>()
  for (const {
    kernel,
    shader: shaderIndex,
    threads,
    workgroup: workgroupSize,
    loops: loopCounts,
    bytes,
  } of dispatchWork) {
    const { latency, interval: cyclesBetweenWaves } = shaders[shaderIndex]
    // Corrects the compiler's statistics from its assumed iterations to the real ones.
    const loopFactor = loopCounts.reduce(
      (product, count, depth) =>
        (product * count) / (ASSUMED_ITERATIONS[depth] ?? ASSUMED_INNER_ITERATIONS),
      1,
    )
    const cyclesPerUs = gpu.ghz * 1e3
    const latencyUs = (latency * loopFactor) / cyclesPerUs
    const wavesPerUnit =
      Math.ceil(threads / workgroupSize / gpu.computeUnits) * (workgroupSize / WAVE_SIZE)
    const computeUs = (wavesPerUnit * cyclesBetweenWaves * loopFactor) / cyclesPerUs
    const bandwidthGBs = bytes / 2 ** 20 < gpu.cacheMiB ? gpu.cacheGBs : gpu.memoryGBs
    const memoryUs = bytes / (bandwidthGBs * 1e3)
    const total = totalsByKernel.get(kernel) ?? { kernel, dispatches: 0, ms: 0 }
    totalsByKernel.set(kernel, {
      kernel,
      dispatches: total.dispatches + 1,
      ms: total.ms + (Math.max(latencyUs, computeUs, memoryUs) + DISPATCH_START_US) / 1e3,
    })
  }
  const kernels = [...totalsByKernel.values()].sort((a, b) => b.ms - a.ms)
  return {
    ms: kernels.reduce((total, { ms }) => total + ms, 0),
    dispatches: dispatchWork.length,
    spilledRegisters: Math.max(...shaders.map(({ spilledRegisters }) => spilledRegisters)),
    kernels,
  }
}

export type Vendor = Parameters<typeof nodeCompilingFor>[0]

/**
 * Compiles a step's shaders in a child process, because a process chooses its driver when it
 * starts. Returns what the compiler has printed, or null if the vendor's compiler is not installed.
 * @param tiles whether every kernel uses its variant with large or with small tiles
 */
export function compileStepShaders(
  { backend, model, batch, workers }: StepSettings,
  vendor: Vendor,
  tiles: 'large' | 'small',
): string | null {
  const compilingNode = nodeCompilingFor(vendor)
  if (!compilingNode) return null
  const [program, ...flags] = compilingNode.command
  const script = fileURLToPath(
    new URL('../../../../scripts/threads/compile-step.mjs', import.meta.url),
  )
  const { status, stderr } = spawnSync(
    program,
    [...flags, script, backend, model, String(batch), String(workers), tiles],
    {
      env: { ...process.env, ...compilingNode.env },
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
export const parseShaderStatistics = (text: string) =>
  text
    .split(`${SHADER_MARKER}\n`)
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
export function parseShaderCosts(text: string): ShaderCost[] {
  return parseShaderStatistics(text).map((getStatistic) => ({
    spilledRegisters: getStatistic('Spilled VGPRs') + getStatistic('Spilled SGPRs'),
    latency: getStatistic('Latency'),
    interval: getStatistic('Inverse Throughput'),
  }))
}
