/* Translates the nodes of an ONNX file into the steps of a graph, one after the other. */

import { LabError, type LayerGraph, productOf, type Step, shortened, shown } from '../../../engine/index.ts'
import { arithmetic } from './arithmetic.ts'
import { type Constant, constantOf, FLOAT, folded, pointwiseOnConstants, unsupported } from './constants.ts'
import { layers } from './layers.ts'
import { moving } from './moving.ts'
import type { OnnxFile, OnnxNode, OnnxTensor } from './onnx-file.ts'
import { activationOf, Call, cannotTake, type Translation, type Value } from './values.ts'
import { axisOf, imageView, isBatch, StepWriter, shapeOf } from './views.ts'

const operators = new Map(Object.entries({ ...moving, ...arithmetic, ...layers }))

/** Stands in for a batch of any size. It is a prime that no layer is likely to have. */
const SOME_BATCH = 23
/** of all constants together */
const MAX_FOLDED_VALUES = 20_000_000
const MAX_NAMED = 3

/** @throws LabError `model` whose message continues a sentence that begins with the file's name */
export function translate(file: OnnxFile): Pick<LayerGraph, 'input' | 'steps'> & { notes: string[] } {
  const { name, batch, input } = inputOf(file)
  const nodes = neededNodes(file)
  refuseUnknown(nodes, name)
  const translation: Translation = { writer: new StepWriter(input), notes: new Set() }
  const values = new Map<string, Value>([[name, activationOf(imageView(0, axisOf(batch, Number.POSITIVE_INFINITY), input))]])
  const initializers = new Map(file.initializers.map((tensor) => [tensor.name, tensor]))
  const readers = new Map<string, string[]>()
  for (const { op, inputs } of nodes) for (const one of inputs) readers.get(one)?.push(op) ?? readers.set(one, [op])
  let foldedValues = 0
  const valueNamed = (name: string): Value => {
    const tensor = initializers.get(name)
    const value = values.get(name) ?? (tensor && initialValueOf(tensor))
    if (!value) throw unsupported(`takes ${shown(name)}, which is not known`)
    // Reading a constant takes as long as making it.
    foldedValues += value.kind === 'constant' ? value.values.length : 0
    if (foldedValues > MAX_FOLDED_VALUES) throw unsupported(`is beyond the limit of ${MAX_FOLDED_VALUES} values in constants`)
    return value
  }
  for (const node of nodes)
    inNode(`the node ${shown(node.name)} (${shortened(node.op)})`, () => {
      const inputs = node.inputs.map((name) => (name === '' ? undefined : valueNamed(name)))
      const result = resultOf(new Call(node, inputs, readers.get(node.outputs[0]) ?? [], translation))
      for (const [i, value] of [result].flat().entries()) values.set(node.outputs[i], value)
    })
  const steps = inNode('its output', () => stepsFor(valueNamed(file.outputs[0]), translation))
  return { input, steps, notes: [...translation.notes] }
}

function inNode<Result>(what: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw error instanceof LabError ? new LabError('model', `cannot be trained: ${what} ${error.message}`) : error
  }
}

function resultOf(call: Call): Value | Value[] {
  const { node, inputs } = call
  const areConstant = inputs.length > 0 && inputs.every((input) => input?.kind === 'constant')
  const result = (areConstant && folded(node.op, inputs as Constant[])) || operators.get(node.op)?.(call)
  if (!result) throw cannotTake(...inputs.filter((input) => input !== undefined))
  return result
}

/** Floats with axes are weights. Everything else is a constant. */
const initialValueOf = (tensor: OnnxTensor): Value =>
  tensor.type === FLOAT && tensor.shape.length > 0 && tensor.shape.length <= 8 && tensor.shape.every((size) => size > 0)
    ? { kind: 'stored', tensor, shape: tensor.shape, axes: [...tensor.shape.keys()] }
    : constantOf(tensor)

function inputOf({ inputs, initializers }: OnnxFile) {
  const stored = new Set(initializers.map(({ name }) => name))
  const free = inputs.filter(({ name }) => !stored.has(name))
  const [{ name, shape } = { name: '', shape: [] }] = free
  const [batch, channels, height, width] = shape
  const fits = shape.length === 4 && batch >= 0 && [1, 3].includes(channels) && [height, width].every((side) => side >= 1 && side <= 1_024)
  if (free.length !== 1 || !fits)
    throw unsupported(
      `takes ${shown(free.map(({ shape }) => shape))}; allowed: one input of images, [batch, 1 or 3, height, width], with fixed sides of up to 1024`,
    )
  return { name, batch: batch || SOME_BATCH, input: [height, width, channels] as LayerGraph['input'] }
}

/** Exporters leave nodes whose results nobody takes. Further outputs are auxiliary heads, or the legacy exporter's running statistics. */
function neededNodes({ nodes, outputs }: OnnxFile): OnnxNode[] {
  const needed = new Set(outputs.slice(0, 1))
  const kept = nodes.toReversed().filter((node) => {
    const isNeeded = node.outputs.some((name) => name !== '' && needed.has(name))
    if (isNeeded) for (const name of node.inputs) needed.add(name)
    return isNeeded
  })
  return kept.reverse()
}

/** Names all of them at once, so that nobody has to find them one export after the other. */
function refuseUnknown(nodes: OnnxNode[], input: string): void {
  const varying = new Set([input])
  const unknown = new Map<string, string[]>()
  for (const { op, name, inputs, outputs } of nodes) {
    const varies =
      inputs.some((one) => varying.has(one)) && op !== 'Shape' && op !== 'Size' && (op !== 'CastLike' || varying.has(inputs[0]))
    if (varies) for (const output of outputs) varying.add(output)
    if (!operators.has(op) && (varies || !pointwiseOnConstants.includes(op))) unknown.get(op)?.push(name) ?? unknown.set(op, [name])
  }
  const named = ([op, names]: [string, string[]]) =>
    `${shortened(op)} (${names.slice(0, MAX_NAMED).map(shortened).join(', ')}${names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : ''})`
  if (unknown.size > 0)
    throw unsupported(`has operators that the lab cannot train, with these nodes: ${[...unknown].slice(0, 50).map(named).join('; ')}`)
}

function stepsFor(output: Value, translation: Translation): Step[] {
  const { writer, notes } = translation
  if (output.kind === 'probabilities') notes.add('The softmax at the model’s end is left out, because the cross-entropy has its own.')
  const node = { name: '', op: '', inputs: [], outputs: [], attributes: new Map() }
  const logits = new Call(node, [output.kind === 'probabilities' ? output.x : output], [], translation).plain(0)
  const classes = productOf(shapeOf(logits).slice(1))
  if (!logits.axes[0]?.every(isBatch) || classes < 2 || shapeOf(logits)[1] !== classes)
    throw unsupported(`has the shape [${shapeOf(logits)}]; allowed: [batch, classes]`)
  return writer.stepsFor(writer.reshaped(writer.innermost(logits, [1]).wire, [classes]))
}
