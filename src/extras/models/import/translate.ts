/*
 * Translates the nodes of an ONNX file, one after the other, into the steps (layers) of the lab's
 * layer graph. values.ts defines what the result of a node can be during the translation.
 */

import {
  computeProduct,
  type GraphStep,
  LabError,
  quoteValue,
  truncateText,
} from '../../../engine/index.ts'
import { arithmeticOperators } from './arithmetic.ts'
import {
  createImportError,
  foldableOperatorNames,
  foldPointwiseOperator,
  isIntegerType,
  readTensorAsConstant,
} from './constants.ts'
import { translateFilterNode } from './filter-terms.ts'
import { findNeededNodes, type ModelInput } from './input-output.ts'
import { layerOperators } from './layers.ts'
import { normalizationOperators } from './normalizations.ts'
import type { OnnxFile, OnnxNode, OnnxTensor } from './onnx-file.ts'
import { shapeOperators } from './shape-operators.ts'
import type { TrainingFacts } from './training-facts.ts'
import {
  createOperandError,
  NodeContext,
  type Translation,
  toActivation,
  toParameter,
  type Value,
} from './values.ts'
import { getViewShape, isBatchDimension, StepWriter } from './views.ts'

const operators = new Map(
  Object.entries({
    ...shapeOperators,
    ...arithmeticOperators,
    ...normalizationOperators,
    ...layerOperators,
  }),
)

/** The largest number of values in all constants together that constant folding may read. */
const MAX_FOLDED_VALUES = 20_000_000
/** How many nodes an error names for each unsupported operator. */
const MAX_LISTED_NODES = 3
const MAX_LISTED_OPERATORS = 50
const MAX_RANK = 8

/**
 * Returns the steps, the tensors that were created for constants, and notes for the user.
 * @throws LabError `model`, whose message is a phrase before which the caller puts the file's name
 */
export function translateOnnxGraph(
  file: OnnxFile,
  input: ModelInput,
  outputName: string,
  facts: TrainingFacts,
) {
  const nodes = findNeededNodes(removeBatchStatistics(file.nodes), outputName)
  checkOperators(nodes, input.name)
  const translation: Translation = {
    writer: new StepWriter(input.image),
    notes: new Set(),
    facts,
    createdTensors: [],
  }
  const valueByName = new Map<string, Value>([[input.name, toActivation(input.view)]])
  const initializers = new Map(file.initializers.map((tensor) => [tensor.name, tensor]))
  const consumerOpsByName = new Map<string, string[]>()
  for (const { op, inputs } of nodes)
    for (const name of inputs) appendToList(consumerOpsByName, name, op)
  let foldedValueCount = 0
  const lookUpValue = (name: string): Value => {
    const tensor = initializers.get(name)
    const value = valueByName.get(name) ?? (tensor && readInitializer(tensor, facts))
    if (!value) throw createImportError(`takes ${quoteValue(name)}, which is not known`)
    // Every use of a constant counts, because reading it takes as long as computing it.
    foldedValueCount += value.kind === 'constant' ? value.values.length : 0
    if (foldedValueCount > MAX_FOLDED_VALUES)
      throw createImportError(`is beyond the limit of ${MAX_FOLDED_VALUES} values in constants`)
    return value
  }
  for (const node of nodes)
    withErrorSubject(`the node ${quoteValue(node.name)} (${truncateText(node.op)})`, () => {
      const inputs = node.inputs.map((name) => (name === '' ? undefined : lookUpValue(name)))
      const result = translateNode(
        new NodeContext(node, inputs, consumerOpsByName.get(node.outputs[0]) ?? [], translation),
      )
      for (const [i, value] of [result].flat().entries()) valueByName.set(node.outputs[i], value)
    })
  const steps = withErrorSubject('its output', () =>
    finishSteps(lookUpValue(outputName), translation),
  )
  withErrorSubject('it', () => checkTiedFilters(steps))
  return { steps, createdTensors: translation.createdTensors, notes: [...translation.notes] }
}

/** A tensor is standardized for all layers that use it, so they must agree. */
function checkTiedFilters(steps: GraphStep[]): void {
  const standardizationByName = new Map<string, string>()
  for (const step of steps) {
    const [name] = step.tensors?.[0] ?? []
    if (name === undefined) continue
    const standardization = JSON.stringify((step.op === 'conv' && step.standardization) || null)
    if ((standardizationByName.get(name) ?? standardization) !== standardization)
      throw createImportError(`standardizes ${quoteValue(name)} for only some of its layers`)
    standardizationByName.set(name, standardization)
  }
}

/** Runs `work`, and puts the subject in front of the message of any LabError that it throws. */
function withErrorSubject<Result>(subject: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw error instanceof LabError
      ? new LabError('model', `cannot be trained: ${subject} ${error.message}`)
      : error
  }
}

function appendToList(lists: Map<string, string[]>, key: string, item: string): void {
  const list = lists.get(key)
  if (list) list.push(item)
  else lists.set(key, [item])
}

