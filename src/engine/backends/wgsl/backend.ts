/*
 * The compiled engine on WebGPU. One device serves backends with different variants of the kernels,
 * which share its shaders and self-tests.
 */

import { LabError, messageOf } from '../../base/errors.ts'
import type { Model } from '../../models/types.ts'
import { compilePlan, type NetworkPlan } from '../../plan/compile.ts'
import { Deadline } from '../deadline.ts'
import { openDevice } from '../gpu.ts'
import { Plans } from '../plans.ts'
import type { Backend, BackendChoice, SelfTest, WgslName } from '../types.ts'
import { Commands } from './commands.ts'
import { compileForDevice } from './compiled.ts'
import { shaderOf } from './kernel.ts'
import { kernelsOf } from './kernels/index.ts'
import { Pipelines } from './pipelines.ts'
import { type WgslParts, wgslRunner } from './runner.ts'
import { selfTest, type TestedPlan } from './self-test.ts'
import { storeAsHalves } from './storage.ts'
import { abilitiesOf, defaultKernels, type Kernels, tilesOf } from './tiles.ts'
import { TrainingSteps } from './training-steps.ts'
import { VectorKernels } from './vectors/kernels.ts'
import { faultOfVectors } from './vectors/self-test.ts'
import { GpuVector } from './vectors/vector.ts'

/**
 * Starts the engine with untuned kernels, as `wgsl` or `wgsl-f16`.
 * @throws LabError `backend` if there is no device
 */
export async function openWgsl(choice: BackendChoice): Promise<Backend> {
  const gpu = await Gpu.open(choice)
  let next: Promise<Backend> | null = null
  return {
    ...gpu.backend(choice, defaultKernels(choice)),
    reopen() {
      gpu.close()
      next ??= openWgsl(choice)
      return next
    },
  }
}

const BESIDE_PATIENCE_MS = 60_000

export async function openBeside(
  choice: BackendChoice,
): Promise<{ backend: Backend; close(): void }> {
  const gpu = await Gpu.open({ name: 'wgsl' }, BESIDE_PATIENCE_MS)
  return { backend: gpu.backend(choice, defaultKernels(choice)), close: () => gpu.close() }
}

/** A self-test may take this many times as long as the compilation of one shader. */
const TEST_PATIENCE = 3

export class Gpu {
  private vectorTest: Promise<string | null> | null = null
  /**
   * Self-tests by the shaders that they ran. Plans for other batch sizes often have the same ones.
   */
  private readonly tests = new WeakMap<Model, Map<string, Promise<SelfTest | string>>>()
  private readonly numbers = new Map<GPUComputePipeline, number>()

  private constructor(
    readonly name: WgslName,
    readonly commands: Commands,
    readonly pipelines: Pipelines,
    readonly vectors: VectorKernels,
    /** Some drivers compile a shader only when it first runs, which is in a self-test. */
    private readonly testDeadline: Deadline,
  ) {}

  /** @param patienceMs as in `Deadline` @throws LabError `backend` */
  static async open({ name }: Pick<BackendChoice, 'name'>, patienceMs?: number): Promise<Gpu> {
    const halves = name === 'wgsl-f16'
    const deadline = new Deadline(patienceMs)
    const device = await deadline.watch('opening the device', openDevice(halves))
    try {
      const [commands, pipelines] = [new Commands(device), new Pipelines(device, deadline)]
      return new Gpu(
        halves ? name : 'wgsl',
        commands,
        pipelines,
        await VectorKernels.compile(commands, pipelines),
        new Deadline(patienceMs && TEST_PATIENCE * patienceMs),
      )
    } catch (error) {
      device.destroy()
      throw error
    }
  }

  /** @param tuned what autotuning adds to the result of the self-test */
  backend(choice: BackendChoice, kernels: Kernels, tuned?: Partial<SelfTest>): Backend {
    const { commands, vectors } = this
    const parts = this.partsFor(kernels, tuned)
    return {
      choice,
      vectors: (size) => ({ size, zeros: () => new GpuVector(size, vectors) }),
      runner: (model, together) => wgslRunner(model, parts, together),
      usable: () => commands.usable,
      allocations: () => commands.buffers,
    }
  }

  partsFor(kernels: Kernels, tuned?: Partial<SelfTest>): WgslParts {
    const { commands, pipelines, vectors } = this
    const tiles = tilesOf(kernels, abilitiesOf(commands.device))
    const plans = new Plans(async (plan: NetworkPlan, networks) => {
      const lossScale = this.name === 'wgsl-f16' ? storeAsHalves(plan.operations) : 1
      // The host reads them, and a plan for logits has no loss that would keep them in float32.
      plan.logits.half = false
      const compiled = await compileForDevice(plan, commands, pipelines, {
        tiles,
        lossScale,
        networks,
      })
      return { ...compiled, steps: new TrainingSteps(commands, compiled) }
    })
    const verify = async (tested: TestedPlan) => ({ ...(await this.verify(tested)), ...tuned })
    return { commands, vectors, plans, verify, evaluationBatch: tiles.evaluationBatch }
  }

  /**
   * All code of a training step, which tells whether a variant makes a difference for a model on
   * this device.
   */
  codeOf(model: Model, batch: number, kernels: Kernels): string {
    const { work } = kernelsOf(
      compilePlan(model, batch, 'gradient').operations,
      tilesOf(kernels, abilitiesOf(this.commands.device)),
    )
    return work.map(({ kernel }) => shaderOf(kernel)).join()
  }

  /** After an error, unlike after a loss, the device would keep its memory. */
  close(): void {
    this.commands.fail('the GPU was closed')
    this.commands.device.destroy()
  }

  /**
   * @throws LabError `backend` if a kernel for vectors is wrong, which no variant of the others can
   * mend
   */
  async verifyVectors(): Promise<void> {
    this.vectorTest ??= this.inTime(faultOfVectors(this.vectors))
    const fault = await this.vectorTest
    if (fault) throw this.failed('vectors', fault)
  }

  private async verify(tested: TestedPlan): Promise<SelfTest> {
    await this.verifyVectors()
    const { plan, networks, dispatches } = tested.compiled
    for (const { pipeline } of dispatches)
      if (!this.numbers.has(pipeline)) this.numbers.set(pipeline, this.numbers.size)
    const key = `${networks} ${dispatches.map(({ pipeline }) => this.numbers.get(pipeline))}`
    const tests = this.tests.get(plan.model) ?? new Map<string, Promise<SelfTest | string>>()
    const test = tests.get(key) ?? this.inTime(selfTest(this.name, this.vectors, tested))
    this.tests.set(plan.model, tests.set(key, test))
    const result = await test
    if (typeof result === 'string')
      throw this.failed(
        `${tested.purpose === 'gradient' ? '' : 'the evaluation of '}${plan.model.name}`,
        result,
      )
    return result
  }

  /** Other kernels would wait behind those that hang, so the device is given up. */
  private inTime<T>(test: Promise<T>): Promise<T> {
    return this.testDeadline.watch('the self-test', test).catch((error) => {
      this.commands.fail(messageOf(error), true)
      throw error
    })
  }

  private failed(what: string, fault: string): LabError {
    return new LabError(
      'backend',
      `backend: this device fails the self-test of ${this.name} on ${what}: ${fault}`,
    )
  }
}
