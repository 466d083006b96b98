/*
 * Decides what computes a run. On WebGPU, that is a chain of fallbacks: autotuned kernels, then
 * plain ones, and with `auto` at last the CPU. A backend from here has passed the self-test for the
 * run, and goes down the same chain when it is reopened after a failure.
 *
 *     const backend = await new BackendSelector().open('auto', workloadOf(config))
 *     backend.choice.reason  // what was chosen, and what was ruled out
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { chooseBackend, hasSimd, isWgsl } from '../backends/choose.ts'
import { RELAPSE_MS } from '../backends/gpu.ts'
import { openBackend } from '../backends/index.ts'
import type { Backend, BackendChoice } from '../backends/types.ts'
import { defaultKernels, type Kernels, kernelsText } from '../backends/wgsl/tiles.ts'
import { logIgnored } from '../base/debug-log.ts'
import { LabError } from '../base/errors.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { autotune, isFasterWithNudging } from './autotune.ts'
import { GpuTrials, KeptGpu, problemIn } from './gpu-trials.ts'
import { steadyProgress } from './steady-progress.ts'
import { type Tuning, type TuningStore, validTuning } from './tuning-store.ts'
import { cpuStepMs, type Workload } from './workload.ts'

/** `auto` gives up on a compiler that finishes no shader for this long. */
const AUTO_PATIENCE_MS = 20_000
/** If a step and the whole run take the CPU no longer than this, compiling for a GPU cannot pay. */
const [QUICK_STEP_MS, QUICK_RUN_MS] = [10, 30_000]
/** No variant makes up for a GPU that is this many times slower than the CPU. */
const HOPELESS = 3
/** Once kernels work, no further variant is begun after this time. */
const TUNING_MS = 15_000

export interface SelectorOptions {
  /** the browser and its version, which has its own shader compiler */
  name?: string
  chooseBackend?: typeof chooseBackend
  /**
   * whether somebody has asked this device for simd, which then holds even if a run prefers int16
   */
  keepsSimd?: boolean
  /** Without one, results last as long as the selector. */
  tunings?: TuningStore
  /** how long `auto` waits for a compiler that makes no progress */
  patienceMs?: number
}

export interface SelectOptions {
  /** number of threads that would compute instead of the GPU; default 1 */
  cores?: number
  /**
   * Times a step of one worker while so many threads compute. Hyper-threads and efficiency cores
   * make that longer than on a single thread. Without a result, they count as whole cores.
   */
  measureContendedMs?(cpu: BackendChoice): Promise<number | null>
  /** number of such workloads that may share these cores or the GPU; default 1 */
  sharers?: number
  signal?: AbortSignal
  onProgress?(stage: 'self-test' | 'autotuning', fraction: number): void
}

/** `kernels` is present on WebGPU. */
export type SelectedBackend = Backend & { kernels?: Kernels }

type Preference = Pick<Workload, 'preferInt16'>

interface Request extends SelectOptions {
  isAuto: boolean
  trials: GpuTrials
}

/** Serves one run at a time. */
export class BackendSelector {
  private readonly gpu = new KeptGpu()
  private other: Backend | null = null
  private readonly known = new Map<string, Tuning>()

  constructor(private readonly options: SelectorOptions = {}) {}

  /** The choice before anything is tried. */
  async choose(
    wish: RunConfig['backend'],
    { preferInt16 }: Preference = {},
  ): Promise<BackendChoice> {
    const choice = await (this.options.chooseBackend ?? chooseBackend)(wish)
    return wish === 'auto' && choice.name === 'simd' && preferInt16 && !this.options.keepsSimd
      ? { ...choice, name: 'int16' }
      : choice
  }

