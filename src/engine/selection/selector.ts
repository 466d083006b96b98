/*
 * Decides what computes a run. On WebGPU, that is a chain of fallbacks: autotuned kernels, then
 * plain ones, and with `auto` at last the CPU. A backend from here has passed the self-test for the
 * run, and goes down the same chain when it is reopened after a failure.
 *
 *     const backend = await new BackendSelector().open('auto', getWorkload(config))
 *     backend.choice.reason  // what was chosen, and what was ruled out
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { chooseBackend, hasSimd, isWgsl } from '../backends/choose.ts'
import { REPEATED_LOSS_MS } from '../backends/gpu.ts'
import { openBackend } from '../backends/index.ts'
import type { Backend, BackendChoice } from '../backends/types.ts'
import {
  describeVariants,
  getDefaultVariants,
  type KernelVariants,
} from '../backends/wgsl/tiles.ts'
import { logIgnored } from '../base/debug-log.ts'
import { LabError } from '../base/errors.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { autotune, isFasterWithNudging } from './autotune.ts'
import { describeGpuProblem, GpuCache, GpuTrials } from './gpu-trials.ts'
import { createCreepingProgress } from './steady-progress.ts'
import { parseFreshTuning, type Tuning, type TuningStore } from './tuning-store.ts'
import { measureCpuStepMs, type Workload } from './workload.ts'

/** `auto` gives up on a compiler that finishes no shader for this long. */
const AUTO_COMPILE_TIMEOUT_MS = 20_000
/** If a step and the whole run take the CPU no longer than this, compiling for a GPU cannot pay. */
const QUICK_STEP_MS = 10
const QUICK_RUN_MS = 30_000
/** No variant makes up for a GPU that is this many times slower than the CPU. */
const HOPELESS_SLOWDOWN = 3
/** Once kernels work, no further variant is begun after this time. */
const MAX_TUNING_MS = 15_000

export interface SelectorOptions {
  /** the browser and its version, which has its own shader compiler */
  name?: string
  chooseBackend?: typeof chooseBackend
  /**
   * Whether the user has chosen the backend `simd` for this device. It is then kept even if a run
   * prefers `int16`.
   */
  keepsSimd?: boolean
  /** Stores the results of autotuning. Without a store, they last as long as the selector. */
  tunings?: TuningStore
  /** how long `auto` waits for a compiler that makes no progress */
  compileTimeoutMs?: number
}

export interface SelectOptions {
  /** number of threads that would compute instead of the GPU; default 1 */
  cores?: number
  /**
   * Times a step of one worker while all `cores` threads compute. Hyper-threads and efficiency
   * cores make that slower than on a single thread. If it is absent or returns null, each thread
   * counts as a whole core.
   */
  measureContendedMs?(cpu: BackendChoice): Promise<number | null>
  /** number of such workloads that may share these cores or the GPU; default 1 */
  workloadCount?: number
  signal?: AbortSignal
  onProgress?(stage: 'self-test' | 'autotuning', fraction: number): void
}

/** `kernels` is present on WebGPU. */
export type SelectedBackend = Backend & { kernels?: KernelVariants }

type Preference = Pick<Workload, 'preferInt16'>

interface GpuSelectionRequest extends SelectOptions {
  isAuto: boolean
  trials: GpuTrials
}

/** Chooses and opens the backend of one run at a time. */
export class BackendSelector {
  private readonly gpu = new GpuCache()
  private nonGpuBackend: Backend | null = null
  private readonly tuningsByKey = new Map<string, Tuning>()

  constructor(private readonly options: SelectorOptions = {}) {}

  /** The choice before anything is tried. */
  async choose(
    requested: RunConfig['backend'],
    { preferInt16 }: Preference = {},
  ): Promise<BackendChoice> {
    const choice = await (this.options.chooseBackend ?? chooseBackend)(requested)
    // On ARM, integer products need as many instructions as floats. The choice ignores the CPU's
    // architecture all the same, because results would otherwise differ between machines.
    return requested === 'auto' && choice.name === 'simd' && preferInt16 && !this.options.keepsSimd
      ? { ...choice, name: 'int16' }
      : choice
  }

  /**
   * @throws LabError `backend` if a backend that was asked for by name does not work; the signal's
   * reason
   */
  async open(
    requested: RunConfig['backend'],
    workload: Workload,
    options: SelectOptions = {},
  ): Promise<SelectedBackend> {
    const choice = await this.choose(requested, workload)
    if (!isWgsl(choice.name)) return this.openCached(choice)
    const isAuto = requested === 'auto'
    const openGpu = async () => {
      options.signal?.throwIfAborted()
      return this.gpu.open(
        choice,
        isAuto ? (this.options.compileTimeoutMs ?? AUTO_COMPILE_TIMEOUT_MS) : undefined,
      )
    }
    // The reported progress keeps rising between real reports, so that other tabs do not drop this
    // one as stalled.
    const progress = options.onProgress && createCreepingProgress(options.onProgress)
    const request = {
      ...options,
      onProgress: progress?.report,
      isAuto,
      trials: new GpuTrials(openGpu, choice, workload),
    }
    return this.selectFastest(request)
      .catch((error) => this.handleGpuFailure(request, error))
      .finally(progress?.stop)
  }

