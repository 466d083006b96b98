/*
 * `lab bench kernels`: times each kernel of a training step, and compares it with the device's
 * peak.
 */

import type { CompiledBackendName, KernelTime, ModelName } from '../../../engine/index.ts'
import type { BenchHost } from './hosts.ts'

/** Measurements of one kernel in a training step. */
interface KernelRow extends KernelTime {
  model: ModelName
  batch: number
  /** `gflops` divided by the device's peak, or null if `gflops` is null. */
  shareOfPeak: number | null
}

export interface KernelResult {
  /** The name of the GPU, or null without one. */
  adapter: string | null
  /** The device's GFLOP/s with multiply-adds alone: the best result over all models. */
  peakGflops: number
  /** The totals for the whole training step of each model. */
  steps: { model: ModelName; batch: number; stepMs: number; gflops: number; shareOfPeak: number }[]
  rows: KernelRow[]
}

/** Measures the kernels in a training step of each model, each kernel for about `seconds`. */
export async function benchKernels(
  {
    engine,
    models,
    batch,
    seconds,
  }: { engine: CompiledBackendName; models: ModelName[]; batch: number; seconds: number },
  host: BenchHost,
  reportProgress: (line: string) => void,
): Promise<KernelResult> {
  const profiles = []
  for (const model of models) {
    reportProgress(`${model}: timing its kernels`)
    const { port: benchFunctions, close } = await host.open()
    try {
      profiles.push({
        model,
        batch,
        ...(await benchFunctions.profile(engine, model, batch, seconds)),
      })
    } finally {
      await close()
    }
  }
  const peakGflops = Math.max(...profiles.map((profile) => profile.peakGflops))
  return {
    adapter: profiles[0].adapter,
    peakGflops,
    steps: profiles.map(({ model, stepMs, stepGflops: gflops }) => ({
      model,
      batch,
      stepMs,
      gflops,
      shareOfPeak: gflops / peakGflops,
    })),
    rows: profiles.flatMap(({ model, kernels }) =>
      kernels.map((kernel) => ({
        model,
        batch,
        ...kernel,
        shareOfPeak: kernel.gflops === null ? null : kernel.gflops / peakGflops,
      })),
    ),
  }
}
