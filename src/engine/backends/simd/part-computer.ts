/*
 * Runs a model's compiled plans on one part of a batch (../parts.ts), on this thread.
 */

import type { Vector, VectorSpace } from '../../base/vector.ts'
import type { Batch } from '../../data/stored-images.ts'
import { initialState } from '../../models/initialize.ts'
import type { Mode, Model } from '../../models/types.ts'
import { RESULTS_PER_PREDICTION } from '../../plan/compile.ts'
import type { Region } from '../../plan/operations.ts'
import { findStop } from '../../plan/stops.ts'
import { EVALUATION_PART_SIZE } from '../parts.ts'
import { countExamples, getDropoutSeeds, type PlanCache } from '../plans.ts'
import type { PausedPass } from '../types.ts'
import type { CpuPlan } from './compiled.ts'
import { copyValues, createSimdVectorSpace, getAddress } from './device.ts'
import type { Heap } from './heap.ts'
import { type LayerHelper, SharedLayers } from './shared-layers.ts'

/**
 * Computes gradients, logits and evaluations of one model. There is one compiled plan for each
 * purpose and batch size.
 */
export class PartComputer {
  readonly space: VectorSpace
  /** BatchNorm's running statistics and the whitening filters; null if the model has neither. */
  readonly state: Vector | null
  private readonly sharedLayers: SharedLayers

  constructor(
    private readonly model: Model,
    private readonly heap: Heap,
    private readonly plans: PlanCache<CpuPlan>,
  ) {
    plans.addUser(model)
    this.sharedLayers = new SharedLayers(heap)
    this.space = createSimdVectorSpace(model.size, heap)
    this.state = model.stateSize > 0 ? this.space.zeros(model.stateSize) : null
    this.state?.write(initialState(model))
  }

  /**
   * Writes the gradient to an address. Helpers share the work of its layers.
   * @returns the plan's results
   */
  async computeGradient(
    parameters: Vector,
    part: Batch,
    gradientAddress: number,
    helpers: readonly LayerHelper[] = [],
  ): Promise<Float32Array<ArrayBuffer>> {
    const cpuPlan = await this.plans.get(this.model, countExamples(this.model, part), 'gradient', {
      mode: part.mode,
    })
    while (cpuPlan.pendingRun) await cpuPlan.pendingRun
    if (helpers.length > 0) {
      const stateBefore = this.copyState()
      const { steps, addresses } = this.loadBatch(cpuPlan, parameters, part, gradientAddress)
      cpuPlan.pendingRun = this.sharedLayers.run(
        { layout: cpuPlan.layout, steps },
        addresses,
        helpers,
      )
      const isComplete = await cpuPlan.pendingRun.finally(() => {
        cpuPlan.pendingRun = undefined
      })
      if (isComplete) return this.readResults(cpuPlan, part.labels.length)
      // A helper has failed. The running statistics are restored, and this thread computes the part
      // alone.
      if (stateBefore) this.state?.write(stateBefore)
    }
    this.run(cpuPlan, parameters, part, gradientAddress)
    return this.readResults(cpuPlan, part.labels.length)
  }

  async logits(parameters: Vector, part: Batch, mode: Mode): Promise<Float32Array<ArrayBuffer>> {
    const cpuPlan = await this.plans.get(this.model, countExamples(this.model, part), 'logits', {
      mode,
    })
    this.run(cpuPlan, parameters, part)
    const { logits } = cpuPlan.plan
    return this.heap.floats(cpuPlan.layout.addressOf(logits), logits.size).slice()
  }