  /**
   * @throws LabError `backend` if a backend that was asked for by name does not work; the signal's
   * reason
   */
  async open(
    wish: RunConfig['backend'],
    workload: Workload,
    options: SelectOptions = {},
  ): Promise<SelectedBackend> {
    const choice = await this.choose(wish, workload)
    if (!isWgsl(choice.name)) return this.kept(choice)
    const isAuto = wish === 'auto'
    const openGpu = async () => {
      options.signal?.throwIfAborted()
      return this.gpu.open(
        choice,
        isAuto ? (this.options.patienceMs ?? AUTO_PATIENCE_MS) : undefined,
      )
    }
    const progress = options.onProgress && steadyProgress(options.onProgress)
    const request = {
      ...options,
      onProgress: progress?.tell,
      isAuto,
      trials: new GpuTrials(openGpu, choice, workload),
    }
    return this.fastest(request)
      .catch((error) => this.withoutGpu(request, error))
      .finally(progress?.end)
  }

  /** Frees the GPU, and returns the CPU's backend with the reason for it. */
  async onCpu(preference: Preference, because: string): Promise<Backend> {
    this.close()
    const cpu = await this.cpu(preference)
    return {
      ...cpu,
      choice: { ...cpu.choice, reason: `the compiled engine on the CPU, because ${because}` },
    }
  }

  close(): void {
    this.gpu.close()
  }

  private async fastest(request: Request): Promise<SelectedBackend> {
    const { isAuto, trials, cores = 1, sharers = 1 } = request
    const { choice, workload } = trials
    if (!isAuto && defaultKernels(choice) === 'plain')
      return this.firstThatPasses(request, ['plain'])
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
    let tuning = await this.remembered(key)
    const cpuMs = tuning?.cpuMs ?? (await cpuStepMs(await this.cpu(workload), workload))
    const onCoresMs = cpuMs / Math.max(1, cores / sharers)
    if (isAuto && onCoresMs <= QUICK_STEP_MS && onCoresMs * workload.gradients <= QUICK_RUN_MS)
      return this.onCpu(
        workload,
        `a step takes only ${onCoresMs.toPrecision(2)} ms there, so compiling for the GPU would not pay`,
      )
    tuning ??= await this.tuned(request, key, cpuMs)
    if (tuning.problem) trials.problems.unshift(tuning.problem)
    const slowdown = isAuto ? await this.compareWithCpu(request, key, tuning) : 0
    if (slowdown > 1)
      return this.onCpu(
        workload,
        `it is ${Number(slowdown.toPrecision(2))} times as fast here as the GPU${ruledOut(trials)}`,
      )
    const backend = await this.firstThatPasses(request, [tuning.kernels, 'plain'], { tuning })
    // The winner no longer passes, so the next run tunes again.
    if (backend.kernels !== tuning.kernels) await this.remember(key, { ...tuning, measuredAtMs: 0 })
    return backend
  }

  /** Returns how many times as long the GPU takes as all threads together. */
  private async compareWithCpu(
    { trials: { workload }, cores = 1, measureContendedMs }: Request,
    key: string,
    tuning: Tuning,
  ): Promise<number> {
    const { gpuMs, cpuMs } = tuning
    const withWholeCores = (gpuMs * cores) / cpuMs
    const isClear = withWholeCores <= 1 || gpuMs >= cpuMs
    if (isClear || !measureContendedMs) return withWholeCores

    const endTurn = await this.options.tunings?.takeTurn?.().catch(() => null)
    try {
      // Another tab may have measured it meanwhile, and all must come to the same verdict.
      const stored = validTuning(await this.options.tunings?.get(key).catch(() => null))
      const contendedMs = { ...tuning.contendedMs, ...stored?.contendedMs }
      if (!contendedMs[cores]) {
        const { choice } = await this.cpu(workload)
        const stepMs = await measureContendedMs(choice)
        contendedMs[cores] = stepMs === null ? cpuMs : workload.workers * stepMs
        await this.remember(key, { ...tuning, contendedMs })
      }
      return (gpuMs * cores) / contendedMs[cores]
    } finally {
      endTurn?.()
    }
  }

