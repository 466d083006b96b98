/*
 * Checks the lab's models against PyTorch: with the same weights and images, the results and
 * gradients must be the same. A case is a folder with what PyTorch has computed.
 */

import { z } from 'zod'
import {
  type Backend,
  type Batch,
  buildModel,
  cifarFormats,
  type Model,
  type ModelRunner,
  modelNames,
  type Vector,
} from '../../../engine/index.ts'
import {
  type CaseResult,
  type Measure,
  relativeError,
  relativeMaximum,
  resultOf,
} from './case-result.ts'

/** A model case and the contents of its files. */
export interface ModelCaseFiles {
  manifest: unknown
  weights: Float32Array
  grads: Float32Array
  /** Normalized images, [batch, height, width, channels] as in CIFAR. */
  images: Float32Array
  /** Content of logits.json. */
  logits: unknown
}

/** What is needed to compute one case. */
interface Bench {
  model: Model
  backend: Backend
  runner: ModelRunner
  /** Vectors for weights and gradient. */
  x: Vector
  g: Vector
  batch: Batch
}

/** Starting point of both SGD sequences. */
interface Start {
  weights: Float32Array
  loss: number
  gradient: Float32Array
}

/**
 * Checks a backend with a model case: loss, logits, intermediate results, the gradient of every
 * parameter tensor, running statistics and two SGD sequences.
 * @throws ZodError if the manifest has another format
 */
export async function verifyModelCase(
  files: ModelCaseFiles,
  backend: Backend,
): Promise<CaseResult> {
  const manifest = manifestSchema.parse(files.manifest)
  const id = `${manifest.model}${manifest.classes === 10 ? '' : `-c${manifest.classes}`}-seed${manifest.seed}`
  const name = modelNames.find((known) => known === manifest.model)
  if (!name) return { id, status: 'not-implemented', detail: `model ${manifest.model}` }
  const model = buildModel(name, {
    imageShape: cifarFormats.cifar10.imageShape,
    classes: manifest.classes,
  })
  const different = firstDifference(model, manifest)
  if (different)
    return {
      id,
      status: 'failed',
      error: Number.POSITIVE_INFINITY,
      tolerance: 0,
      detail: different,
    }

  const { logits } = z.object({ logits: z.array(z.array(z.number())) }).parse(files.logits)
  const { tolerance, sgd, sgdLosses, sgdFinalLoss, sgdDecay } = manifest
  const runner = backend.runner(model)
  const batch: Batch = { images: files.images, labels: Uint8Array.from(manifest.labels) }
  const bench: Bench = {
    model,
    backend,
    runner,
    batch,
    x: runner.space.zeros(),
    g: runner.space.zeros(),
  }
  const { x, g } = bench
  try {
    x.write(files.weights)
    await runner.gradient(x, batch, g)
    const start: Start = {
      weights: files.weights,
      loss: await runner.loss(),
      gradient: await g.read(),
    }
    return resultOf(id, [
      { name: 'loss', error: relative(start.loss, manifest.loss), tolerance: tolerance.loss },
      {
        name: 'logits',
        error: relativeMaximum(await runner.logits(x, batch, 'training'), logits.flat()),
        tolerance: tolerance.logits,
      },
      ...(await activationMeasures(bench, manifest)),
      ...gradientMeasures(model, start.gradient, files.grads, tolerance),
      ...(await stateMeasures(bench, manifest)),
      ...(await sgdMeasures(
        'sgd',
        bench,
        start,
        sgd,
        [...sgdLosses, sgdFinalLoss],
        tolerance.sgdLosses,
      )),
      ...(await sgdMeasures(
        'sgdDecay',
        bench,
        start,
        sgdDecay,
        sgdDecay.losses,
        tolerance.sgdDecay,
      )),
    ])
  } finally {
    x.dispose()
    g.dispose()
    runner.dispose()
  }
}

function firstDifference(model: Model, manifest: Manifest): string | null {
  if (model.size !== manifest.parameterCount)
    return `${model.size} parameters, the case has ${manifest.parameterCount}`
  const describe = ({ name, shape, offset }: { name: string; shape: number[]; offset: number }) =>
    `${name} [${shape}] at ${offset}`
  const at = manifest.parameters.findIndex(
    (parameter, i) => describe(parameter) !== describe(model.parameters[i]),
  )
  return at < 0
    ? null
    : `parameter ${at} is ${describe(model.parameters[at])}, the case has ${describe(manifest.parameters[at])}`
}

/** Compares intermediate results. Each is the output of a model that ends there. */
async function activationMeasures(
  { model, backend, x, batch }: Bench,
  { activations, tolerance }: Manifest,
): Promise<Measure[]> {
  const measures: Measure[] = []
  for (const { name, mean, l2 } of activations) {
    const end = model.nodes.findIndex((node) => node.name === name) + 1
    if (end === 0)
      throw new Error(`the model case asks for ${name}, and ${model.name} has no node of that name`)
    const runner = backend.runner({ ...model, nodes: model.nodes.slice(0, end) })
    const values = await runner.logits(x, batch, 'training')
    runner.dispose()
    const sum = values.reduce((total, value) => total + value, 0)
    const squares = values.reduce((total, value) => total + value * value, 0)
    measures.push(
      {
        name: `norm of ${name}`,
        error: relative(Math.sqrt(squares), l2),
        tolerance: tolerance.activation,
      },
      {
        name: `mean of ${name}`,
        error: (Math.abs(sum / values.length - mean) * Math.sqrt(values.length)) / l2,
        tolerance: tolerance.activation,
      },
    )
  }
  return measures
}