  /**
   * Begins a forward pass that can pause before each BatchNorm, for calibration. Other passes share
   * the plan's memory, so this one saves its live values at each pause, and restores them when it
   * continues.
   */
  beginPass(parameters: Vector, part: Batch): PausedPass {
    let nextIndex = 0
    let savedValues = new Map<Region, Float32Array>()
    const continueTo = async (batchNormMeanOffset: number) => {
      const cpuPlan = await this.plans.get(this.model, countExamples(this.model, part), 'logits', {
        mode: 'evaluation',
      })
      const viewRegion = (region: Region) =>
        this.heap.floats(cpuPlan.layout.addressOf(region), region.size)
      const pausePoint = findStop(cpuPlan.plan, batchNormMeanOffset)
      const { steps, addresses } = this.loadBatch(cpuPlan, parameters, part, 0)
      for (const [region, values] of savedValues) viewRegion(region).set(values)
      const dueSteps = new Set(cpuPlan.steps.slice(nextIndex, pausePoint.index))
      for (const step of steps) if (dueSteps.has(step)) step.run(addresses)
      nextIndex = pausePoint.index
      savedValues = new Map(pausePoint.live.map((region) => [region, viewRegion(region).slice()]))
      return { values: savedValues.get(pausePoint.input) as Float32Array }
    }
    return { continueTo, dispose: () => savedValues.clear() }
  }

  /** Evaluates at most EVALUATION_PART_SIZE images. @returns the plan's results */
  async evaluate(parameters: Vector, part: Batch): Promise<Float32Array<ArrayBuffer>> {
    const cpuPlan = await this.plans.get(this.model, EVALUATION_PART_SIZE, 'evaluation', {
      mode: part.mode,
    })
    this.run(cpuPlan, parameters, part)
    return this.readResults(cpuPlan, part.labels.length)
  }

  run(cpuPlan: CpuPlan, parameters: Vector, batch: Batch, gradientAddress = 0): void {
    const { steps, addresses } = this.loadBatch(cpuPlan, parameters, batch, gradientAddress)
    for (const step of steps) step.run(addresses)
  }

  copyState(): Float32Array<ArrayBuffer> | null {
    return this.state && copyValues(this.state)
  }

  dispose(): void {
    this.state?.dispose()
    this.plans.removeUser(this.model)
  }

  /** Writes a batch into the plan's memory, and returns the steps to run with their addresses. */
  private loadBatch(
    { layout, plan, scratchAddress, steps }: CpuPlan,
    parameters: Vector,
    batch: Batch,
    gradientAddress: number,
  ) {
    const { heap } = this
    const { images, labels, targets } = batch
    if (targets) heap.floats(layout.labels, targets.length).set(targets)
    else heap.bytes(layout.labels, labels.length).set(labels)
    const seeds = getDropoutSeeds(plan, batch)
    if (seeds) heap.integers(layout.seeds, seeds.length).set(seeds)
    const areNormalized = images instanceof Float32Array
    if (areNormalized) {
      const input = heap.floats(layout.addressOf(plan.images), plan.images.size)
      input.set(images)
      // A plan can run with fewer images than it has room for. The rest is cleared, because stale
      // values of other regions would be read as tokens.
      input.fill(0, images.length)
    } else {
      heap.bytes(layout.pixels, images.bytes.length).set(images.bytes)
      heap
        .bytes(layout.crops, images.crops.length)
        .set(new Uint8Array(images.crops.buffer, images.crops.byteOffset, images.crops.length))
      heap.floats(layout.table, images.table.length).set(images.table)
    }
    const addresses = {
      parameters: getAddress(parameters),
      gradient: gradientAddress,
      state: this.state ? getAddress(this.state) : 0,
      scratch: scratchAddress,
    }
    // The first step creates normalized images from stored ones.
    return { steps: areNormalized ? steps.slice(1) : steps, addresses }
  }

  private readResults({ layout, plan }: CpuPlan, count: number): Float32Array<ArrayBuffer> {
    if (!plan.results) throw new Error('a plan for logits has no results')
    // This must be a copy, because other workers use the same plan.
    return this.heap.floats(layout.addressOf(plan.results), RESULTS_PER_PREDICTION * count).slice()
  }
}
