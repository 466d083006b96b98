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
  computeRelativeL2Error,
  computeRelativeMaxError,
  type ErrorMeasure,
  toCaseResult,
} from './case-result.ts'

/** A model case and the contents of its files. */
export interface ModelCaseFiles {
  manifest: unknown
  weights: Float32Array
  grads: Float32Array
  /** Normalized CIFAR-sized images, [batch, height, width, channels]. */
  images: Float32Array
  /** Content of logits.json. */
  logits: unknown
}

/** The model, backend and buffers with which one case is computed. */
interface CaseContext {
  model: Model
  backend: Backend
  runner: ModelRunner
  /** `x` holds the weights, and `g` the gradient. */
  x: Vector
  g: Vector
  batch: Batch
}

/** The starting point of the case's two SGD sequences, `sgd` and `sgdDecay`. */
interface SgdStart {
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
  const name = modelNames.find((candidate) => candidate === manifest.model)
  if (!name) return { id, status: 'not-implemented', detail: `model ${manifest.model}` }
  const model = buildModel(name, {
    imageShape: cifarFormats.cifar10.imageShape,
    classes: manifest.classes,
  })
  const layoutMismatch = findLayoutMismatch(model, manifest)
  if (layoutMismatch)
    return {
      id,
      status: 'failed',
      error: Number.POSITIVE_INFINITY,
      tolerance: 0,
      detail: layoutMismatch,
    }

