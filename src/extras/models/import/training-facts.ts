/*
 * An ONNX graph says what a model computes, but not how it trains. This file finds that out from
 * the best source that an ONNX file has: the training record that the lab's script
 * tabswarm_export.py adds to it, the graph signature (a list of parameters and buffers) that
 * PyTorch's default exporter writes, or else the graph alone.
 */

import { z } from 'zod'
import { formatNameList, type GraphStep } from '../../../engine/index.ts'
import { createImportError, isIntegerType } from './constants.ts'
import type { OnnxFile, OnnxNode } from './onnx-file.ts'
import { type Witness, witnessSchema } from './witness.ts'

const EXPORT_SCRIPT_HINT = 'tabswarm_export.py, which `lab exporter` writes'

const namesSchema = z.array(z.string())
const recordSchema = z.object({
  version: z.literal(1, 'this Tabswarm reads version 1'),
  /** The names in the state_dict, without the aliases of tied tensors. */
  tensors: namesSchema,
  /** The names of the tensors with requires_grad. */
  trained: namesSchema,
  aliases: z.array(z.tuple([z.string(), z.string()])),
  /** The names of the running means of modules in eval(). */
  frozenStatistics: namesSchema,
  notes: z.array(z.string().max(300)).max(10),
  witness: witnessSchema,
})

export interface TrainingFacts {
  /** The names of the state_dict's tensors that the file contains. */
  stateDictNames: ReadonlySet<string>
  /**
   * The further names of tied tensors, each with the name in `stateDictNames` that it stands for.
   */
  aliases: [alias: string, name: string][]
  isFrozen(tensor: string): boolean
  isInEval(batchNorm: OnnxNode, runningMean: string): boolean
  /**
   * Whether a tensor in several layers is known to be tied by the author, and not merged by the
   * exporter.
   */
  areTiesKnown: boolean
  /** Logits and gradients from PyTorch, which the imported graph has to reproduce. */
  witness?: Witness
  /** A sentence to append to errors that tabswarm_export.py would have avoided, or ''. */
  advice: string
  /** Returns notes for the user on what the file does not say about training. */
  listNotes(steps: GraphStep[]): string[]
}

/**
 * @throws LabError `model`, whose message is a phrase before which the caller puts the file's name
 */
export const findTrainingFacts = (file: OnnxFile): TrainingFacts =>
  file.trainingRecord ? readRecordedFacts(file.trainingRecord) : inferFactsFromGraph(file)

function readRecordedFacts(json: string): TrainingFacts {
  const { data, error } = recordSchema.safeParse(parseJsonOrText(json))
  if (!data)
    throw createImportError(
      `has a record that cannot be read (${[...error.issues[0].path, error.issues[0].message].join(': ')})`,
    )
  const trainedNames = new Set(data.trained)
  const frozenStatistics = new Set(data.frozenStatistics)
  return {
    stateDictNames: new Set(data.tensors),
    aliases: data.aliases,
    witness: data.witness,
    isFrozen: (name) => !trainedNames.has(name),
    isInEval: (_, runningMean) => frozenStatistics.has(runningMean),
    areTiesKnown: true,
    advice: '',
    listNotes: () => data.notes,
  }
}

function parseJsonOrText(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return json
  }
}

