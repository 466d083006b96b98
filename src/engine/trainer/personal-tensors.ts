/*
 * With parameter groups (models/groups.ts), a model's tensors are *shared*, *personal* (trained,
 * but never sent) or *frozen*, and lie in its vector in this order. This file keeps the personal
 * and frozen ones. The algorithm, the exchange and the evaluation get a runner whose vectors have
 * only the shared tensors, so they cannot send anything else.
 */

import { findAlgorithm, getEffectiveOptimizer } from '../algorithms/index.ts'
import type { Backend, ModelRunner } from '../backends/types.ts'
import { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import { getSharedPart, sizeOfGroup } from '../models/groups.ts'
import { createLocalStep, listOptimizerTensors } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import type { PersonalState, Snapshot } from './worker-state.ts'
import { SNAPSHOT_INTERVAL_MS } from './worker-state.ts'

/**
 * Creates the optimizer for steps that are taken outside of the distributed algorithm. It uses the
 * algorithm's momentum, because the run's learning rate is tuned for that momentum.
 */
export function createLocalOptimizer(
  config: RunConfig,
  memory: Memory,
  tensors: ReturnType<typeof listOptimizerTensors>,
) {
  const { beta } = config.algorithm
  const takeStep = createLocalStep(
    {
      weightDecay: config.weightDecay,
      optimizer: getEffectiveOptimizer(config),
      memory,
      ...tensors,
    },
    typeof beta === 'number' ? { beta } : undefined,
  )
  // An algorithm that averages its iterates may have multiplied the run's learning rate by
  // `rateFactor`. This optimizer does not average, so it divides by that factor again.
  const rateFactor = findAlgorithm(config.algorithm)?.recipe?.rateFactor ?? 1
  return (x: Vector, g: Vector, { learningRate }: { learningRate: number }) =>
    takeStep(x, g, { learningRate: learningRate / Math.max(1, rateFactor) })
}

export class PersonalTensors {
  /**
   * Has only the shared tensors and their `state` (BatchNorm's running statistics). Disposing it
   * frees everything here.
   */
  readonly sharedRunner: ModelRunner
  /** Has all tensors. The gradient of frozen ones is zero. */
  readonly fullRunner: ModelRunner
  private readonly allParameters: Vector
  private readonly fullGradient: Vector
  /**
   * The personal parameters `x`, their gradient `g` and their optimizer. Absent if there are none.
   */
  private readonly personal?: {
    memory: Memory
    x: Vector
    g: Vector
    takeStep: ReturnType<typeof createLocalOptimizer>
  }
  private readonly canBeLost: boolean
  private savedAtMs = performance.now()

  /**
   * @param initialParameters all tensors at the beginning of the run
   * @param lastSaved the personal tensors of a worker that has already trained
   */
  constructor(
    backend: Pick<Backend, 'vectors' | 'reopen'>,
    runner: ModelRunner,
    config: RunConfig,
    initialParameters: Float32Array,
    private lastSaved?: PersonalState,
  ) {
    const { model, space } = runner
    this.canBeLost = backend.reopen !== undefined
    const sharedModel = getSharedPart(model)
    const personalSize = sizeOfGroup(model.parameters, 'personal')
    const frozenSize = sizeOfGroup(model.parameters, 'frozen')
    this.allParameters = space.zeros()
    this.fullGradient = space.zeros()
    this.allParameters.write(initialParameters)
    if (lastSaved?.state) runner.state?.write(lastSaved.state)
    if (personalSize > 0) {
      const memory = new Memory(backend.vectors(personalSize), lastSaved?.memory)
      // The gradient's vector first carries the initial values of the personal tensors into `x`.
      const g = memory.scratch().set(this.allParameters.part(sharedModel.size, personalSize))
      const tensors = listOptimizerTensors(model, ['personal'], sharedModel.size)
      this.personal = {
        memory,
        x: memory.vector('model', g),
        g,
        takeStep: createLocalOptimizer(config, memory, tensors),
      }
    }
    this.fullRunner = {
      ...runner,
      async gradient(parameters, batch, output) {
        await runner.gradient(parameters, batch, output)
        if (frozenSize > 0) output.part(model.size - frozenSize, frozenSize).zero()
      },
    }
    const sharedSpace = backend.vectors(sharedModel.size)
    this.sharedRunner = {
      ...runner,
      model: sharedModel,
      space: sharedSpace,
      state: sharedModel.stateSize > 0 ? sharedSpace.zeros(sharedModel.stateSize) : null,
      gradient: () =>
        Promise.reject(
          new Error(
            'with parameter groups, gradients come from PersonalTensors.computeGradientAndUpdate',
          ),
        ),
      evaluate: (parameters, batch) => runner.evaluate(this.join(parameters), batch),
      logits: (parameters, batch, mode) => runner.logits(this.join(parameters), batch, mode),
      dispose: () => {
        for (const resource of [
          this.allParameters,
          this.fullGradient,
          this.sharedRunner.state,
          this.personal?.memory,
          runner,
        ])
          resource?.dispose()
      },
    }
    this.copyStateToSharedRunner()
  }

  /**
   * Joins these shared parameters with the personal and frozen ones, and gives `fullRunner` the
   * shared state. The next call overwrites the returned vector.
   */
  join(sharedParameters: Vector): Vector {
    const { allParameters, personal, sharedRunner, fullRunner } = this
    if (sharedRunner.state)
      fullRunner.state?.part(0, sharedRunner.state.size).set(sharedRunner.state)
    if (personal) allParameters.part(sharedParameters.size, personal.x.size).set(personal.x)
    allParameters.part(0, sharedParameters.size).set(sharedParameters)
    return allParameters
  }

  /** To be called when `fullRunner` has changed its state. */
  copyStateToSharedRunner(): void {
    const { sharedRunner, fullRunner } = this
    if (fullRunner.state) sharedRunner.state?.set(fullRunner.state.part(0, sharedRunner.state.size))
  }

  /**
   * Computes the gradient of all tensors. The personal tensors take a step along their part of it,
   * and the shared part is written to `sharedGradient`.
   */
  async computeGradientAndUpdate(
    sharedParameters: Vector,
    sharedGradient: Vector,
    learningRate: number,
    compute: (
      runner: ModelRunner,
      sharedParameters: Vector,
      sharedGradient: Vector,
    ) => Promise<void>,
  ) {
    await compute(this.fullRunner, this.join(sharedParameters), this.fullGradient)
    this.copyStateToSharedRunner()
    sharedGradient.set(this.fullGradient.part(0, sharedGradient.size))
    if (!this.personal) return
    const { x, g, takeStep } = this.personal
    takeStep(x, g.set(this.fullGradient.part(sharedGradient.size, g.size)), {
      learningRate,
    })
    // A GPU can be lost, so the personal tensors are copied to main memory now and then.
    if (!this.canBeLost || performance.now() - this.savedAtMs < SNAPSHOT_INTERVAL_MS) return
    this.savedAtMs = performance.now()
    void this.saveOrUseLastCopy()
  }

  /** Adds the personal and frozen tensors to a copy of the shared ones in main memory. */
  async completeModel(shared: Snapshot): Promise<Snapshot> {
    const [parameters, personalValues, state = null] = await Promise.all([
      this.allParameters.read(),
      this.personal?.x.read(),
      this.fullRunner.state?.read(),
    ])
    parameters.set(shared.parameters)
    parameters.set(personalValues ?? [], shared.parameters.length)
    state?.set(shared.state ?? [])
    return { parameters, state }
  }

  async save(): Promise<PersonalState> {
    const [memory, state = null] = await Promise.all([
      this.personal?.memory.save(),
      this.fullRunner.state?.read(),
    ])
    return { memory, state }
  }

  /** Saves the personal tensors. If the device is lost, returns the copy that was saved last. */
  async saveOrUseLastCopy(): Promise<PersonalState | undefined> {
    this.lastSaved = await this.save().catch(() => this.lastSaved)
    return this.lastSaved
  }
}
