/*
 * A network that was read from a PyTorch model's ONNX file (extras/models/import). Its graph is a
 * list of steps, each of which is a call of `ModelBuilder`. It is stored as JSON in the setting
 * `layers`, so tabs, checkpoints and model files have the architecture without the ONNX file. The
 * weights are sent like those of any trained model.
 *
 *     { "file": "m.onnx", "input": [32, 32, 3], "normalization": "dataset", "steps": [{ "op": "relu", "from": [0] }, …] }
 */

// An exported page reads graphs too, and the full zod would be a fifth of its size.
import * as z from 'zod/mini'
import { LabError, quoteValue } from '../base/errors.ts'
import { computeProduct } from '../base/sums.ts'
import { imagenetNormalization } from '../data/dataset.ts'
import { ModelBuilder, type Wire } from './builder.ts'
import type { DataShape, Init, Model, ModelExtras } from './types.ts'

/**
 * The largest graph that can be imported. `values` counts the activations of all layers for one
 * image. MobileNetV2 has 20 million at 224 x 224 pixels.
 */
export const IMPORT_LIMITS = {
  parameters: 32_000_000,
  values: 40_000_000,
  steps: 2_000,
  characters: 200_000,
}

const createIntegerSchema = (min: number, max = IMPORT_LIMITS.values) =>
  z.int().check(z.gte(min), z.lte(max))
/** A list with one entry for each axis of a tensor. */
const createAxesSchema = (entry: z.ZodMiniNumber) => z.array(entry).check(z.maxLength(8))

const countSchema = createIntegerSchema(1)
const countsSchema = createAxesSchema(countSchema)
const integersSchema = createAxesSchema(createIntegerSchema(-IMPORT_LIMITS.values))
const epsilonSchema = z.number().check(z.positive())
const pairSchema = z.array(createIntegerSchema(1, 256)).check(z.length(2))
const windowFields = {
  kernel: pairSchema,
  stride: pairSchema,
  pad: z.array(createIntegerSchema(0, 256)).check(z.length(4)),
}

const tensorNameSchema = z.string().check(z.minLength(1), z.maxLength(200))
/**
 * A tensor of the state_dict: its name, its shape there, and the order in which the lab keeps its
 * axes, if that is another.
 */
const tensorSchema = z.tuple([
  tensorNameSchema,
  countsSchema,
  z.optional(createAxesSchema(createIntegerSchema(0, 7))),
])
const createStepSchema = <const Ops extends readonly string[], Fields extends z.core.$ZodShape>(
  ops: Ops,
  fields: Fields,
) =>
  z.strictObject({
    op: z.literal(ops),
    from: z.array(createIntegerSchema(0)).check(z.minLength(1)),
    tensors: z.optional(z.array(tensorSchema).check(z.maxLength(4))),
    ...fields,
  })

const stepSchema = z.discriminatedUnion('op', [
  createStepSchema(['conv'], {
    out: countSchema,
    groups: countSchema,
    ...windowFields,
    standardization: z.optional(z.strictObject({ epsilon: z.optional(epsilonSchema) })),
  }),
  createStepSchema(['dense'], { out: countSchema }),
  createStepSchema(['pool'], {
    kind: z.enum(['max', 'mean']),
    countsPadding: z.boolean(),
    ...windowFields,
  }),
  /** `follow` is the momentum of the running statistics. */
  createStepSchema(['batch-norm'], { epsilon: epsilonSchema, follow: z.number() }),
  createStepSchema(['group-norm'], { epsilon: epsilonSchema, groups: countSchema }),
  createStepSchema(['layer-norm'], { epsilon: epsilonSchema }),
  createStepSchema(['activation'], {
    fn: z.enum([
      'relu6',
      'leaky-relu',
      'sigmoid',
      'silu',
      'tanh',
      'hard-swish',
      'hard-sigmoid',
      'gelu-tanh',
      'sqrt',
      'reciprocal',
    ]),
    slope: z.optional(z.number()),
  }),
  createStepSchema(['linear'], { factor: z.number(), offset: z.number() }),
  createStepSchema(['dropout'], { rate: z.number(), per: z.enum(['value', 'channel', 'example']) }),
  createStepSchema(['attention'], { heads: countSchema }),
  createStepSchema(['crop'], {
    start: integersSchema,
    step: countsSchema,
    shape: countsSchema,
  }),
  createStepSchema(['transpose'], { order: integersSchema }),
  createStepSchema(['reshape', 'scale', 'shift'], { shape: countsSchema }),
  createStepSchema(
    ['relu', 'gelu', 'mean-pool', 'first-token', 'tokens', 'concat', 'add', 'multiply'],
    {},
  ),
])

