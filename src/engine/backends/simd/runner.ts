/*
 * The `ModelRunner` of the CPU backend. It divides a batch into parts (../parts.ts), lets helper
 * threads compute some of them, and combines the results in a fixed order.
 */

import type { Vector } from '../../base/vector.ts'
import type { Batch } from '../../data/stored-images.ts'
import type { Model } from '../../models/types.ts'
import { RESULTS_PER_PREDICTION } from '../../plan/compile.ts'
import { EVALUATION_PART_SIZE, sliceBatch, splitForEvaluation, splitForGradient } from '../parts.ts'
import { countExamples, type PlanCache, parseResults } from '../plans.ts'
import type { ModelRunner } from '../types.ts'
import type { CpuPlan } from './compiled.ts'
import { getAddress } from './device.ts'
import type { Heap } from './heap.ts'
import { delegateParts, type Helper } from './helpers.ts'
import { PartComputer } from './part-computer.ts'

/**
 * Number of images whose logits are computed at once. Filters are prepared again for each part, so
 * smaller parts would waste time.
 */
const LOGITS_PART_SIZE = 32

/** Computes loss and gradient of a model in parts, on this thread and on its current helpers. */
export function createSimdRunner(
  model: Model,
  heap: Heap,
  plans: PlanCache<CpuPlan>,
  getHelpers: () => readonly Helper[] = () => [],
): ModelRunner {
  const computer = new PartComputer(model, heap, plans)
  let lastLoss = Number.NaN

  /**
   * Runs the forward pass of a batch in parts. In evaluation, images do not affect each other, so
   * the size of the parts does not change the results.
   */
  async function runForwardInParts(
    purpose: 'evaluation' | 'logits',
    parameters: Vector,
    batch: Batch,
  ): Promise<Float32Array> {
    const parts = splitForEvaluation(
      countExamples(model, batch),
      purpose === 'logits' ? LOGITS_PART_SIZE : EVALUATION_PART_SIZE,
    )
    const resultsPerExample =
      (purpose === 'logits' ? model.classes : RESULTS_PER_PREDICTION) * model.positions
    const results = new Float32Array(resultsPerExample * countExamples(model, batch))
    const delegatedResults = delegateParts(
      getHelpers(),
      purpose,
      model,
      { parameters, state: computer.copyState() },
      batch,
      parts,
    )
    const compute = (part: Batch) =>
      purpose === 'logits'
        ? computer.logits(parameters, part, 'evaluation')
        : computer.evaluate(parameters, part)
    for (const [i, part] of parts.entries())
      results.set(
        (await delegatedResults[i])?.results ?? (await compute(sliceBatch(model, batch, part))),
        resultsPerExample * part.first,
      )
    return results
  }

  return {
    model,
    space: computer.space,
    state: computer.state,

    async gradient(parameters, batch, into) {
      const results = await computeGradientInParts(
        { model, computer, helpers: getHelpers() },
        parameters,
        batch,
        into,
      )
      lastLoss = parseResults(results).lossSum / batch.labels.length
    },

    async imageGradient(parameters, batch, into) {
      const compiled = await plans.get(model, countExamples(model, batch), 'image-gradient')
      computer.run(compiled, parameters, batch, getAddress(into))
      const region = compiled.plan.imageGradient
      if (!region) throw new Error(`${model.name} has no layer that tells a gradient to its images`)
      return heap.floats(compiled.layout.addressOf(region), region.size).slice()
    },

    loss: async () => lastLoss,
    stepsAhead: 0,

    evaluationBatch: 32,

    evaluate: async (parameters, batch) =>
      parseResults(await runForwardInParts('evaluation', parameters, batch)),

    logits: (parameters, batch, mode) =>
      mode === 'evaluation' && countExamples(model, batch) > LOGITS_PART_SIZE
        ? runForwardInParts('logits', parameters, batch)
        : computer.logits(parameters, batch, mode),

    beginPass: (parameters, batch) => computer.beginPass(parameters, batch),

    async prepare(batchSize) {
      const partSizes = new Set(splitForGradient(model, batchSize).map(({ count }) => count))
      await Promise.all([...partSizes].map((size) => plans.get(model, size, 'gradient')))
      await plans.get(model, EVALUATION_PART_SIZE, 'evaluation')
      return null
    },

    dispose: () => computer.dispose(),
  }
}

interface GradientContext {
  model: Model
  computer: PartComputer
  helpers: readonly Helper[]
}

/**
 * Writes the gradient of a batch into `gradientSum`, computing it in parts.
 * @returns the plan's results for all images
 */
async function computeGradientInParts(
  { model, computer, helpers }: GradientContext,
  parameters: Vector,
  batch: Batch,
  gradientSum: Vector,
): Promise<Float32Array> {
  const exampleCount = countExamples(model, batch)
  const parts = splitForGradient(model, exampleCount, batch.mode !== undefined)
  // With BatchNorm, a batch is often a single part. Helpers then share the work of its layers.
  if (parts.length === 1)
    return computer.computeGradient(
      parameters,
      batch,
      getAddress(gradientSum),
      model.batchNormScope ? helpers : [],
    )
  const resultsPerExample = RESULTS_PER_PREDICTION * model.positions
  const results = new Float32Array(resultsPerExample * exampleCount)
  const stateBefore = computer.copyState()
  const stateAfter = stateBefore?.slice()
  const delegatedResults = delegateParts(
    helpers,
    'gradient',
    model,
    { parameters, state: stateBefore },
    batch,
    parts,
  )
  const partGradient = computer.space.zeros()
  for (const [i, part] of parts.entries()) {
    const gradient = i === 0 ? gradientSum : partGradient
    const helperResult = await delegatedResults[i]
    if (stateBefore && !helperResult) computer.state?.write(stateBefore)
    results.set(
      helperResult?.results ??
        (await computer.computeGradient(
          parameters,
          sliceBatch(model, batch, part),
          getAddress(gradient),
        )),
      resultsPerExample * part.first,
    )
    if (helperResult?.gradient) gradient.write(helperResult.gradient)
    // Each gradient is the mean over its part's images, so it is weighted by their share.
    if (i > 0) gradientSum.add(part.count / exampleCount, partGradient)
    else gradientSum.scale(part.count / exampleCount)
    // Each part's change of the running statistics is weighted by the same share.
    const partState = helperResult ? helperResult.state : computer.copyState()
    if (stateBefore && stateAfter && partState)
      for (let k = 0; k < stateAfter.length; k++)
        stateAfter[k] += (part.count / exampleCount) * (partState[k] - stateBefore[k])
  }
  if (stateAfter) computer.state?.write(stateAfter)
  partGradient.dispose()
  return results
}
