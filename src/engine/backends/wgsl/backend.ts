/*
 * The WebGPU backend, which runs our own WGSL kernels. One device serves backends with different
 * variants of the kernels, which share its shaders and self-tests. A self-test checks that the
 * device computes a plan (a model's list of operations) correctly.
 */

import { getErrorMessage, LabError } from '../../base/errors.ts'
import { VectorSpace } from '../../base/vector.ts'
import type { Model } from '../../models/types.ts'
import { compilePlan, type NetworkPlan } from '../../plan/compile.ts'
import { Deadline } from '../deadline.ts'
import { openDevice } from '../gpu.ts'
import { PlanCache } from '../plans.ts'
import type { Backend, BackendChoice, SelfTest, WgslName } from '../types.ts'
import { Commands } from './commands.ts'
import { compileForGpu } from './compiled.ts'
import { markFloat16Regions } from './float16-storage.ts'
import { generateKernels } from './kernels/index.ts'
import { Pipelines } from './pipelines.ts'
import { createWgslRunner, type WgslRunnerParts } from './runner.ts'
import { runSelfTest, type TestedPlan } from './self-test.ts'
import { generateShader } from './shader.ts'
import { getDefaultVariants, getTiles, type KernelVariants, readDeviceLimits } from './tiles.ts'
import { StepBatcher } from './training-steps.ts'
import { GpuDevice } from './vectors/device.ts'
import { findVectorFault } from './vectors/self-test.ts'

/**
 * Starts the backend with untuned kernels, as `wgsl` or `wgsl-f16`.
 * @throws LabError `backend` if there is no device
 */
export async function openWgslBackend(choice: BackendChoice): Promise<Backend> {
  const gpu = await Gpu.open(choice)
  let reopenedBackend: Promise<Backend> | null = null
  return {
    ...gpu.createBackend(choice, getDefaultVariants(choice)),
    reopen() {
      gpu.close()
      reopenedBackend ??= openWgslBackend(choice)
      return reopenedBackend
    },
  }
}

const SEPARATE_DEVICE_TIMEOUT_MS = 60_000

/** Opens a backend on a device of its own, which can be closed without disturbing a run. */
export async function openSeparateDevice(
  choice: BackendChoice,
): Promise<{ backend: Backend; close(): void }> {
  const gpu = await Gpu.open({ name: 'wgsl' }, SEPARATE_DEVICE_TIMEOUT_MS)
  return {
    backend: gpu.createBackend(choice, getDefaultVariants(choice)),
    close: () => gpu.close(),
  }
}

/** A self-test may take this many times as long as the compilation of one shader. */
const SELF_TEST_TIMEOUT_FACTOR = 3

/** An open WebGPU device with its compiled shaders and the results of its self-tests. */
export class Gpu {
  private vectorTest: Promise<string | null> | null = null
  /**
   * Self-tests by the shaders that they ran, because plans for other batch sizes often have the
   * same ones. A failed test resolves with a sentence about the fault.
   */
  private readonly selfTests = new WeakMap<Model, Map<string, Promise<SelfTest | string>>>()
  private readonly pipelineIds = new Map<GPUComputePipeline, number>()

  private constructor(
    readonly name: WgslName,
    readonly commands: Commands,
    readonly pipelines: Pipelines,
    readonly vectors: GpuDevice,
    /** Some drivers compile a shader only when it first runs, which is in a self-test. */
    private readonly testDeadline: Deadline,
  ) {}

  /** @param timeoutMs as in `Deadline` @throws LabError `backend` */
  static async open({ name }: Pick<BackendChoice, 'name'>, timeoutMs?: number): Promise<Gpu> {
    const usesFloat16 = name === 'wgsl-f16'
    const deadline = new Deadline(timeoutMs)
    const device = await deadline.watch('opening the device', openDevice(usesFloat16))
    try {
      const [commands, pipelines] = [new Commands(device), new Pipelines(device, deadline)]
      return new Gpu(
        usesFloat16 ? name : 'wgsl',
        commands,
        pipelines,
        await GpuDevice.open(commands, pipelines),
        new Deadline(timeoutMs && SELF_TEST_TIMEOUT_FACTOR * timeoutMs),
      )
    } catch (error) {
      device.destroy()
      throw error
    }
  }

