/*
 * Caches compiled plans (plan/compile.ts), and moves data in and out of them.
 */

import { logIgnored } from '../base/debug-log.ts'
import type { Batch } from '../data/stored-images.ts'
import type { Mode, Model } from '../models/types.ts'
import { compilePlan, type NetworkPlan, RESULTS_PER_PREDICTION } from '../plan/compile.ts'
import type { Purpose } from '../plan/writer.ts'
import type { EvaluationResult } from './types.ts'

/** A plan with its memory on a device. */
interface AllocatedPlan {
  /** size of its memory */
  bytes: number
  destroy(): void
}

interface PlansOfModel<Compiled> {
  users: number
  plans: Map<string, Promise<Compiled>>
}

/**
 * The compiled plans of the models in use. All workers in a process share them, because their steps
 * run one after the other on the device.
 */
export class PlanCache<Compiled extends AllocatedPlan> {
  private readonly models = new Map<Model, PlansOfModel<Compiled>>()

  /**
   * @param compile gets the number of networks (copies of the model, each of a simulated worker)
   * that are to be computed at once
   */
  constructor(
    private readonly compile: (
      plan: NetworkPlan,
      networkCount: number,
    ) => Compiled | Promise<Compiled>,
  ) {}

  /**
   * Returns a plan, which is compiled only once for each model, purpose and batch size.
   * @throws LabError `backend` if there is not enough memory
   */
  get(
    model: Model,
    batchSize: number,
    purpose: Purpose,
    { mode, networks: networkCount = 1 }: { mode?: Mode; networks?: number } = {},
  ): Promise<Compiled> {
    const { plans } = this.getModelPlans(model)
    const key = `${batchSize} ${purpose} ${mode} ${networkCount}`
    const compiled =
      plans.get(key) ??
      Promise.resolve(this.compile(compilePlan(model, batchSize, purpose, mode), networkCount))
    plans.set(key, compiled)
    return compiled
  }

  /** Adds a user of a model's plans. */
  addUser(model: Model): void {
    this.getModelPlans(model).users++
  }

  /** Removes a user of a model's plans. After the last one, their memory is freed. */
  removeUser(model: Model): void {
    const modelPlans = this.getModelPlans(model)
    if (--modelPlans.users > 0) return
    this.models.delete(model)
    for (const plan of modelPlans.plans.values())
      plan.then(({ destroy }) => destroy(), logIgnored('backend', 'compiling a plan'))
  }

  /** Returns the device memory of all plans. */
  async bytes(): Promise<number> {
    const plans = await Promise.all(
      [...this.models.values()].flatMap(({ plans }) => [...plans.values()]),
    )
    return plans.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  private getModelPlans(model: Model): PlansOfModel<Compiled> {
    const modelPlans = this.models.get(model) ?? { users: 0, plans: new Map() }
    this.models.set(model, modelPlans)
    return modelPlans
  }
}

/**
 * Returns the number of examples in a batch. For text, an example has a label for each of its
 * positions.
 */
export const countExamples = ({ positions }: Model, { labels }: Batch): number =>
  labels.length / positions

/** Returns the seeds of a batch if a plan needs them, and otherwise null. */
export function getDropoutSeeds(
  { model, operations }: NetworkPlan,
  { seeds }: Batch,
): Uint32Array | null {
  if (!operations.some(({ op }) => op === 'dropout')) return null
  if (!seeds) throw new Error(`${model.name} has dropout, so a batch to train it needs \`seeds\``)
  return seeds
}

/** Reads the `results` region of a plan. */
export function parseResults(values: Float32Array): EvaluationResult {
  const count = values.length / RESULTS_PER_PREDICTION
  const predictions = new Uint8Array(count)
  const probabilities = new Float32Array(count)
  let lossSum = 0
  for (let i = 0; i < count; i++) {
    lossSum += values[RESULTS_PER_PREDICTION * i]
    predictions[i] = values[RESULTS_PER_PREDICTION * i + 1]
    probabilities[i] = values[RESULTS_PER_PREDICTION * i + 2]
  }
  return { lossSum, predictions, probabilities }
}
