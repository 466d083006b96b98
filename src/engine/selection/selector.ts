/*
 * Decides what computes a run. On WebGPU, that is a chain of fallbacks: fast kernels, then
 * plain ones, and with `auto` at last the CPU. A backend from here has passed the self-test for the
 * run, and goes down the same chain when it is reopened after a failure.
 *
 * A run waits only for the default kernels to be compiled, tested and timed. All further
 * measurements must fit into a budget, which is a small share of the run's own time.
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
  largeVariants,
  smallVariants,
} from '../backends/wgsl/tiles.ts'
import { logIgnored } from '../base/debug-log.ts'
import { LabError } from '../base/errors.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import {
  autotune,
  computeBudgetMs,
  isFasterWithNudging,
  MAX_BUDGET_MS,
  TRIAL_MS,
} from './autotune.ts'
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
/** `auto` needs this much from a GPU, because only the CPU's results are bitwise reproducible. */
const MIN_GPU_SPEEDUP = 1.2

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
      choice.name,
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
    tuning ??= await this.timeUntunedKernels(request, key, cpuMs)
    if (isWorthTuning(request, tuning)) tuning = await this.tuneKernels(request, key, tuning)
    if (tuning.problem) trials.problems.unshift(tuning.problem)
    const speedup = isAuto
      ? await this.compareWithCpu(request, key, tuning)
      : Number.POSITIVE_INFINITY
    if (speedup < MIN_GPU_SPEEDUP)
      return this.fallBackToCpu(
        workload,
        `${describeSlowGpu(speedup, choice)}${describeRuledOut(trials)}`,
      )
    const backend = await this.openFirstThatPasses(request, [tuning.kernels, 'plain'], { tuning })
    // The tuned kernels have failed the self-test. The tuning is marked as expired, so that the
    // next run tunes again.
    if (backend.kernels !== tuning.kernels)
      await this.storeTuning(key, { ...tuning, measuredAtMs: 0 })
    return backend
  }

  /** Returns how many times as fast the GPU is as all threads together. */
  private async compareWithCpu(
    request: GpuSelectionRequest,
    key: string,
    tuning: Tuning,
  ): Promise<number> {
    const { trials, cores = 1, measureContendedMs } = request
    const { gpuMs, cpuMs } = tuning
    const computeSpeedup = (threadMs = cpuMs) => threadMs / cores / gpuMs
    const isDecidedWithoutContention = computeSpeedup() >= MIN_GPU_SPEEDUP || gpuMs >= cpuMs
    if (isDecidedWithoutContention || !measureContendedMs) return computeSpeedup()

    return this.withTuningLock(key, async (latestTuning = tuning) => {
      const contendedMs = { ...latestTuning.contendedMs }
      // The measurement takes about as long as a trial of kernels.
      if (!contendedMs[cores] && getBudgetMs(request, tuning) >= TRIAL_MS) {
        const { choice } = await this.openCpuBackend(trials.workload)
        const stepMs = await measureContendedMs(choice)
        contendedMs[cores] = stepMs === null ? cpuMs : trials.workload.workers * stepMs
        await this.storeTuning(key, { ...latestTuning, contendedMs })
      }
      return computeSpeedup(contendedMs[cores])
    })
  }

  /**
   * Times the first kernels that pass the self-test. Every tab has to compile and test them anyway,
   * so all do that at once, and only the timing is left to one of them.
   */
  private async timeUntunedKernels(
    { trials, onProgress }: GpuSelectionRequest,
    key: string,
    cpuMs: number,
  ): Promise<Tuning> {
    onProgress?.('self-test', 0)
    for (const kernels of [largeVariants, smallVariants, 'plain'] as const) {
      if (!(await trials.passesSelfTest(kernels))) continue
      const tuning = await this.withTuningLock(key, async (tuningOfAnotherTab) => {
        if (tuningOfAnotherTab) return tuningOfAnotherTab
        const gpuMs = await trials.measureStepMs(kernels)
        if (!Number.isFinite(gpuMs)) return null
        const isNudging = await isFasterWithNudging({ kernels, stepMs: gpuMs }, (isNudged) =>
          trials.timeAwaitedStep(kernels, isNudged),
        )
        return this.storeTuning(key, {
          version: 1,
          kernels,
          gpuMs,
          cpuMs,
          budgetMs: 0,
          isNudging,
          problem: trials.problems[0] ?? null,
          measuredAtMs: Date.now(),
        })
      })
      if (tuning) return tuning
    }
    throw new Error(trials.problems.at(-1))
  }

  private tuneKernels(request: GpuSelectionRequest, key: string, known: Tuning): Promise<Tuning> {
    const { trials, onProgress } = request
    const { model, batch } = trials.workload
    onProgress?.('autotuning', 0)
    return this.withTuningLock(key, async (tuning = known) => {
      if (!isWorthTuning(request, tuning)) return tuning
      const gpu = await trials.open()
      const budgetMs = getBudgetMs(request, tuning)
      const start = { kernels: tuning.kernels, stepMs: tuning.gpuMs }
      const { kernels, stepMs, isComplete } = await autotune(start, budgetMs, {
        passesSelfTest: (kernels) => trials.passesSelfTest(kernels),
        measureStepMs: (kernels) => trials.measureStepMs(kernels),
        haveSameShaders: (a, b) =>
          gpu.generateStepCode(model, batch, a) === gpu.generateStepCode(model, batch, b),
        onProgress: (fraction) => onProgress?.('autotuning', fraction),
      })
      return this.storeTuning(key, {
        ...tuning,
        kernels,
        gpuMs: stepMs,
        budgetMs: isComplete ? MAX_BUDGET_MS : budgetMs,
        problem: tuning.problem ?? trials.problems[0] ?? null,
      })
    })
  }

  /**
   * Measures while no other tab or process does. The measurement gets the latest tuning, because
   * another tab may have done the work meanwhile, and all must come to the same verdict.
   */
  private async withTuningLock<Result>(
    key: string,
    measure: (latestTuning: Tuning | undefined) => Promise<Result>,
  ): Promise<Result> {
    const releaseLock = await this.options.tunings?.acquireLock?.().catch(() => null)
    try {
      return await measure((await this.findTuning(key)) ?? undefined)
    } finally {
      releaseLock?.()
    }
  }

  private async storeTuning(key: string, tuning: Tuning): Promise<Tuning> {
    this.tuningsByKey.set(key, tuning)
    await this.options.tunings?.put(key, tuning).catch(logIgnored('backend', 'storing a tuning'))
    return tuning
  }

  /** The store comes first, because other tabs may have added to it. */
  private async findTuning(key: string): Promise<Tuning | null> {
    return (
      parseFreshTuning(await this.options.tunings?.get(key).catch(() => null)) ??
      parseFreshTuning(this.tuningsByKey.get(key))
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
        { tuning: areKernelsSuspect ? undefined : tuning, lastLossAtMs: nowMs },
      )
    }
    const kernelKind = kernels === 'plain' ? kernels : tuning?.budgetMs ? 'autotuned' : 'untuned'
    let reopened: Promise<Backend> | null = null
    return {
      ...backend,
      kernels,
      choice: {
        ...backend.choice,
        reason: `${backend.choice.reason}, with ${kernelKind} kernels${describeRuledOut(trials)}`,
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

/** The time that this run may spend on measurements, from its duration on the faster device. */
function getBudgetMs(
  { isAuto, trials, cores = 1, workloadCount = 1 }: GpuSelectionRequest,
  { gpuMs, cpuMs }: Tuning,
): number {
  const stepMs = isAuto ? Math.min(gpuMs, cpuMs / cores) : gpuMs
  return computeBudgetMs(stepMs * trials.workload.gradients * workloadCount)
}

/** Whether this run can pay for at least one trial more than the stored tuning has had. */
function isWorthTuning(request: GpuSelectionRequest, tuning: Tuning): boolean {
  const { isAuto, cores = 1 } = request
  const isHopeless = isAuto && tuning.gpuMs * cores > HOPELESS_SLOWDOWN * tuning.cpuMs
  return (
    tuning.kernels !== 'plain' &&
    !isHopeless &&
    getBudgetMs(request, tuning) >= tuning.budgetMs + TRIAL_MS
  )
}

const describeSlowGpu = (speedup: number, { adapter }: BackendChoice) =>
  speedup < 1
    ? `it is ${Number((1 / speedup).toPrecision(2))} times as fast here as the GPU ${adapter}`
    : `the GPU ${adapter} is less than ${MIN_GPU_SPEEDUP} times as fast here`

const describeRuledOut = ({ problems: [first] }: GpuTrials) =>
  first ? ` (other kernels were ruled out: ${first})` : ''
