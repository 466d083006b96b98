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
  type LayerGraph,
  listGraphTensors,
  listTensors,
  mixBits,
  type OriginalTensor,
  sum,
  truncateText,
} from '../../../engine/index.ts'
import { inOriginalLayout, permuted } from '../export/state-dict.ts'
import { unsupported } from './constants.ts'

const BUCKETS = 16

/** `rounding` is the distance of PyTorch's own float32 from the values. */
const result = z.object({ values: z.array(z.number()).min(1), rounding: z.number().min(0) })
export const witnessSchema = z.object({
  torch: z.string().max(40),
  examples: z.int().min(2).max(16),
  logits: result,
  loss: result,
  gradients: z.array(z.tuple([z.string(), result])),
})
export type Witness = z.output<typeof witnessSchema>

/** An error may be so many times PyTorch's own. */
const TIMES = 5
/**
 * It may always be this large. One input of a ReLU that rounds to the other side of zero changes a
 * gradient by a few percent.
 */
const MIN_TOLERANCE = { output: 1e-3, gradient: 5e-2 }
/** Of the longest gradient. A bias before BatchNorm has none, apart from rounding errors. */
const NEGLIGIBLE = 1e-4

/** From -1 to 1, and exact in float32. */
const noiseAt = (i: number) => (mixBits(i + 1) >>> 16) / 32_768 - 1
const noise = (count: number, factor: number) =>
  new Float32Array(count).map((_, i) => factor * noiseAt(i))

/** A count sketch, which keeps distances in expectation. */
function sketchOf(values: Float32Array): number[] {
  const sketch = new Array(BUCKETS).fill(0)
  for (let i = 0; i < values.length; i++)
    sketch[i % BUCKETS] += noiseAt(i) < 0 ? -values[i] : values[i]
  return sketch
}

const lengthOf = (values: number[]) => Math.sqrt(sum(values.map((value) => value * value)))

export interface Witnessed {
  graph: LayerGraph
  classes: number
  hasChannelsLast: boolean
  /** in the lab's layout */
  valuesOf(tensor: OriginalTensor): Float32Array
}

/**
 * @returns the largest relative errors
 * @throws LabError `model` that names the first result that differs, in the order in which they are
 * computed
 */
export async function checkWitness(witness: Witness, witnessed: Witnessed, backend: Backend) {
  const own = await recomputed(witness, witnessed, backend)
  const floor =
    NEGLIGIBLE *
    witness.gradients.reduce((most, [, { values }]) => Math.max(most, lengthOf(values)), 0)
  const errorOf = (
    what: string,
    mine: number[],
    { values, rounding }: Witness['loss'],
    kind: keyof typeof MIN_TOLERANCE,
  ) => {
    const length = Math.max(lengthOf(values), lengthOf(mine), Number.MIN_VALUE)
    if (kind === 'gradient' && length < floor && rounding > 0) return 0
    const error = lengthOf(values.map((value, i) => value - (mine[i] ?? 0))) / length
    const allowed = Math.max(MIN_TOLERANCE[kind], (TIMES * rounding) / length)
    if (error <= allowed) return error
    const cause =
      kind === 'gradient'
        ? 'ONNX has no detach(), no_grad() or custom backward; freeze tensors with requires_grad=False'
        : 'The exporter or the lab has changed an operation, as happens with divisor_override'
    throw unsupported(
      `would not train as in PyTorch: ${what} off by ${percent(error)}; allowed: ${percent(allowed)}. ${cause}`,
    )
  }
  const logits = errorOf('its logits are', own.logits, witness.logits, 'output')
  errorOf('its loss is', [own.loss], witness.loss, 'output')
  const order = new Map([...own.gradients.keys()].map((name, i) => [name, i]))
  const backwards = witness.gradients.toSorted(
    ([a], [b]) => (order.get(b) ?? 0) - (order.get(a) ?? 0),
  )
  const errors = backwards.map(([name, its]) =>
    errorOf(
      `the gradient of ${truncateText(name)} is`,
      own.gradients.get(name) ?? [],
      its,
      'gradient',
    ),
  )
  return { logits, gradient: errors.reduce((most, error) => Math.max(most, error), 0) }
}

const percent = (share: number) => `${Number((100 * share).toPrecision(2))} %`

async function recomputed(
  { examples, gradients }: Witness,
  { graph, classes, hasChannelsLast, valuesOf }: Witnessed,
  backend: Backend,
) {
  const steps = graph.steps.map((step) => (step.op === 'dropout' ? { ...step, rate: 0 } : step))
  const layers = JSON.stringify({ ...graph, steps, normalization: 'dataset', kept: undefined })
  const model = buildModel('own-layers', { imageShape: graph.input, classes }, { layers })
  const [tensors, trained] = [
    new Map(listGraphTensors(graph).map((tensor) => [tensor[0], tensor])),
    new Map(gradients),
  ]
  const weights = new Float32Array(model.size + model.stateSize)
  const places = listTensors(model, weights).map(({ name, values }) => ({
    name,
    values,
    tensor: tensors.get(name) as OriginalTensor,
  }))
  for (const { name, values, tensor } of places) {
    values.set(valuesOf(tensor))
    // A head of zeros would hide all gradients before it.
    if (trained.has(name) && !values.some(Boolean))
      values.set(permuted(noise(values.length, 1 / 8), tensor[1], tensor[2] ?? []))
  }
  const [height, width, channels] = graph.input
  const pixels = noise(examples * computeProduct(graph.input), 2)
  const batch = {
    images: hasChannelsLast
      ? pixels
      : permuted(pixels, [examples, channels, height, width], [0, 2, 3, 1]),
    labels: new Uint8Array(examples).map((_, i) => i % classes),
    seeds: new Uint32Array(examples),
  }
  const runner = backend.runner(model)
  const [x, g] = [runner.space.zeros(), runner.space.zeros()]
  try {
    x.write(weights.subarray(0, model.size))
    runner.state?.write(weights.subarray(model.size))
    const logits = await runner.logits(x, batch, 'training')
    await runner.gradient(x, batch, g)
    weights.set(await g.read())
    return {
      // Only their differences count, so that a last softmax changes nothing.
      logits: [...logits].map((logit, i) => logit - logits[i - (i % classes)]),
      loss: await runner.loss(),
      gradients: new Map(
        places.map(({ name, values, tensor }) => [
          name,
          sketchOf(inOriginalLayout(values, tensor)),
        ]),
      ),
    }
  } finally {
    for (const one of [x, g, runner]) one.dispose()
  }
}
