/*
 * Tests and times kernels on a real device. A trial may break the device, so the next one opens
 * another.
 */

import type { Backend, BackendChoice, SelfTest } from '../backends/types.ts'
import type { Gpu } from '../backends/wgsl/backend.ts'
import type { KernelVariants } from '../backends/wgsl/tiles.ts'
import { getErrorMessage } from '../base/errors.ts'
import { measureGpuStepMs, timeAwaitedStep, type Workload } from './workload.ts'

/** Keeps one device, with its compiled shaders, from run to run. */
export class GpuCache {
  current: Gpu | null = null
  private key = ''

  /** @throws LabError `backend` if there is no device, or it cannot compute with vectors */
  async open(choice: BackendChoice, compileTimeoutMs?: number): Promise<Gpu> {
    const key = `${choice.name} ${compileTimeoutMs}`
    if (this.key !== key || !this.current?.commands.usable) this.close()
    this.key = key
    this.current ??= await (await import('../backends/wgsl/backend.ts')).Gpu.open(
      choice,
      compileTimeoutMs,
    )
    await this.current.verifyVectors()
    return this.current
  }

  close(): void {
    this.current?.close()
    this.current = null
  }
}

export const describeGpuProblem = (error: unknown): string =>
  getErrorMessage(error)
    .replace(/^backend: /, '')
    .slice(0, 400)

/**
 * Runs trials of kernel variants. If the kernels fail, that is recorded in `problems`. If no device
 * can be opened, the methods throw, because other kernels would not help.
 */
export class GpuTrials {
  /** why kernels have failed, in order */
  readonly problems: string[] = []

  constructor(
    readonly open: () => Promise<Gpu>,
    readonly choice: BackendChoice,
    readonly workload: Workload,
  ) {}

  async createBackend(
    kernels: KernelVariants,
    tuningResults?: Partial<SelfTest>,
  ): Promise<Backend> {
    return (await this.open()).createBackend(this.choice, kernels, tuningResults)
  }

  async passesSelfTest(kernels: KernelVariants): Promise<boolean> {
    const { model, workers, batch, evaluated, frozen } = this.workload
    const runner = (await this.createBackend(kernels)).runner(model, workers)
    const selfTest = runner.prepare(batch, { evaluated, frozenMode: frozen?.mode })
    return (await this.recordFailure(selfTest.finally(runner.dispose))) !== null
  }

  async measureStepMs(kernels: KernelVariants): Promise<number> {
    return (
      (await this.recordFailure(
        measureGpuStepMs(await this.createBackend(kernels), this.workload),
      )) ?? Number.POSITIVE_INFINITY
    )
  }

  /**
   * Times a step whose result is awaited. Nudging is polling the GPU meanwhile, since some browsers
   * otherwise report finished work late.
   */
  async timeAwaitedStep(kernels: KernelVariants, isNudging: boolean): Promise<number> {
    const { commands } = await this.open()
    commands.isNudging = isNudging
    const trial = timeAwaitedStep(await this.createBackend(kernels), this.workload)
    return (await this.recordFailure(trial)) ?? Number.POSITIVE_INFINITY
  }

  private recordFailure<T>(trial: Promise<T>): Promise<T | null> {
    return trial.catch((error) => {
      this.problems.push(describeGpuProblem(error))
      return null
    })
  }
}