function inferFactsFromGraph(file: OnnxFile): TrainingFacts {
  const { initializers, nodes, producer } = file
  const isTorch = producer === 'pytorch'
  const advice = isTorch ? `. Export the model with ${EXPORT_SCRIPT_HINT}` : ''
  const signatureKinds = parseSignature(file)
  const initializerNames = new Set(initializers.map(({ name }) => name))
  const missingParameters = [...signatureKinds].flatMap(([name, kind]) =>
    kind === 'parameter' && !initializerNames.has(name) ? [name] : [],
  )
  const graphOptimization = describeGraphOptimization(file, signatureKinds, missingParameters)
  if (graphOptimization) throw createImportError(graphOptimization + advice)
  // Without a signature, floats with axes count as parameters, and single numbers as buffers.
  const floatTensors = initializers.filter(
    ({ type, shape }) => !isIntegerType(type) && (isTorch || shape.length > 0),
  )
  const kindByTensorName =
    signatureKinds.size > 0
      ? signatureKinds
      : new Map(
          floatTensors.map(({ name, shape }) => [name, shape.length > 0 ? 'parameter' : 'buffer']),
        )
  const wasInEval = ({ name, attributes }: OnnxNode) =>
    signatureKinds.size > 0
      ? name.includes('no_training')
      : String(attributes.get('training_mode')) !== '1'
  const batchNorms = nodes.filter(({ op }) => op === 'BatchNormalization')
  // Models are usually put into eval() just for their export.
  const areAllInEval = batchNorms.length > 0 && batchNorms.every(wasInEval)
  const listAssumptions = (steps: GraphStep[]) => [
    isTorch &&
      `It does not show requires_grad or detach()${signatureKinds.size > 0 ? '' : ', nor which tensors are buffers'}, so all weights are trained.`,
    !isTorch &&
      'All of its tensors with axes are trained, and its exporter may have folded BatchNorm and dropped biases of zero.',
    areAllInEval &&
      'Its BatchNorm layers were exported in evaluation mode, and are trained nevertheless.',
    !steps.some(({ op }) => op === 'dropout') &&
      'It has no dropout; an export in evaluation mode removes that.',
    missingParameters.length > 0 &&
      `It lacks ${formatNameList(missingParameters)}, which are unused or second names, so load the state_dict with strict=False.`,
    isTorch && `For a checked import, export model.train() with ${EXPORT_SCRIPT_HINT}.`,
  ]
  return {
    stateDictNames: new Set(
      [...initializerNames].filter(
        (name) => kindByTensorName.has(name) && kindByTensorName.get(name) !== 'constant',
      ),
    ),
    aliases: [],
    isFrozen: (name) => kindByTensorName.get(name) !== 'parameter',
    isInEval: (node) => !areAllInEval && wasInEval(node),
    areTiesKnown: signatureKinds.size > 0,
    advice,
    listNotes: (steps) => [
      ['This file has no witness, so its training could not be checked.', ...listAssumptions(steps)]
        .filter(Boolean)
        .join(' '),
    ],
  }
}

/**
 * Returns the kind (parameter, buffer or constant) of each tensor in PyTorch's graph signature.
 * Constants are in no state_dict. Files of the legacy exporter have no signature.
 */
function parseSignature({ signature }: OnnxFile): Map<string, string> {
  const matches = [
    ...signature.matchAll(
      /(PARAMETER|BUFFER|CONSTANT)\w* target='([^'\n]{1,200})'( persistent=False)?/g,
    ),
  ]
  return new Map(
    matches.map(([, kind, name, isNonPersistent]) => {
      const isConstant = isNonPersistent || name.endsWith('num_batches_tracked')
      return [name, isConstant ? 'constant' : kind.toLowerCase()]
    }),
  )
}

/**
 * Says how the exporter's graph optimizer has changed the weights, or returns null. An optimized
 * graph gives the same predictions, but trains differently, and its weights would not fit the
 * original model.
 */
function describeGraphOptimization(
  { initializers, nodes }: OnnxFile,
  signatureKinds: ReadonlyMap<string, string>,
  missingParameters: string[],
): string | null {
  const generatedNames = initializers.flatMap(({ name }) =>
    name.startsWith('onnx::') ? [name] : [],
  )
  if (generatedNames.length > 0)
    return `has ${formatNameList(generatedNames)} in place of parameters: the exporter has folded BatchNorm or changed weights`
  // The optimizer turns all constants into initializers.
  const isOptimized =
    initializers.some(({ name }) => !signatureKinds.has(name)) ||
    !nodes.some(({ op }) => op === 'Constant')
  return missingParameters.length > 0 && isOptimized
    ? `lacks the parameters ${formatNameList(missingParameters)}: the exporter has folded BatchNorm or merged tensors`
    : null
}