const perChannelSchema = z.array(z.number()).check(z.minLength(1), z.maxLength(3))
const graphSchema = z.strictObject({
  file: z.string().check(z.maxLength(200)),
  input: z.tuple([createIntegerSchema(1, 1_024), createIntegerSchema(1, 1_024), z.literal([1, 3])]),
  /** what is subtracted from pixels between 0 and 1, and what they are then divided by */
  normalization: z.union([
    z.literal('dataset'),
    z.strictObject({
      mean: perChannelSchema,
      std: perChannelSchema.check(z.refine((std) => std.every((value) => value > 0))),
    }),
  ]),
  steps: z.array(stepSchema).check(z.minLength(1), z.maxLength(IMPORT_LIMITS.steps)),
  /**
   * tensors of steps that are never trained: buffers, constants, and parameters without
   * `requires_grad`
   */
  frozen: z.optional(z.array(tensorNameSchema)),
  /**
   * Tensors of the state_dict that no step uses. They are kept so that an export has them again.
   */
  kept: z.optional(z.array(tensorSchema)),
  /** further names of a tensor in the state_dict, each with the name that it has here */
  aliases: z.optional(z.array(z.tuple([tensorNameSchema, tensorNameSchema]))),
})

/**
 * A layer of the graph. `from` lists its inputs as numbers of earlier steps, counted from 1. The
 * images are 0.
 */
export type GraphStep = z.output<typeof stepSchema>
export type LayerGraph = z.output<typeof graphSchema>
export type OriginalTensor = z.output<typeof tensorSchema>

export const normalizations: Record<string, LayerGraph['normalization']> = {
  dataset: 'dataset',
  imagenet: imagenetNormalization,
  none: { mean: [0], std: [1] },
}

/**
 * Whether a model is imported. `layers` then holds a JSON object, while layers that users write by
 * hand are a JSON array.
 */
export const isImported = ({ model, layers }: { model?: string; layers?: string }): boolean =>
  model === 'own-layers' && layers?.startsWith('{') === true

/**
 * Whether a graph has tensors that are never trained. Quotation marks in names are escaped, so this
 * needs no parsing.
 */
export const hasFixedTensors = (layers = ''): boolean => /"(frozen|kept)"\s*:/.test(layers)

export const hasStandardizedWeights = (layers = ''): boolean => /"standardization"\s*:/.test(layers)

/** Whether the value that a user has given as the model is the path of an ONNX file. */
export const isOnnxFile = (model: unknown): model is string =>
  typeof model === 'string' && /\.onnx$/i.test(model)

const createModelError = (message: string) => new LabError('model', message)

/** @throws LabError `model` */
export function readLayerGraph(json = ''): LayerGraph {
  let parsed: unknown
  try {
    parsed = JSON.parse(json)
  } catch {
    // It is refused like any other value that is no graph.
  }
  const { data, error } = graphSchema.safeParse(parsed)
  if (data) return data
  const { file, steps } = (parsed ?? {}) as Partial<LayerGraph>
  if (typeof file === 'string' && !steps)
    throw createModelError(
      `a link does not contain the imported model; open ${quoteValue(file)} again`,
    )
  const [{ path, message }] = error.issues
  throw createModelError(
    `allowed: a list of layers, or what the lab has written for an ONNX file (${[...path, message].join(': ')})`,
  )
}

const linkedGraphSchema = z.strictObject({
  file: graphSchema.shape.file,
  input: z.optional(graphSchema.shape.input),
  normalization: z.optional(graphSchema.shape.normalization),
})

/**
 * Cuts a graph's JSON down to its first fields, which fit into a link: the file's name, the input
 * shape and the normalization.
 */
export const stripGraphSteps = (json: string): string => json.replace(/,"steps":.*/s, '}')

/** Reads what a link has of an imported model. Returns undefined for any other `layers`. */
export function readStrippedGraph(layers: unknown): z.output<typeof linkedGraphSchema> | undefined {
  try {
    return linkedGraphSchema.safeParse(JSON.parse(String(layers))).data
  } catch {
    return undefined
  }
}