  private async tuned(
    { isAuto, trials, cores = 1, onProgress }: Request,
    key: string,
    cpuMs: number,
  ): Promise<Tuning> {
    const { tunings } = this.options
    const { model, batch } = trials.workload
    onProgress?.('autotuning', 0)
    const endTurn = await tunings?.takeTurn?.().catch(() => null)
    try {
      const ofAnother = await this.remembered(key)
      if (ofAnother) return ofAnother
      const gpu = await trials.open()
      let sinceMs: number | null = null
      const winner = await autotune({
        passes: (kernels) => trials.passes(kernels),
        stepMs: (kernels) => trials.stepMs(kernels),
        areSame: (a, b) => gpu.codeOf(model, batch, a) === gpu.codeOf(model, batch, b),
        isEnough(bestMs) {
          sinceMs ??= performance.now()
          return (
            performance.now() - sinceMs > TUNING_MS || (isAuto && bestMs * cores > HOPELESS * cpuMs)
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
      await this.remember(key, tuning)
      return tuning
    } finally {
      endTurn?.()
    }
  }

  private async remember(key: string, tuning: Tuning): Promise<void> {
    this.known.set(key, tuning)
    await this.options.tunings?.put(key, tuning).catch(logIgnored('backend', 'storing a tuning'))
  }

  private async remembered(key: string): Promise<Tuning | null> {
    return (
      validTuning(this.known.get(key)) ??
      validTuning(await this.options.tunings?.get(key).catch(() => null))
    )
  }

  /**
   * Remembered kernels are tested too, because the driver may have changed.
   * @param lostMs when the run last lost a device
   */
  private async firstThatPasses(
    request: Request,
    candidates: Kernels[],
    { tuning, lostMs }: { tuning?: Tuning; lostMs?: number } = {},
  ): Promise<SelectedBackend> {
    const { trials, isAuto } = request
    const [kernels, ...rest] = new Set(candidates)
    if (!kernels) throw new Error(trials.problems.at(-1))
    request.onProgress?.('self-test', 0)
    if (!(await trials.passes(kernels))) return this.firstThatPasses(request, rest, { lostMs })
    const { commands } = await trials.open()
    commands.isNudging = tuning?.isNudging ?? false
    const backend = await trials.backend(kernels, {
      kernels: kernelsText(kernels),
      ...(tuning && { speedup: tuning.cpuMs / tuning.gpuMs }),
    })
    const replace = () => {
      const nowMs = performance.now()
      // A single loss is no fault of the kernels: laptops lose their device when they sleep.
      const areSuspect =
        commands.areKernelsToBlame || (lostMs !== undefined && nowMs - lostMs < RELAPSE_MS)
      if (areSuspect) trials.problems.push(problemIn(commands.failure))
      this.gpu.close()
      return this.firstThatPasses(
        { ...request, onProgress: undefined },
        areSuspect ? rest : candidates,
        { lostMs: nowMs },
      )
    }
    let next: Promise<Backend> | null = null
    return {
      ...backend,
      kernels,
      choice: {
        ...backend.choice,
        reason: `${backend.choice.reason}, with ${kernels === 'plain' ? kernels : 'autotuned'} kernels${ruledOut(trials)}`,
      },
      fallsBack: isAuto,
      reopen: () => {
        next ??= replace().catch((error) => this.withoutGpu(request, error))
        return next
      },
    }
  }

  private withoutGpu({ isAuto, signal, trials }: Request, cause: unknown): Promise<Backend> {
    signal?.throwIfAborted()
    if (isAuto) return this.onCpu(trials.workload, `the GPU is of no use: ${problemIn(cause)}`)
    this.close()
    throw new LabError('backend', `backend: ${problemIn(cause)}. Choose auto or simd`, { cause })
  }

  private async cpu({ preferInt16 }: Preference): Promise<Backend> {
    const compiled = preferInt16 ? 'int16' : 'simd'
    return this.kept(await this.choose(hasSimd() ? compiled : 'wasm'))
  }

  private async kept(choice: BackendChoice): Promise<Backend> {
    if (this.other?.choice.name !== choice.name || !this.other.usable())
      this.other = await openBackend(choice)
    return { ...this.other, choice }
  }
}

const ruledOut = ({ problems: [first] }: GpuTrials) =>
  first ? ` (other kernels were ruled out: ${first})` : ''