  /** Frees the GPU, and returns the CPU's backend with the reason for it. */
  async fallBackToCpu(preference: Preference, reason: string): Promise<Backend> {
    this.close()
    const cpu = await this.openCpuBackend(preference)
    return {
      ...cpu,
      choice: { ...cpu.choice, reason: `the compiled engine on the CPU, because ${reason}` },
    }
  }

  close(): void {
    this.gpu.close()
  }

  private async selectFastest(request: GpuSelectionRequest): Promise<SelectedBackend> {
    const { isAuto, trials, cores = 1, workloadCount = 1 } = request
    const { choice, workload } = trials
    if (!isAuto && getDefaultVariants(choice) === 'plain')
      return this.openFirstThatPasses(request, ['plain'])
    const { model, batch, workers } = workload
    const key = JSON.stringify([
      this.options.name,
      choice.adapter,
      isAuto ? 'auto' : choice.name,
      model.name,
      model.size,
      model.imageShape,
      batch,
      workers,
      ...(workload.preferInt16 ? ['int16'] : []),
      ...(workload.frozen ? [workload.frozen.mode] : []),
      ...(model.base ? [model.base.size] : []),
      // The same weights can be exported for images of any size.
      ...(model.extras.layers ? [bytesToHex(sha256(utf8ToBytes(model.extras.layers)))] : []),
    ])
    let tuning = await this.findTuning(key)
    const cpuMs =
      tuning?.cpuMs ?? (await measureCpuStepMs(await this.openCpuBackend(workload), workload))
    const parallelCpuMs = cpuMs / Math.max(1, cores / workloadCount)
    if (
      isAuto &&
      parallelCpuMs <= QUICK_STEP_MS &&
      parallelCpuMs * workload.gradients <= QUICK_RUN_MS
    )
      return this.fallBackToCpu(
        workload,
        `a step takes only ${parallelCpuMs.toPrecision(2)} ms there, so compiling for the GPU would not pay`,
      )
    tuning ??= await this.autotuneOnce(request, key, cpuMs)
    if (tuning.problem) trials.problems.unshift(tuning.problem)
    const slowdown = isAuto ? await this.compareWithCpu(request, key, tuning) : 0
    if (slowdown > 1)
      return this.fallBackToCpu(
        workload,
        `it is ${Number(slowdown.toPrecision(2))} times as fast here as the GPU${describeRuledOut(trials)}`,
      )
    const backend = await this.openFirstThatPasses(request, [tuning.kernels, 'plain'], { tuning })
    // The tuned kernels have failed the self-test. The tuning is marked as expired, so that the
    // next run tunes again.
    if (backend.kernels !== tuning.kernels)
      await this.storeTuning(key, { ...tuning, measuredAtMs: 0 })
    return backend
  }

  /** Returns how many times as long the GPU takes as all threads together. */
  private async compareWithCpu(
    { trials: { workload }, cores = 1, measureContendedMs }: GpuSelectionRequest,
    key: string,
    tuning: Tuning,
  ): Promise<number> {
    const { gpuMs, cpuMs } = tuning
    const slowdownWithWholeCores = (gpuMs * cores) / cpuMs
    const isDecidedWithoutContention = slowdownWithWholeCores <= 1 || gpuMs >= cpuMs
    if (isDecidedWithoutContention || !measureContendedMs) return slowdownWithWholeCores

    const releaseLock = await this.options.tunings?.acquireLock?.().catch(() => null)
    try {
      // Another tab may have measured it meanwhile, and all must come to the same verdict.
      const storedTuning = parseFreshTuning(await this.options.tunings?.get(key).catch(() => null))
      const contendedMs = { ...tuning.contendedMs, ...storedTuning?.contendedMs }
      if (!contendedMs[cores]) {
        const { choice } = await this.openCpuBackend(workload)
        const stepMs = await measureContendedMs(choice)
        contendedMs[cores] = stepMs === null ? cpuMs : workload.workers * stepMs
        await this.storeTuning(key, { ...tuning, contendedMs })
      }
      return (gpuMs * cores) / contendedMs[cores]
    } finally {
      releaseLock?.()
    }
  }