  const { logits } = z.object({ logits: z.array(z.array(z.number())) }).parse(files.logits)
  const { tolerance, sgd, sgdLosses, sgdFinalLoss, sgdDecay } = manifest
  const runner = backend.runner(model)
  const batch: Batch = { images: files.images, labels: Uint8Array.from(manifest.labels) }
  const context: CaseContext = {
    model,
    backend,
    runner,
    batch,
    x: runner.space.zeros(),
    g: runner.space.zeros(),
  }
  const { x, g } = context
  try {
    x.write(files.weights)
    await runner.gradient(x, batch, g)
    const start: SgdStart = {
      weights: files.weights,
      loss: await runner.loss(),
      gradient: await g.read(),
    }
    return toCaseResult(id, [
      {
        name: 'loss',
        error: computeRelativeDifference(start.loss, manifest.loss),
        tolerance: tolerance.loss,
      },
      {
        name: 'logits',
        error: computeRelativeMaxError(await runner.logits(x, batch, 'training'), logits.flat()),
        tolerance: tolerance.logits,
      },
      ...(await compareActivations(context, manifest)),
      ...compareGradients(model, start.gradient, files.grads, tolerance),
      ...(await compareRunningStatistics(context, manifest)),
      ...(await compareSgdLosses(
        'sgd',
        context,
        start,
        sgd,
        [...sgdLosses, sgdFinalLoss],
        tolerance.sgdLosses,
      )),
      ...(await compareSgdLosses(
        'sgdDecay',
        context,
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

function findLayoutMismatch(model: Model, manifest: ModelCaseManifest): string | null {
  if (model.size !== manifest.parameterCount)
    return `${model.size} parameters, the case has ${manifest.parameterCount}`
  const describeParameter = ({
    name,
    shape,
    offset,
  }: {
    name: string
    shape: number[]
    offset: number
  }) => `${name} [${shape}] at ${offset}`
  const index = manifest.parameters.findIndex(
    (parameter, i) => describeParameter(parameter) !== describeParameter(model.parameters[i]),
  )
  return index < 0
    ? null
    : `parameter ${index} is ${describeParameter(model.parameters[index])}, the case has ${describeParameter(manifest.parameters[index])}`
}

/**
 * Compares the norm and the mean of intermediate activations. Each activation is computed by a copy
 * of the model that is cut off after its node.
 */
async function compareActivations(
  { model, backend, x, batch }: CaseContext,
  { activations, tolerance }: ModelCaseManifest,
): Promise<ErrorMeasure[]> {
  const measures: ErrorMeasure[] = []
  for (const { name, mean: expectedMean, l2: expectedNorm } of activations) {
    const nodeCount = model.nodes.findIndex((node) => node.name === name) + 1
    if (nodeCount === 0)
      throw new Error(`the model case asks for ${name}, and ${model.name} has no node of that name`)
    const runner = backend.runner({ ...model, nodes: model.nodes.slice(0, nodeCount) })
    const values = await runner.logits(x, batch, 'training')
    runner.dispose()
    const sum = values.reduce((total, value) => total + value, 0)
    const sumOfSquares = values.reduce((total, value) => total + value * value, 0)
    measures.push(
      {
        name: `norm of ${name}`,
        error: computeRelativeDifference(Math.sqrt(sumOfSquares), expectedNorm),
        tolerance: tolerance.activation,
      },
      {
        name: `mean of ${name}`,
        /** The mean may be near zero, so its error is relative to the root mean square. */
        error:
          (Math.abs(sum / values.length - expectedMean) * Math.sqrt(values.length)) / expectedNorm,
        tolerance: tolerance.activation,
      },
    )
  }
  return measures
}

function compareGradients(
  model: Model,
  gradient: Float32Array,
  expected: Float32Array,
  tolerance: ModelCaseManifest['tolerance'],
): ErrorMeasure[] {
  return model.parameters.flatMap(({ name, offset, size }) => {
    const [actualPart, expectedPart] = [gradient, expected].map((values) =>
      values.subarray(offset, offset + size),
    )
    return [
      {
        name: `gradient of ${name}`,
        error: computeRelativeL2Error(actualPart, expectedPart),
        tolerance: tolerance.gradRel,
      },
      {
        name: `largest gradient of ${name}`,
        error: computeRelativeMaxError(actualPart, expectedPart),
        tolerance: tolerance.gradMax,
      },
    ]
  })
}

/**
 * Compares the running statistics after the single training pass so far, and the logits that they
 * give in evaluation mode.
 */
async function compareRunningStatistics(
  { model, runner, x, batch }: CaseContext,
  manifest: ModelCaseManifest,
): Promise<ErrorMeasure[]> {
  if (!runner.state) return []
  const { runningStats, evalLogits = [], tolerance } = manifest
  const values = await runner.state.read()
  const compare = (name: string, expected: number[], maxError: number): ErrorMeasure => {
    const { offset, size } = model.state.find((slot) => slot.name === name) ?? {
      offset: 0,
      size: 0,
    }
    return {
      name: `running ${name}`,
      error: computeRelativeL2Error(values.subarray(offset, offset + size), expected),
      tolerance: maxError,
    }
  }
  return [
    ...Object.entries(runningStats).flatMap(([name, { mean, variance }]) => [
      compare(`${name}.mean`, mean, tolerance.runningMean),
      compare(`${name}.variance`, variance, tolerance.runningVariance),
    ]),
    {
      name: 'logits in evaluation mode',
      error: computeRelativeMaxError(
        await runner.logits(x, batch, 'evaluation'),
        evalLogits.flat(),
      ),
      tolerance: tolerance.evalLogits,
    },
  ]
}

/** Compares the losses before each step and after the last one. Overwrites weights and gradient. */
async function compareSgdLosses(
  name: string,
  { runner, x, g, batch }: CaseContext,
  start: SgdStart,
  { lr, momentum, weightDecay, steps }: SgdSettings,
  expectedLosses: number[],
  tolerances: number[],
): Promise<ErrorMeasure[]> {
  const momentumBuffer = runner.space.zeros()
  x.write(start.weights)
  g.write(start.gradient)
  const compareLoss = (step: number, loss: number): ErrorMeasure => ({
    name: `${name} loss after ${step} steps`,
    error: computeRelativeDifference(loss, expectedLosses[step]),
    tolerance: tolerances[step],
  })
  const measures = [compareLoss(0, start.loss)]
  for (let step = 1; step <= steps; step++) {
    momentumBuffer.scale(momentum).add(1, g).add(weightDecay, x)
    x.add(-lr, momentumBuffer)
    await runner.gradient(x, batch, g)
    measures.push(compareLoss(step, await runner.loss()))
  }
  momentumBuffer.dispose()
  return measures
}

/** Returns |a - b| / |b|. */
const computeRelativeDifference = (a: number, b: number) => Math.abs(a - b) / Math.abs(b)

const sgdSchema = z.object({
  lr: z.number(),
  momentum: z.number(),
  weightDecay: z.number(),
  steps: z.int(),
})
const numbersSchema = z.array(z.number())

/**
 * `manifest.json` of format `model-case/1`: a model, weights, a batch, and what PyTorch computes
 * from them.
 */
const manifestSchema = z.object({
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
  sgdLosses: numbersSchema,
  sgdFinalLoss: z.number(),
  sgdDecay: sgdSchema.extend({ losses: numbersSchema }),
  /**
   * Running statistics of batch normalization after one training pass, by the name of the layer.
   */
  runningStats: z
    .record(z.string(), z.object({ mean: numbersSchema, variance: numbersSchema }))
    .default({}),
  /** Logits of the same images in evaluation mode, with these running statistics. */
  evalLogits: z.array(numbersSchema).optional(),
  tolerance: z.object({
    loss: z.number(),
    logits: z.number(),
    /** for the relative L2 error of a tensor's gradient */
    gradRel: z.number(),
    /** for the relative maximum error of a tensor's gradient */
    gradMax: z.number(),
    activation: z.number(),
    runningMean: z.number().default(0),
    runningVariance: z.number().default(0),
    evalLogits: z.number().default(0),
    sgdLosses: numbersSchema,
    sgdDecay: numbersSchema,
  }),
})

type ModelCaseManifest = z.infer<typeof manifestSchema>
/** Learning rate, momentum, weight decay and number of steps. */
type SgdSettings = z.infer<typeof sgdSchema>
