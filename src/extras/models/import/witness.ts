/*
 * The witness is what PyTorch has computed for a batch of noise, in float64 and without dropout:
 * logits, loss, and a sketch of each gradient. The lab computes the same with the imported graph,
 * which finds every difference that an exporter hides. tabswarm_export.py has the other half.
 */

import { z } from 'zod'
import {
  type Backend,
  buildModel,
  computeProduct,
  createRunner,
  type LayerGraph,
  listGraphTensors,
  listTensors,
  mixBits,
  type OriginalTensor,
  sum,
  truncateText,
} from '../../../engine/index.ts'
import { permuteAxes, toOriginalLayout } from '../export/state-dict.ts'
import { createImportError } from './constants.ts'

const SKETCH_BUCKETS = 16

/** One result of PyTorch. `rounding` is the distance between its float32 and float64 values. */
const resultSchema = z.object({ values: z.array(z.number()).min(1), rounding: z.number().min(0) })
export const witnessSchema = z.object({
  /** The version of PyTorch. */
  torch: z.string().max(40),
  /** The number of images in the batch. */
  examples: z.int().min(2).max(16),
  logits: resultSchema,
  loss: resultSchema,
  gradients: z.array(z.tuple([z.string(), resultSchema])),
})
export type Witness = z.output<typeof witnessSchema>

/** The lab's error may be this many times PyTorch's own float32 rounding error. */
const ROUNDING_ERROR_FACTOR = 5
/**
 * These relative errors are always allowed. One input of a ReLU that rounds to the other side of
 * zero changes a gradient by a few percent.
 */
const MIN_TOLERANCE = { output: 1e-3, gradient: 5e-2 }
/**
 * Gradients below this fraction of the largest gradient norm are not compared. The gradient of a
 * bias before BatchNorm is zero, apart from rounding errors.
 */
const NEGLIGIBLE_GRADIENT_FRACTION = 1e-4

/** Returns pseudorandom number i, which lies between -1 and 1 and is exact in float32. */
const computeNoise = (i: number) => (mixBits(i + 1) >>> 16) / 32_768 - 1
const createNoise = (count: number, factor: number) =>
  new Float32Array(count).map((_, i) => factor * computeNoise(i))

/** Returns a count sketch of the values, which preserves distances in expectation. */
function computeSketch(values: Float32Array): number[] {
  const sketch = new Array(SKETCH_BUCKETS).fill(0)
  for (let i = 0; i < values.length; i++)
    sketch[i % SKETCH_BUCKETS] += computeNoise(i) < 0 ? -values[i] : values[i]
  return sketch
}

const computeNorm = (values: number[]) => Math.sqrt(sum(values.map((value) => value * value)))

export interface ModelUnderTest {
  graph: LayerGraph
  classes: number
  hasChannelsLast: boolean
  /** Returns a tensor's values in the lab's memory layout. */
  readWeights(tensor: OriginalTensor): Float32Array
}

/**
 * Recomputes the witness, and returns the largest relative errors of logits and gradients.
 * @throws LabError `model` that names the first result that differs, in the order of computation
 */