/** Lists each tensor once, in the order in which their values are stored and sent. */
export const listGraphTensors = ({
  steps,
  kept: unusedTensors = [],
}: Pick<LayerGraph, 'steps' | 'kept'>): OriginalTensor[] => [
  ...new Map(
    [...steps.flatMap(({ tensors = [] }) => tensors), ...unusedTensors].map((tensor) => [
      tensor[0],
      tensor,
    ]),
  ).values(),
]

type Head = Extract<GraphStep, { out: number }>

/** Finds the head, which computes the logits: the last Linear or Conv2d. */
export const findGraphHead = ({ steps }: Pick<LayerGraph, 'steps'>): Head | undefined =>
  steps.findLast((step) => 'out' in step)

/** A single logit z stands for the two logits 0 and z, whose cross-entropy is the binary one. */
export const countHeadClasses = ({ out }: Head): number => Math.max(2, out)

/**
 * Builds the model of an imported graph. Its head gets an output for each class of the data.
 * @throws LabError `model`
 */
export function buildImportedModel({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const graph = readLayerGraph(extras.layers)
  const { file, frozen = [], kept: unusedTensors = [] } = graph
  const { biasRate, weightStandardization } = extras
  const builder = new ModelBuilder(imageShape, { biasRate, weightStandardization })
  const wires = [adaptInput(builder, graph, extras.pixels)]
  for (const step of resizeHead(graph, classes)) {
    builder.nameOverrides = (step.tensors ?? []).map(([name]) => name)
    wires.push(addGraphStep(builder, step, wires))
  }
  let logits = wires[wires.length - 1]
  // A single logit z becomes the two logits 0 and z: the crop pads a zero in front.
  if (String(builder.shapeOf(logits)) === '1')
    logits = builder.crop('both logits', logits, { from: [-1], step: [1], shape: [2] })
  if (String(builder.shapeOf(logits)) !== String(classes))
    throw createModelError(
      `${file} gives ${builder.shapeOf(logits).join(' x ')} values for an image, and no last layer can be resized to ${classes} classes`,
    )
  for (const [name, shape] of unusedTensors) builder.parameter(name, [computeProduct(shape)])
  const frozenNames = [...frozen, ...unusedTensors.map(([name]) => name)]
  const model = { ...builder.build('own-layers'), extras, alwaysFrozen: frozenNames }
  checkSize(model)
  const unmatchedNames = new Set(listGraphTensors(graph).map(([name]) => name))
  const isEachTensorNamedOnce = [...model.parameters, ...model.state].every(({ name }) =>
    unmatchedNames.delete(name),
  )
  if (!isEachTensorNamedOnce || unmatchedNames.size > 0)
    throw createModelError(
      'its steps do not name each of their tensors, or several share running statistics',
    )
  if (model.parameters.every(({ name }) => frozenNames.includes(name)))
    throw createModelError('none of its tensors has requires_grad')
  return model
}

/** Returns the steps with a head that has as many outputs as the data has classes. */
function resizeHead({ file, steps, frozen = [] }: LayerGraph, classes: number): GraphStep[] {
  const head = findGraphHead({ steps })
  if (!head || countHeadClasses(head) === classes) return steps
  const headIndex = steps.indexOf(head)
  if (
    head.tensors?.some(([name]) => frozen.includes(name)) ||
    steps.slice(headIndex + 1).some(({ tensors }) => tensors)
  )
    throw createModelError(
      `${file} has ${countHeadClasses(head)} classes and the data ${classes}; a head can only start fresh if it is trained and comes last`,
    )
  return steps.map((step, i) => {
    if (step === head) return { ...head, out: classes }
    return i > headIndex && step.op === 'reshape' && step.shape.length > 0
      ? { ...step, shape: step.shape.with(-1, classes) }
      : step
  })
}

/**
 * Refuses a model beyond the limits. Nothing has been allocated so far, since a model is only a
 * description.
 */
function checkSize({ size, nodes }: Model): void {
  const activationCount = nodes.reduce(
    (total, { layer, shape }) => total + (layer.op === 'reshape' ? 0 : computeProduct(shape)),
    0,
  )
  const { parameters, values: maxValues } = IMPORT_LIMITS
  if (size > parameters) throw createModelError(`it has ${size} parameters; allowed: ${parameters}`)
  if (activationCount > maxValues)
    throw createModelError(
      `it computes ${activationCount} values for an image; allowed: ${maxValues}. Export it for smaller images`,
    )
}

/** Converts images from their data set's size and normalization to those that the graph expects. */
function adaptInput(
  builder: ModelBuilder,
  { file, input, normalization }: LayerGraph,
  pixels?: ModelExtras['pixels'],
): Wire {
  const dataShape = builder.shapeOf(builder.input)
  const [height, width, channels] = input
  if (String(dataShape) === String(input) && normalization === 'dataset') return builder.input
  if (height !== width || dataShape[2] > channels || !pixels)
    throw createModelError(
      `${file} takes images of ${input.join(' x ')}, and the data has ${dataShape.join(' x ')}; images are only scaled to squares, and colors are not removed`,
    )
  const target = normalization === 'dataset' ? pixels : normalization
  const forChannel = (channelValues: readonly number[], channel: number) =>
    channelValues[channel] ?? channelValues[0]
  const factors = [0, 1, 2].map((c) => forChannel(pixels.std, c) / forChannel(target.std, c))
  const offsets = [0, 1, 2].map(
    (c) => (forChannel(pixels.mean, c) - forChannel(target.mean, c)) / forChannel(target.std, c),
  )
  const rgbImage = builder.resize('resized', builder.input, { side: height, factors, offsets })
  return channels === 3
    ? rgbImage
    : builder.crop('gray', rgbImage, { from: [0, 0, 0], step: [1, 1, 1], shape: input })
}

/**
 * Adds a step to the model, and returns its output.
 * @param wires the images, and the outputs of all earlier steps
 * @throws LabError `model`
 */
export function addGraphStep(builder: ModelBuilder, step: GraphStep, wires: readonly Wire[]): Wire {
  const { op, from, tensors = [] } = step
  // A layer is named after its first tensor: `conv1.weight` gives `conv1`.
  const name = tensors[0]?.[0].replace(/\.[^.]*$/, '') ?? `${op} ${wires.length}`
  const fixedArity = op === 'add' || op === 'multiply' ? 2 : 1
  const inputCount = op === 'concat' ? from.length : fixedArity
  if (from.length !== inputCount || from.some((input) => input >= wires.length))
    throw createModelError(`${name}: takes ${inputCount} of the steps before it`)
  const [x, y] = from.map((input) => wires[input])
  /** PyTorch's default, for a fresh head */
  const createDefaultInit = (fanIn: number) => {
    const weight: Init = { kind: 'uniform', bound: 1 / Math.sqrt(fanIn) }
    return { weight, bias: tensors.length > 1 ? weight : undefined }
  }
  const channels = builder.shapeOf(x).at(-1) as number
  switch (step.op) {
    case 'conv':
      return builder.conv(name, x, {
        ...step,
        ...createDefaultInit((computeProduct(step.kernel) * channels) / step.groups),
      })
    case 'dense':
      return builder.dense(name, x, step.out, {
        weight: createDefaultInit(channels).weight,
        bias: createDefaultInit(channels).bias ?? null,
      })
    case 'pool':
      return builder.pool(name, x, step)
    case 'batch-norm':
      return builder.batchNorm(name, x, 'batch', { epsilon: step.epsilon, momentum: step.follow })
    case 'group-norm':
      return builder.groupNorm(name, x, step.groups, 'group-norm', step.epsilon)
    case 'layer-norm':
      return builder.layerNorm(name, x, step.epsilon)
    case 'activation':
      return builder.activation(name, x, step.fn, step.slope)
    case 'linear':
      return builder.linear(name, x, step)
    case 'dropout':
      return builder.dropout(name, x, step.rate, step.per)
    case 'attention':
      return builder.attention(name, x, { heads: step.heads, temperature: null, mask: 'none' })
    case 'crop':
      return builder.crop(name, x, { ...step, from: step.start })
    case 'transpose':
      return builder.transpose(name, x, step.order)
    case 'reshape':
      return builder.reshape(name, x, step.shape)
    case 'scale':
      return builder.scaleBy(name, x, step.shape)
    case 'shift':
      return builder.shiftBy(name, x, step.shape)
    case 'mean-pool':
      return builder.meanPool(name, x)
    case 'first-token':
      return builder.firstToken(name, x)
    case 'concat':
      return builder.concat(
        name,
        from.map((input) => wires[input]),
      )
    case 'add':
    case 'multiply':
      return builder[step.op](name, x, y)
    case 'relu':
    case 'gelu':
    case 'tokens':
      return builder[step.op](name, x)
    default:
      return step satisfies never
  }
}