function gradientMeasures(
  model: Model,
  gradient: Float32Array,
  expected: Float32Array,
  tolerance: Manifest['tolerance'],
): Measure[] {
  return model.parameters.flatMap(({ name, offset, size }) => {
    const [a, b] = [gradient, expected].map((values) => values.subarray(offset, offset + size))
    return [
      { name: `gradient of ${name}`, error: relativeError(a, b), tolerance: tolerance.gradRel },
      {
        name: `largest gradient of ${name}`,
        error: relativeMaximum(a, b),
        tolerance: tolerance.gradMax,
      },
    ]
  })
}

/**
 * Compares the running statistics after the single training pass so far, and the logits that they
 * give in evaluation mode.
 */
async function stateMeasures(
  { model, runner, x, batch }: Bench,
  manifest: Manifest,
): Promise<Measure[]> {
  if (!runner.state) return []
  const { runningStats, evalLogits = [], tolerance } = manifest
  const values = await runner.state.read()
  const compare = (name: string, expected: number[], limit: number): Measure => {
    const { offset, size } = model.state.find((slot) => slot.name === name) ?? {
      offset: 0,
      size: 0,
    }
    return {
      name: `running ${name}`,
      error: relativeError(values.subarray(offset, offset + size), expected),
      tolerance: limit,
    }
  }
  return [
    ...Object.entries(runningStats).flatMap(([name, { mean, variance }]) => [
      compare(`${name}.mean`, mean, tolerance.runningMean),
      compare(`${name}.variance`, variance, tolerance.runningVariance),
    ]),
    {
      name: 'logits in evaluation mode',
      error: relativeMaximum(await runner.logits(x, batch, 'evaluation'), evalLogits.flat()),
      tolerance: tolerance.evalLogits,
    },
  ]
}

/** Compares the losses before each step and after the last one. Overwrites weights and gradient. */
async function sgdMeasures(
  name: string,
  { runner, x, g, batch }: Bench,
  start: Start,
  { lr, momentum, weightDecay, steps }: Sgd,
  losses: number[],
  tolerances: number[],
): Promise<Measure[]> {
  const m = runner.space.zeros()
  x.write(start.weights)
  g.write(start.gradient)
  const measure = (step: number, loss: number): Measure => ({
    name: `${name} loss after ${step} steps`,
    error: relative(loss, losses[step]),
    tolerance: tolerances[step],
  })
  const measures = [measure(0, start.loss)]
  for (let step = 1; step <= steps; step++) {
    m.scale(momentum).add(1, g).add(weightDecay, x)
    x.add(-lr, m)
    await runner.gradient(x, batch, g)
    measures.push(measure(step, await runner.loss()))
  }
  m.dispose()
  return measures
}

/** Returns |a - b| / |b|. */
const relative = (a: number, b: number) => Math.abs(a - b) / Math.abs(b)

const sgdSchema = z.object({
  lr: z.number(),
  momentum: z.number(),
  weightDecay: z.number(),
  steps: z.int(),
})
const numbers = z.array(z.number())

/**
 * `manifest.json` of format `model-case/1`: a model, weights, a batch, and what PyTorch computes
 * from them.
 */
export const manifestSchema = z.object({
  format: z.literal('model-case/1'),
  model: z.string(),
  classes: z.int(),
  seed: z.int(),
  parameterCount: z.int(),
  parameters: z.array(z.object({ name: z.string(), shape: z.array(z.int()), offset: z.int() })),
  labels: z.array(z.int()),
  loss: z.number(),
  activations: z.array(
    z.object({ name: z.string(), shape: z.array(z.int()), mean: z.number(), l2: z.number() }),
  ),
  sgd: sgdSchema,
  sgdLosses: numbers,
  sgdFinalLoss: z.number(),
  sgdDecay: sgdSchema.extend({ losses: numbers }),
  /**
   * Running statistics of batch normalization after one training pass, by the name of the layer.
   */
  runningStats: z.record(z.string(), z.object({ mean: numbers, variance: numbers })).default({}),
  /** Logits of the same images in evaluation mode, with these running statistics. */
  evalLogits: z.array(numbers).optional(),
  tolerance: z.object({
    loss: z.number(),
    logits: z.number(),
    gradRel: z.number(),
    gradMax: z.number(),
    activation: z.number(),
    runningMean: z.number().default(0),
    runningVariance: z.number().default(0),
    evalLogits: z.number().default(0),
    sgdLosses: numbers,
    sgdDecay: numbers,
  }),
})

export type Manifest = z.infer<typeof manifestSchema>
/** Learning rate, momentum, weight decay and number of steps. */
export type Sgd = z.infer<typeof sgdSchema>