function translateNode(context: NodeContext): Value | Value[] {
  const { node, inputs } = context
  const isFoldable =
    foldableOperatorNames.includes(node.op) &&
    inputs.length > 0 &&
    inputs.every((input) => input && context.isFixed(input))
  const result = isFoldable
    ? foldPointwiseOperator(node.op, [...inputs.keys()].map(context.getConstant))
    : (translateFilterNode(context) ?? operators.get(node.op)?.(context))
  if (!result) throw createOperandError(...inputs.filter((input) => input !== undefined))
  return result
}

/**
 * Returns an initializer as a parameter or as a constant. Float tensors of the state_dict are
 * parameters if they have axes, or if they are scalars that are known to be trained.
 */
function readInitializer(tensor: OnnxTensor, { stateDictNames, isFrozen }: TrainingFacts): Value {
  const { name, type, shape } = tensor
  const isScalar = shape.length === 0
  const hasValidShape = shape.length <= MAX_RANK && shape.every((size) => size > 0)
  const isWeight = isScalar ? !isFrozen(name) : hasValidShape
  return isWeight && stateDictNames.has(name) && !isIntegerType(type)
    ? toParameter(tensor)
    : readTensorAsConstant(tensor)
}

/**
 * Disconnects the batch statistics that exporters compute with separate nodes for a BatchNorm
 * without running statistics.
 */
function removeBatchStatistics(nodes: OnnxNode[]): OnnxNode[] {
  const producerOpByName = new Map(nodes.map(({ op, outputs }) => [outputs[0], op]))
  // A BatchNormalization has the inputs x, scale, bias, mean and variance.
  const lacksRunningStatistics = ({ op, inputs }: OnnxNode) =>
    op === 'BatchNormalization' && producerOpByName.get(inputs[3]) === 'ReduceMean'
  return nodes.map((node) =>
    lacksRunningStatistics(node) ? { ...node, inputs: node.inputs.slice(0, 3) } : node,
  )
}

/**
 * Throws an error that names all unsupported operators at once, so that the user need not find them
 * one export after the other.
 */
function checkOperators(nodes: OnnxNode[], inputName: string): void {
  const imageDependentNames = new Set([inputName])
  const nodesByUnknownOperator = new Map<string, string[]>()
  for (const { op, name, inputs, outputs } of nodes) {
    const dependsOnImages =
      inputs.some((inputName) => imageDependentNames.has(inputName)) &&
      op !== 'Shape' &&
      op !== 'Size' &&
      (op !== 'CastLike' || imageDependentNames.has(inputs[0]))
    if (dependsOnImages) for (const output of outputs) imageDependentNames.add(output)
    if (!operators.has(op) && (dependsOnImages || !foldableOperatorNames.includes(op)))
      appendToList(nodesByUnknownOperator, op, name)
  }
  const describeOperator = ([op, names]: [string, string[]]) => {
    const examples = names.slice(0, MAX_LISTED_NODES).map(truncateText).join(', ')
    const rest =
      names.length > MAX_LISTED_NODES ? ` and ${names.length - MAX_LISTED_NODES} more` : ''
    return `${truncateText(op)} (${examples}${rest})`
  }
  if (nodesByUnknownOperator.size > 0)
    throw createImportError(
      `has operators that the lab cannot train, with these nodes: ${[...nodesByUnknownOperator].slice(0, MAX_LISTED_OPERATORS).map(describeOperator).join('; ')}`,
    )
}

/** Returns the steps that compute the logits, without a final softmax or sigmoid. */
function finishSteps(output: Value, translation: Translation): GraphStep[] {
  const { writer, notes } = translation
  if (output.kind === 'probabilities')
    notes.add('The softmax at the model’s end is left out, because the cross-entropy has its own.')
  const placeholderNode = { name: '', op: '', inputs: [], outputs: [], attributes: new Map() }
  const logits = new NodeContext(
    placeholderNode,
    [output.kind === 'probabilities' ? output.x : output],
    [],
    translation,
  ).getActivation(0)
  const classCount = computeProduct(getViewShape(logits).slice(1))
  if (!logits.axes[0]?.every(isBatchDimension) || (getViewShape(logits)[1] ?? 1) !== classCount)
    throw createImportError(`has the shape [${getViewShape(logits)}]; allowed: [batch, classes]`)
  if (classCount > 1)
    return writer.extractSteps(writer.reshape(writer.moveInnermost(logits, [1]).wire, [classCount]))
  const lastStep = writer.getStep(writer.skipReshape(logits.wire))
  const isSigmoid = lastStep?.op === 'activation' && lastStep.fn === 'sigmoid'
  if (isSigmoid)
    notes.add(
      'The sigmoid at the model’s end is left out, because the binary cross-entropy has its own.',
    )
  return writer.extractSteps(writer.reshape(isSigmoid ? lastStep.from[0] : logits.wire, [1]))
}
