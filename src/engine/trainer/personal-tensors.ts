/*
 * What a worker has beside the shared tensors (models/groups.ts). Algorithms, the exchange and
 * evaluations get a runner whose vectors have only the shared ones, so they cannot send anything
 * else.
 */

import { findAlgorithm, getEffectiveOptimizer } from '../algorithms/index.ts'
import type { Backend, ModelRunner } from '../backends/types.ts'
import { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import { getSharedPart, sizeOfGroup } from '../models/groups.ts'
import { createLocalStep, listOptimizerTensors } from '../optimizers/index.ts'
import type { RunConfig } from '../settings/fields/index.ts'
import { getRunBehavior } from '../settings/versions/behavior.ts'
import type { PersonalState, Snapshot } from './worker-state.ts'
import { SNAPSHOT_INTERVAL_MS } from './worker-state.ts'

/**
 * Steps outside of the algorithm. They have its momentum, for which the run's learning rate is
 * made.
 */
export function createLocalOptimizer(
  config: RunConfig,
  memory: Memory,
  tensors: ReturnType<typeof listOptimizerTensors>,
) {
  const { beta } = config.algorithm
  const take = createLocalStep(
    {
      weightDecay: config.weightDecay,
      optimizer: getEffectiveOptimizer(config),
      memory,
      ...tensors,
    },
    typeof beta === 'number' ? { beta } : undefined,
  )
  // An algorithm's recipe may multiply the learning rate, because it averages its iterates. These
  // plain steps do not, so they divide by that factor again.
  const factor =
    (getRunBehavior(config).keepsPersonalRate &&
      findAlgorithm(config.algorithm)?.recipe?.rateFactor) ||
    1
  return (x: Vector, g: Vector, { learningRate }: { learningRate: number }) =>
    take(x, g, { learningRate: learningRate / Math.max(1, factor) })
}

export class PersonalTensors {
  /** Has only the shared tensors and state. Disposing it frees everything here. */
  readonly sharedRunner: ModelRunner
  /** Has all tensors. The gradient of frozen ones is zero. */
  readonly fullRunner: ModelRunner
  private readonly joined: Vector
  private readonly gradient: Vector
  private readonly personal?: {
    memory: Memory
    x: Vector
    g: Vector
    takeStep: ReturnType<typeof createLocalOptimizer>
  }
  private savedAtMs = performance.now()

  /**
   * @param start all tensors at the beginning of the run
   * @param lastSaved what has become of the personal ones since
   */
  constructor(
    backend: Pick<Backend, 'vectors'>,
    runner: ModelRunner,
    config: RunConfig,
    start: Float32Array,
    private lastSaved?: PersonalState,
  ) {
    const { model, space } = runner
    const part = getSharedPart(model)
    const personal = sizeOfGroup(model.parameters, 'personal')
    const frozen = sizeOfGroup(model.parameters, 'frozen')
    this.joined = space.zeros()
    this.gradient = space.zeros()
    this.joined.write(start)
    if (lastSaved?.state) runner.state?.write(lastSaved.state)
    if (personal > 0) {
      const memory = new Memory(backend.vectors(personal), lastSaved?.memory)
      const g = memory.scratch().setPart(0, this.joined, part.size, personal)
      const tensors = listOptimizerTensors(model, getRunBehavior(config), ['personal'], part.size)
      this.personal = {
        memory,
        x: memory.vector('model', g),
        g,
        takeStep: createLocalOptimizer(config, memory, tensors),
      }
    }
    this.fullRunner = {
      ...runner,
      async gradient(at, batch, into) {
        await runner.gradient(at, batch, into)
        if (frozen > 0) into.scalePart(0, model.size - frozen, frozen)
      },
    }
    this.sharedRunner = {
      ...runner,
      model: part,
      space: backend.vectors(part.size),
      state: part.stateSize > 0 ? backend.vectors(part.stateSize).zeros() : null,
      gradient: () =>
        Promise.reject(
          new Error(
            'with parameter groups, gradients come from PersonalTensors.computeGradientAndUpdate',
          ),
        ),
      evaluate: (at, batch) => runner.evaluate(this.join(at), batch),
      logits: (at, batch, mode) => runner.logits(this.join(at), batch, mode),
      dispose: () => {
        for (const owned of [
          this.joined,
          this.gradient,
          this.sharedRunner.state,
          this.personal?.memory,
          runner,
        ])
          owned?.dispose()
      },
    }
    this.shareState()
  }

  /**
   * Returns all tensors, with these shared ones, and gives `fullRunner` the shared state. The next
   * call uses the vector again.
   */
  join(at: Vector): Vector {
    const { joined, personal, sharedRunner, fullRunner } = this
    if (sharedRunner.state)
      fullRunner.state?.setPart(0, sharedRunner.state, 0, sharedRunner.state.size)
    if (personal) joined.setPart(at.size, personal.x, 0, personal.x.size)
    return joined.setPart(0, at, 0, at.size)
  }

  /** To be called when `fullRunner` has changed its state. */
  shareState(): void {
    const { sharedRunner, fullRunner } = this
    if (fullRunner.state)
      sharedRunner.state?.setPart(0, fullRunner.state, 0, sharedRunner.state.size)
  }

  /**
   * Computes the gradient of all tensors. The personal ones take a step along it, and the rest goes
   * to `into`.
   */
  async computeGradientAndUpdate(
    at: Vector,
    into: Vector,
    learningRate: number,
    compute: (runner: ModelRunner, at: Vector, into: Vector) => Promise<void>,
  ) {
    await compute(this.fullRunner, this.join(at), this.gradient)
    this.shareState()
    into.setPart(0, this.gradient, 0, into.size)
    if (!this.personal) return
    const { x, g, takeStep } = this.personal
    await takeStep(x, g.setPart(0, this.gradient, into.size, g.size), { learningRate })
    if (!x.gpu || performance.now() - this.savedAtMs < SNAPSHOT_INTERVAL_MS) return
    this.savedAtMs = performance.now()
    void this.saveOrRecall()
  }

  /** Adds the personal and frozen tensors to a copy of the shared ones in main memory. */
  async completeModel(shared: Snapshot): Promise<Snapshot> {
    const [parameters, personal, state = null] = await Promise.all([
      this.joined.read(),
      this.personal?.x.read(),
      this.fullRunner.state?.read(),
    ])
    parameters.set(shared.parameters)
    parameters.set(personal ?? [], shared.parameters.length)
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

  /** Like `save`, but if the device is lost, it has the last copy. */
  async saveOrRecall(): Promise<PersonalState | undefined> {
    this.lastSaved = await this.save().catch(() => this.lastSaved)
    return this.lastSaved
  }
}
