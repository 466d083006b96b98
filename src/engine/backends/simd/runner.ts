import type { Batch } from '../../data/stored-images.ts'
import type { Model } from '../../models/types.ts'
import { RESULTS } from '../../plan/compile.ts'
import { EVALUATED_TOGETHER, evaluatedParts, learnedParts, partOf } from '../parts.ts'
import { countOf, type Plans, resultsOf } from '../plans.ts'
import type { ModelRunner } from '../types.ts'
import type { PlanInMemory } from './compiled.ts'
import type { Heap } from './heap.ts'
import { type Helper, shareOut } from './helpers.ts'
import { PartComputer } from './part-computer.ts'
import { SimdVector, simdVectors } from './vector.ts'

/**
 * Number of images whose logits are computed at once. Filters are prepared again for each part, so
 * smaller parts would waste time.
 */
const LOGITS_TOGETHER = 32

/** Computes loss and gradient of a model in parts, on this thread and on its current helpers. */
export function simdRunner(
  model: Model,
  heap: Heap,
  plans: Plans<PlanInMemory>,
  helpers: () => readonly Helper[] = () => [],
): ModelRunner {
  const computer = new PartComputer(model, heap, plans)
  let lastLoss = Number.NaN

  /** In evaluation, images do not affect each other, so any parts will do. */
  async function test(
    purpose: 'evaluation' | 'logits',
    at: SimdVector,
    batch: Batch,
  ): Promise<Float32Array> {
    const parts = evaluatedParts(
      countOf(model, batch),
      purpose === 'logits' ? LOGITS_TOGETHER : EVALUATED_TOGETHER,
    )
    const each = (purpose === 'logits' ? model.classes : RESULTS) * model.positions
    const results = new Float32Array(each * countOf(model, batch))
    const shared = shareOut(
      helpers(),
      purpose,
      model,
      { at, state: computer.state?.copy() ?? null },
      batch,
      parts,
    )
    const compute = (part: Batch) =>
      purpose === 'logits' ? computer.logits(at, part, 'evaluation') : computer.evaluate(at, part)
    for (const [i, part] of parts.entries())
      results.set(
        (await shared[i])?.results ?? (await compute(partOf(model, batch, part))),
        each * part.first,
      )
    return results
  }

  return {
    model,
    space: simdVectors(model.size, heap),
    state: computer.state,

    async gradient(at, batch, into) {
      const results = await learn(
        { model, heap, computer, helpers: helpers() },
        at as SimdVector,
        batch,
        into as SimdVector,
      )
      lastLoss = resultsOf(results).lossSum / batch.labels.length
    },

    async imageGradient(at, batch, into) {
      const compiled = await plans.get(model, countOf(model, batch), 'image-gradient')
      computer.run(compiled, at as SimdVector, batch, (into as SimdVector).address)
      const region = compiled.plan.imageGradient
      if (!region) throw new Error(`${model.name} has no layer that tells a gradient to its images`)
      return heap.floats(compiled.layout.of(region), region.size).slice()
    },

    loss: async () => lastLoss,
    stepsAhead: 0,

    evaluationBatch: 32,

    evaluate: async (at, batch) => resultsOf(await test('evaluation', at as SimdVector, batch)),

    logits: (at, batch, mode) =>
      mode === 'evaluation' && countOf(model, batch) > LOGITS_TOGETHER
        ? test('logits', at as SimdVector, batch)
        : computer.logits(at as SimdVector, batch, mode),

    beginPass: (at, batch) => computer.beginPass(at as SimdVector, batch),

    async prepare(batch) {
      const sizes = new Set(learnedParts(model, batch).map(({ count }) => count))
      await Promise.all([...sizes].map((size) => plans.get(model, size, 'gradient')))
      await plans.get(model, EVALUATED_TOGETHER, 'evaluation')
      return null
    },

    dispose: () => computer.dispose(),
  }
}

interface Learning {
  model: Model
  heap: Heap
  computer: PartComputer
  helpers: readonly Helper[]
}

/**
 * Writes the gradient of a batch into `sum`, computing it in parts.
 * @returns the plan's results for all images
 */
async function learn(
  { model, heap, computer, helpers }: Learning,
  at: SimdVector,
  batch: Batch,
  sum: SimdVector,
): Promise<Float32Array> {
  const count = countOf(model, batch)
  const parts = learnedParts(model, count, batch.mode !== undefined)
  if (parts.length === 1)
    return computer.learn(at, batch, sum.address, model.normalizes ? helpers : [])
  const each = RESULTS * model.positions
  const results = new Float32Array(each * count)
  const before = computer.state?.copy() ?? null
  const after = before?.slice()
  const shared = shareOut(helpers, 'gradient', model, { at, state: before }, batch, parts)
  const next = new SimdVector(model.size, heap)
  for (const [i, part] of parts.entries()) {
    const gradient = i === 0 ? sum : next
    const helped = await shared[i]
    if (before && !helped) computer.state?.write(before)
    results.set(
      helped?.results ?? (await computer.learn(at, partOf(model, batch, part), gradient.address)),
      each * part.first,
    )
    if (helped?.gradient) gradient.write(helped.gradient)
    // Each gradient is the mean over its part's images, so it is weighted by their share.
    if (i > 0) sum.add(part.count / count, next)
    else sum.scale(part.count / count)
    // So is the change of the state.
    const changed = helped ? helped.state : computer.state?.copy()
    if (before && after && changed)
      for (let k = 0; k < after.length; k++)
        after[k] += (part.count / count) * (changed[k] - before[k])
  }
  if (after) computer.state?.write(after)
  next.dispose()
  return results
}