export async function checkWitness(witness: Witness, model: ModelUnderTest, backend: Backend) {
  const labResults = await recomputeWitness(witness, model, backend)
  const negligibleNorm =
    NEGLIGIBLE_GRADIENT_FRACTION *
    witness.gradients.reduce((maximum, [, { values }]) => Math.max(maximum, computeNorm(values)), 0)
  const checkError = (
    subject: string,
    labValues: number[],
    { values, rounding }: Witness['loss'],
    kind: keyof typeof MIN_TOLERANCE,
  ) => {
    const norm = Math.max(computeNorm(values), computeNorm(labValues), Number.MIN_VALUE)
    if (kind === 'gradient' && norm < negligibleNorm && rounding > 0) return 0
    const error = computeNorm(values.map((value, i) => value - (labValues[i] ?? 0))) / norm
    const tolerance = Math.max(MIN_TOLERANCE[kind], (ROUNDING_ERROR_FACTOR * rounding) / norm)
    if (error <= tolerance) return error
    const cause =
      kind === 'gradient'
        ? 'ONNX has no detach(), no_grad() or custom backward; freeze tensors with requires_grad=False'
        : 'The exporter or the lab has changed an operation, as happens with divisor_override'
    throw createImportError(
      `would not train as in PyTorch: ${subject} off by ${formatPercent(error)}; allowed: ${formatPercent(tolerance)}. ${cause}`,
    )
  }
  const logitsError = checkError('its logits are', labResults.logits, witness.logits, 'output')
  checkError('its loss is', [labResults.loss], witness.loss, 'output')
  const forwardIndexByName = new Map([...labResults.gradients.keys()].map((name, i) => [name, i]))
  const gradientsInBackwardOrder = witness.gradients.toSorted(
    ([a], [b]) => (forwardIndexByName.get(b) ?? 0) - (forwardIndexByName.get(a) ?? 0),
  )
  const gradientErrors = gradientsInBackwardOrder.map(([name, expectedGradient]) =>
    checkError(
      `the gradient of ${truncateText(name)} is`,
      labResults.gradients.get(name) ?? [],
      expectedGradient,
      'gradient',
    ),
  )
  return {
    logits: logitsError,
    gradient: gradientErrors.reduce((maximum, error) => Math.max(maximum, error), 0),
  }
}

const formatPercent = (share: number) => `${Number((100 * share).toPrecision(2))} %`

async function recomputeWitness(
  { examples: batchSize, gradients }: Witness,
  { graph, classes: classCount, hasChannelsLast, readWeights }: ModelUnderTest,
  backend: Backend,
) {
  const steps = graph.steps.map((step) => (step.op === 'dropout' ? { ...step, rate: 0 } : step))
  // `kept` lists the unused tensors, which are left out here.
  const layers = JSON.stringify({ ...graph, steps, normalization: 'dataset', kept: undefined })
  const model = buildModel(
    'own-layers',
    { imageShape: graph.input, classes: classCount },
    { layers },
  )
  const tensors = new Map(listGraphTensors(graph).map((tensor) => [tensor[0], tensor]))
  const expectedGradients = new Map(gradients)
  const weights = new Float32Array(model.size + model.stateSize)
  const weightViews = listTensors(model, weights).map(({ name, values }) => ({
    name,
    values,
    tensor: tensors.get(name) as OriginalTensor,
  }))
  for (const { name, values, tensor } of weightViews) {
    values.set(readWeights(tensor))
    // Trained tensors of zeros are replaced by noise, as in the Python script, because a head of
    // zeros would hide all gradients before it.
    const [, shape, axisOrder = []] = tensor
    if (expectedGradients.has(name) && !values.some(Boolean))
      values.set(permuteAxes(createNoise(values.length, 1 / 8), shape, axisOrder))
  }
  const [height, width, channels] = graph.input
  const pixels = createNoise(batchSize * computeProduct(graph.input), 2)
  const batch = {
    images: hasChannelsLast
      ? pixels
      : permuteAxes(pixels, [batchSize, channels, height, width], [0, 2, 3, 1]),
    labels: new Uint8Array(batchSize).map((_, i) => i % classCount),
    seeds: new Uint32Array(batchSize),
  }
  const runner = createRunner(backend, model)
  const [parameters, gradient] = [runner.space.zeros(), runner.space.zeros()]
  try {
    parameters.write(weights.subarray(0, model.size))
    runner.state?.write(weights.subarray(model.size))
    const logits = await runner.logits(parameters, batch, 'training')
    await runner.gradient(parameters, batch, gradient)
    /** The gradient overwrites the weights, so that `weightViews` now show it tensor by tensor. */
    weights.set(await gradient.read())
    return {
      // Logits are taken relative to each example's first, so that a final softmax changes nothing.
      logits: [...logits].map((logit, i) => logit - logits[i - (i % classCount)]),
      loss: await runner.loss(),
      gradients: new Map(
        weightViews.map(({ name, values, tensor }) => [
          name,
          computeSketch(toOriginalLayout(values, tensor)),
        ]),
      ),
    }
  } finally {
    for (const resource of [parameters, gradient, runner]) resource.dispose()
  }
}