  private async autotuneOnce(
    { isAuto, trials, cores = 1, onProgress }: GpuSelectionRequest,
    key: string,
    cpuMs: number,
  ): Promise<Tuning> {
    const { tunings } = this.options
    const { model, batch } = trials.workload
    onProgress?.('autotuning', 0)
    const releaseLock = await tunings?.acquireLock?.().catch(() => null)
    try {
      const tuningOfAnotherTab = await this.findTuning(key)
      if (tuningOfAnotherTab) return tuningOfAnotherTab
      const gpu = await trials.open()
      let firstResultMs: number | null = null
      const winner = await autotune({
        passesSelfTest: (kernels) => trials.passesSelfTest(kernels),
        measureStepMs: (kernels) => trials.measureStepMs(kernels),
        haveSameShaders: (a, b) =>
          gpu.generateStepCode(model, batch, a) === gpu.generateStepCode(model, batch, b),
        shouldStop(bestMs) {
          firstResultMs ??= performance.now()
          return (
            performance.now() - firstResultMs > MAX_TUNING_MS ||
            (isAuto && bestMs * cores > HOPELESS_SLOWDOWN * cpuMs)
          )
        },
        onProgress: (fraction) => onProgress?.('autotuning', fraction),
      })
      if (!winner) throw new Error(trials.problems.at(-1))
      const isNudging = await isFasterWithNudging(winner, (isNudged) =>
        trials.timeAwaitedStep(winner.kernels, isNudged),
      )
      const [problem = null] = trials.problems
      const tuning: Tuning = {
        version: 1,
        kernels: winner.kernels,
        gpuMs: winner.stepMs,
        isNudging,
        cpuMs,
        problem,
        measuredAtMs: Date.now(),
      }
      await this.storeTuning(key, tuning)
      return tuning
    } finally {
      releaseLock?.()
    }
  }

  private async storeTuning(key: string, tuning: Tuning): Promise<void> {
    this.tuningsByKey.set(key, tuning)
    await this.options.tunings?.put(key, tuning).catch(logIgnored('backend', 'storing a tuning'))
  }

  private async findTuning(key: string): Promise<Tuning | null> {
    return (
      parseFreshTuning(this.tuningsByKey.get(key)) ??
      parseFreshTuning(await this.options.tunings?.get(key).catch(() => null))
    )
  }

  /**
   * Opens a backend with the first candidate kernels that pass the self-test. Stored kernels are
   * tested too, because the driver may have changed.
   * @param lastLossAtMs when the run last lost a device
   */
  private async openFirstThatPasses(
    request: GpuSelectionRequest,
    candidates: KernelVariants[],
    { tuning, lastLossAtMs }: { tuning?: Tuning; lastLossAtMs?: number } = {},
  ): Promise<SelectedBackend> {
    const { trials, isAuto } = request
    const [kernels, ...remainingCandidates] = new Set(candidates)
    if (!kernels) throw new Error(trials.problems.at(-1))
    request.onProgress?.('self-test', 0)
    if (!(await trials.passesSelfTest(kernels)))
      return this.openFirstThatPasses(request, remainingCandidates, { lastLossAtMs })
    const { commands } = await trials.open()
    commands.isNudging = tuning?.isNudging ?? false
    const backend = await trials.createBackend(kernels, {
      kernels: describeVariants(kernels),
      ...(tuning && { speedup: tuning.cpuMs / tuning.gpuMs }),
    })
    const reopenAfterLoss = () => {
      const nowMs = performance.now()
      // A single loss is no fault of the kernels: laptops lose their device when they sleep.
      const areKernelsSuspect =
        commands.areKernelsToBlame ||
        (lastLossAtMs !== undefined && nowMs - lastLossAtMs < REPEATED_LOSS_MS)
      if (areKernelsSuspect) trials.problems.push(describeGpuProblem(commands.failure))
      this.gpu.close()
      return this.openFirstThatPasses(
        { ...request, onProgress: undefined },
        areKernelsSuspect ? remainingCandidates : candidates,
        { lastLossAtMs: nowMs },
      )
    }
    let reopened: Promise<Backend> | null = null
    return {
      ...backend,
      kernels,
      choice: {
        ...backend.choice,
        reason: `${backend.choice.reason}, with ${kernels === 'plain' ? kernels : 'autotuned'} kernels${describeRuledOut(trials)}`,
      },
      fallsBack: isAuto,
      reopen: () => {
        reopened ??= reopenAfterLoss().catch((error) => this.handleGpuFailure(request, error))
        return reopened
      },
    }
  }

  private handleGpuFailure(
    { isAuto, signal, trials }: GpuSelectionRequest,
    cause: unknown,
  ): Promise<Backend> {
    signal?.throwIfAborted()
    if (isAuto)
      return this.fallBackToCpu(
        trials.workload,
        `the GPU is of no use: ${describeGpuProblem(cause)}`,
      )
    this.close()
    throw new LabError('backend', `backend: ${describeGpuProblem(cause)}. Choose auto or simd`, {
      cause,
    })
  }

  private async openCpuBackend({ preferInt16 }: Preference): Promise<Backend> {
    const compiledName = preferInt16 ? 'int16' : 'simd'
    return this.openCached(await this.choose(hasSimd() ? compiledName : 'wasm'))
  }

  private async openCached(choice: BackendChoice): Promise<Backend> {
    if (this.nonGpuBackend?.choice.name !== choice.name || !this.nonGpuBackend.usable())
      this.nonGpuBackend = await openBackend(choice)
    return { ...this.nonGpuBackend, choice }
  }
}

const describeRuledOut = ({ problems: [first] }: GpuTrials) =>
  first ? ` (other kernels were ruled out: ${first})` : ''
