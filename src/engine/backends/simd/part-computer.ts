import type { Batch } from '../../data/stored-images.ts'
import { initialState } from '../../models/initialize.ts'
import type { Mode, Model } from '../../models/types.ts'
import { RESULTS } from '../../plan/compile.ts'
import type { Region } from '../../plan/operations.ts'
import { findStop } from '../../plan/stops.ts'
import { EVALUATED_TOGETHER } from '../parts.ts'
import { countOf, type Plans, seedsFor } from '../plans.ts'
import type { PausedPass } from '../types.ts'
import type { PlanInMemory } from './compiled.ts'
import type { Heap } from './heap.ts'
import { type LayerHelper, SharedLayers } from './shared-layers.ts'
import { SimdVector } from './vector.ts'

/** Computes a model with compiled plans, one for each purpose and batch size. */
export class PartComputer {
  /** as in `ModelRunner` */
  readonly state: SimdVector | null
  private readonly shared: SharedLayers

  constructor(
    private readonly model: Model,
    private readonly heap: Heap,
    private readonly plans: Plans<PlanInMemory>,
  ) {
    plans.use(model)
    this.shared = new SharedLayers(heap)
    this.state = model.stateSize > 0 ? new SimdVector(model.stateSize, heap) : null
    this.state?.write(initialState(model))
  }

  /**
   * Writes the gradient to an address. Helpers share the work of its layers.
   * @returns the plan's results
   */
  async learn(
    at: SimdVector,
    part: Batch,
    gradient: number,
    helpers: readonly LayerHelper[] = [],
  ): Promise<Float32Array<ArrayBuffer>> {
    const compiled = await this.plans.get(this.model, countOf(this.model, part), 'gradient', {
      mode: part.mode,
    })
    while (compiled.inUse) await compiled.inUse
    if (helpers.length > 0) {
      const before = this.state?.copy()
      const { steps, places } = this.load(compiled, at, part, gradient)
      compiled.inUse = this.shared.run({ layout: compiled.layout, steps }, places, helpers)
      const isWhole = await compiled.inUse.finally(() => {
        compiled.inUse = undefined
      })
      if (isWhole) return this.resultsIn(compiled, part.labels.length)
      if (before) this.state?.write(before)
    }
    this.run(compiled, at, part, gradient)
    return this.resultsIn(compiled, part.labels.length)
  }

  async logits(at: SimdVector, part: Batch, mode: Mode): Promise<Float32Array<ArrayBuffer>> {
    const compiled = await this.plans.get(this.model, countOf(this.model, part), 'logits', { mode })
    this.run(compiled, at, part)
    const { logits } = compiled.plan
    return this.heap.floats(compiled.layout.of(logits), logits.size).slice()
  }

  /** Other passes use the same plan, so this one copies its values aside at each stop. */
  beginPass(at: SimdVector, part: Batch): PausedPass {
    let nextIndex = 0
    let saved = new Map<Region, Float32Array>()
    return async (meanOffset) => {
      const compiled = await this.plans.get(this.model, countOf(this.model, part), 'logits', {
        mode: 'evaluation',
      })
      const view = (region: Region) => this.heap.floats(compiled.layout.of(region), region.size)
      const stop = findStop(compiled.plan, meanOffset)
      const { steps, places } = this.load(compiled, at, part, 0)
      for (const [region, values] of saved) view(region).set(values)
      const due = new Set(compiled.steps.slice(nextIndex, stop.index))
      for (const step of steps) if (due.has(step)) step.run(places)
      nextIndex = stop.index
      saved = new Map(stop.live.map((region) => [region, view(region).slice()]))
      return saved.get(stop.input) as Float32Array
    }
  }

  /** Evaluates at most EVALUATED_TOGETHER images. @returns the plan's results */
  async evaluate(at: SimdVector, part: Batch): Promise<Float32Array<ArrayBuffer>> {
    const compiled = await this.plans.get(this.model, EVALUATED_TOGETHER, 'evaluation', {
      mode: part.mode,
    })
    this.run(compiled, at, part)
    return this.resultsIn(compiled, part.labels.length)
  }

  run(compiled: PlanInMemory, at: SimdVector, batch: Batch, gradient = 0): void {
    const { steps, places } = this.load(compiled, at, batch, gradient)
    for (const step of steps) step.run(places)
  }

  dispose(): void {
    this.state?.dispose()
    this.plans.leave(this.model)
  }

  /**
   * Writes a batch into the plan's memory.
   * @returns the steps that compute with it, and their places
   */
  private load(
    { layout, plan, scratch, steps }: PlanInMemory,
    at: SimdVector,
    batch: Batch,
    gradient: number,
  ) {
    const { heap } = this
    const { images, labels, targets } = batch
    if (targets) heap.floats(layout.labels, targets.length).set(targets)
    else heap.bytes(layout.labels, labels.length).set(labels)
    const seeds = seedsFor(plan, batch)
    if (seeds) heap.integers(layout.seeds, seeds.length).set(seeds)
    const asTheyAre = images instanceof Float32Array
    if (asTheyAre) {
      const input = heap.floats(layout.of(plan.images), plan.images.size)
      input.set(images)
      // A plan can run with fewer images than it has room for. What other regions leave in the same
      // memory may be no tokens.
      input.fill(0, images.length)
    } else {
      heap.bytes(layout.pixels, images.bytes.length).set(images.bytes)
      heap
        .bytes(layout.crops, images.crops.length)
        .set(new Uint8Array(images.crops.buffer, images.crops.byteOffset, images.crops.length))
      heap.floats(layout.table, images.table.length).set(images.table)
    }
    const places = { parameters: at.address, gradient, state: this.state?.address ?? 0, scratch }
    // The first step creates normalized images from stored ones.
    return { steps: asTheyAre ? steps.slice(1) : steps, places }
  }

  private resultsIn({ layout, plan }: PlanInMemory, count: number): Float32Array<ArrayBuffer> {
    if (!plan.results) throw new Error('a plan for logits has no results')
    // This must be a copy, because other workers use the same plan.
    return this.heap.floats(layout.of(plan.results), RESULTS * count).slice()
  }
}
