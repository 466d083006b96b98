/*
 * Tests and times kernels on a real device. A trial may break the device, so the next one opens
 * another.
 */

import type { Backend, BackendChoice, SelfTest } from '../backends/types.ts'
import type { Gpu } from '../backends/wgsl/backend.ts'
import type { Kernels } from '../backends/wgsl/tiles.ts'
import { messageOf } from '../base/errors.ts'
import { gpuStepMs, timeAwaitedStep, type Workload } from './workload.ts'

/** Keeps one device, with its compiled shaders, from run to run. */
export class KeptGpu {
  now: Gpu | null = null
  private key = ''

  /** @throws LabError `backend` if there is no device, or it cannot compute with vectors */
  async open(choice: BackendChoice, patienceMs?: number): Promise<Gpu> {
    const key = `${choice.name} ${patienceMs}`
    if (this.key !== key || !this.now?.commands.usable) this.close()
    this.key = key
    this.now ??= await (await import('../backends/wgsl/backend.ts')).Gpu.open(choice, patienceMs)
    await this.now.verifyVectors()
    return this.now
  }

  close(): void {
    this.now?.close()
    this.now = null
  }
}

export const problemIn = (error: unknown): string =>
  messageOf(error)
    .replace(/^backend: /, '')
    .slice(0, 400)

/** All methods throw what `open` throws, because other kernels would not help then. */
export class GpuTrials {
  /** why kernels have failed, in order */
  readonly problems: string[] = []

  constructor(
    readonly open: () => Promise<Gpu>,
    readonly choice: BackendChoice,
    readonly workload: Workload,
  ) {}

  async backend(kernels: Kernels, tuned?: Partial<SelfTest>): Promise<Backend> {
    return (await this.open()).backend(this.choice, kernels, tuned)
  }

  async passes(kernels: Kernels): Promise<boolean> {
    const { model, workers, batch, evaluated, frozen } = this.workload
    const runner = (await this.backend(kernels)).runner(model, workers)
    const selfTest = runner.prepare(batch, { evaluated, frozenMode: frozen?.mode })
    return (await this.unlessFailed(selfTest.finally(runner.dispose))) !== null
  }

  async stepMs(kernels: Kernels): Promise<number> {
    return (
      (await this.unlessFailed(gpuStepMs(await this.backend(kernels), this.workload))) ??
      Number.POSITIVE_INFINITY
    )
  }

  async timeAwaitedStep(kernels: Kernels, isNudging: boolean): Promise<number> {
    const { commands } = await this.open()
    commands.isNudging = isNudging
    const trial = timeAwaitedStep(await this.backend(kernels), this.workload)
    return (await this.unlessFailed(trial)) ?? Number.POSITIVE_INFINITY
  }

  private unlessFailed<T>(trial: Promise<T>): Promise<T | null> {
    return trial.catch((error) => {
      this.problems.push(problemIn(error))
      return null
    })
  }
}