  /** @param tuningResults what autotuning adds to the result of the self-test */
  createBackend(
    choice: BackendChoice,
    kernels: KernelVariants,
    tuningResults?: Partial<SelfTest>,
  ): Backend {
    const { commands, vectors } = this
    const parts = this.createRunnerParts(kernels, tuningResults)
    return {
      choice,
      vectors: (size) => new VectorSpace(vectors, size),
      runner: (model, workerCount) => createWgslRunner(model, parts, workerCount),
      usable: () => commands.usable,
      allocations: () => commands.bufferCount,
    }
  }

  createRunnerParts(kernels: KernelVariants, tuningResults?: Partial<SelfTest>): WgslRunnerParts {
    const { commands, pipelines, vectors } = this
    const tiles = getTiles(kernels, readDeviceLimits(commands.device))
    const plans = new PlanCache(async (plan: NetworkPlan, networkCount) => {
      const lossScale = this.name === 'wgsl-f16' ? markFloat16Regions(plan.operations) : 1
      // The logits stay float32, because the host reads them. In a plan without a loss, nothing
      // else ensures that.
      plan.logits.half = false
      const compiled = await compileForGpu(plan, commands, pipelines, {
        tiles,
        lossScale,
        networks: networkCount,
      })
      return { ...compiled, steps: new StepBatcher(commands, compiled) }
    })
    const verify = async (testedPlan: TestedPlan) => ({
      ...(await this.verify(testedPlan)),
      ...tuningResults,
    })
    return { commands, vectors, plans, verify, evaluationBatch: tiles.evaluationBatch }
  }

  /**
   * Returns all shader code of a training step. Autotuning skips variants for which it is the same.
   */
  generateStepCode(model: Model, batch: number, kernels: KernelVariants): string {
    const { work: plannedKernels } = generateKernels(
      compilePlan(model, batch, 'gradient').operations,
      getTiles(kernels, readDeviceLimits(this.commands.device)),
    )
    return plannedKernels.map(({ kernel }) => generateShader(kernel)).join()
  }

  /**
   * Destroys the device. A device that has only reported an error would otherwise keep its memory.
   */
  close(): void {
    this.commands.fail('the GPU was closed')
    this.commands.device.destroy()
  }

  /**
   * Runs the self-test of the vector kernels, once.
   * @throws LabError `backend` if one of them is wrong, which no variant of the model's kernels can
   * mend
   */
  async verifyVectors(): Promise<void> {
    this.vectorTest ??= this.enforceDeadline(findVectorFault(this.vectors))
    const fault = await this.vectorTest
    if (fault) throw this.createSelfTestError('vectors', fault)
  }

  private async verify(testedPlan: TestedPlan): Promise<SelfTest> {
    await this.verifyVectors()
    const { plan, networks: networkCount, dispatches } = testedPlan.compiled
    for (const { pipeline } of dispatches)
      if (!this.pipelineIds.has(pipeline)) this.pipelineIds.set(pipeline, this.pipelineIds.size)
    const key = `${networkCount} ${dispatches.map(({ pipeline }) => this.pipelineIds.get(pipeline))}`
    const tests = this.selfTests.get(plan.model) ?? new Map<string, Promise<SelfTest | string>>()
    const test =
      tests.get(key) ?? this.enforceDeadline(runSelfTest(this.name, this.vectors, testedPlan))
    this.selfTests.set(plan.model, tests.set(key, test))
    const result = await test
    if (typeof result === 'string')
      throw this.createSelfTestError(
        `${testedPlan.purpose === 'gradient' ? '' : 'the evaluation of '}${plan.model.name}`,
        result,
      )
    return result
  }

  /** Gives the device up if a test hangs, because all later kernels would wait behind it. */
  private enforceDeadline<T>(test: Promise<T>): Promise<T> {
    return this.testDeadline.watch('the self-test', test).catch((error) => {
      const areKernelsToBlame = true
      this.commands.fail(getErrorMessage(error), areKernelsToBlame)
      throw error
    })
  }

  private createSelfTestError(subject: string, fault: string): LabError {
    return new LabError(
      'backend',
      `backend: this device fails the self-test of ${this.name} on ${subject}: ${fault}`,
    )
  }
}
