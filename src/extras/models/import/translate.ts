/* Translates the nodes of an ONNX file into the steps of a graph, one after the other. */

import {
  computeProduct,
  type GraphStep,
  LabError,
  quoteValue,
  truncateText,
} from '../../../engine/index.ts'
import { arithmetic } from './arithmetic.ts'
import { constantOf, folded, isWholeType, pointwiseOnConstants, unsupported } from './constants.ts'
import { type ModelInput, neededNodes } from './ends.ts'
import { layers } from './layers.ts'
import { moving } from './moving.ts'
import { normalizations } from './normalizations.ts'
import type { OnnxFile, OnnxNode, OnnxTensor } from './onnx-file.ts'
import type { TrainingFacts } from './training-facts.ts'
import { activationOf, Call, cannotTake, storedOf, type Translation, type Value } from './values.ts'
import { isBatch, StepWriter, shapeOf } from './views.ts'

const operators = new Map(
  Object.entries({ ...moving, ...arithmetic, ...normalizations, ...layers }),
)

/** of all constants together */
const MAX_FOLDED_VALUES = 20_000_000
const MAX_NAMED = 3

/** @throws LabError `model` whose message continues a sentence that begins with the file's name */
export function translate(file: OnnxFile, input: ModelInput, output: string, facts: TrainingFacts) {
  const nodes = neededNodes(withoutBatchStatistics(file.nodes), output)
  refuseUnknown(nodes, input.name)
  const translation: Translation = {
    writer: new StepWriter(input.image),
    notes: new Set(),
    facts,
    made: [],
  }
  const values = new Map<string, Value>([[input.name, activationOf(input.view)]])
  const initializers = new Map(file.initializers.map((tensor) => [tensor.name, tensor]))
  const readers = new Map<string, string[]>()
  for (const { op, inputs } of nodes)
    for (const one of inputs) readers.get(one)?.push(op) ?? readers.set(one, [op])
  let foldedValues = 0
  const valueNamed = (name: string): Value => {
    const tensor = initializers.get(name)
    const value = values.get(name) ?? (tensor && initialValueOf(tensor, facts))
    if (!value) throw unsupported(`takes ${quoteValue(name)}, which is not known`)
    // Reading a constant takes as long as making it.
    foldedValues += value.kind === 'constant' ? value.values.length : 0
    if (foldedValues > MAX_FOLDED_VALUES)
      throw unsupported(`is beyond the limit of ${MAX_FOLDED_VALUES} values in constants`)
    return value
  }
  for (const node of nodes)
    inNode(`the node ${quoteValue(node.name)} (${truncateText(node.op)})`, () => {
      const inputs = node.inputs.map((name) => (name === '' ? undefined : valueNamed(name)))
      const result = resultOf(
        new Call(node, inputs, readers.get(node.outputs[0]) ?? [], translation),
      )
      for (const [i, value] of [result].flat().entries()) values.set(node.outputs[i], value)
    })
  const steps = inNode('its output', () => stepsFor(valueNamed(output), translation))
  return { steps, made: translation.made, notes: [...translation.notes] }
}

function inNode<Result>(what: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw error instanceof LabError
      ? new LabError('model', `cannot be trained: ${what} ${error.message}`)
      : error
  }
}

function resultOf(call: Call): Value | Value[] {
  const { node, inputs } = call
  const folds =
    pointwiseOnConstants.includes(node.op) &&
    inputs.length > 0 &&
    inputs.every((input) => input && call.isFixed(input))
  const result = folds
    ? folded(node.op, [...inputs.keys()].map(call.constant))
    : operators.get(node.op)?.(call)
  if (!result) throw cannotTake(...inputs.filter((input) => input !== undefined))
  return result
}

/**
 * Floats of the state_dict are weights if they have axes, and so is a single number that is known
 * to be trained. Everything else is a constant.
 */
function initialValueOf(tensor: OnnxTensor, { original, isFrozen }: TrainingFacts): Value {
  const { name, type, shape } = tensor
  const isWeight =
    shape.length > 0 ? shape.length <= 8 && shape.every((size) => size > 0) : !isFrozen(name)
  return isWeight && original.has(name) && !isWholeType(type)
    ? storedOf(tensor)
    : constantOf(tensor)
}

/**
 * For a BatchNorm without running statistics, exporters compute those of the batch with other
 * nodes.
 */
function withoutBatchStatistics(nodes: OnnxNode[]): OnnxNode[] {
  const makers = new Map(nodes.map(({ op, outputs }) => [outputs[0], op]))
  const lacksRunning = ({ op, inputs }: OnnxNode) =>
    op === 'BatchNormalization' && makers.get(inputs[3]) === 'ReduceMean'
  return nodes.map((node) =>
    lacksRunning(node) ? { ...node, inputs: node.inputs.slice(0, 3) } : node,
  )
}

/** Names all of them at once, so that nobody has to find them one export after the other. */
function refuseUnknown(nodes: OnnxNode[], input: string): void {
  const varying = new Set([input])
  const unknown = new Map<string, string[]>()
  for (const { op, name, inputs, outputs } of nodes) {
    const varies =
      inputs.some((one) => varying.has(one)) &&
      op !== 'Shape' &&
      op !== 'Size' &&
      (op !== 'CastLike' || varying.has(inputs[0]))
    if (varies) for (const output of outputs) varying.add(output)
    if (!operators.has(op) && (varies || !pointwiseOnConstants.includes(op)))
      unknown.get(op)?.push(name) ?? unknown.set(op, [name])
  }
  const named = ([op, names]: [string, string[]]) =>
    `${truncateText(op)} (${names.slice(0, MAX_NAMED).map(truncateText).join(', ')}${names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : ''})`
  if (unknown.size > 0)
    throw unsupported(
      `has operators that the lab cannot train, with these nodes: ${[...unknown].slice(0, 50).map(named).join('; ')}`,
    )
}

function stepsFor(output: Value, translation: Translation): GraphStep[] {
  const { writer, notes } = translation
  if (output.kind === 'probabilities')
    notes.add('The softmax at the model’s end is left out, because the cross-entropy has its own.')
  const node = { name: '', op: '', inputs: [], outputs: [], attributes: new Map() }
  const logits = new Call(
    node,
    [output.kind === 'probabilities' ? output.x : output],
    [],
    translation,
  ).plain(0)
  const classes = computeProduct(shapeOf(logits).slice(1))
  if (!logits.axes[0]?.every(isBatch) || (shapeOf(logits)[1] ?? 1) !== classes)
    throw unsupported(`has the shape [${shapeOf(logits)}]; allowed: [batch, classes]`)
  if (classes > 1)
    return writer.stepsFor(writer.reshaped(writer.innermost(logits, [1]).wire, [classes]))
  const last = writer.stepAt(writer.source(logits.wire))
  const isSigmoid = last?.op === 'activation' && last.fn === 'sigmoid'
  if (isSigmoid)
    notes.add(
      'The sigmoid at the model’s end is left out, because the binary cross-entropy has its own.',
    )
  return writer.stepsFor(writer.reshaped(isSigmoid ? last.from[0] : logits.wire, [1]))
}
