/*
 * An ONNX graph says what a model computes, but not how it trains. This file finds that out from
 * the best source that a file has: the record of tabswarm_export.py, the signature that PyTorch's
 * default exporter writes, or else the graph alone.
 */

import { z } from 'zod'
import { formatNameList, type GraphStep } from '../../../engine/index.ts'
import { isWholeType, unsupported } from './constants.ts'
import type { OnnxFile, OnnxNode } from './onnx-file.ts'
import { type Witness, witnessSchema } from './witness.ts'

const HELPER = 'tabswarm_export.py, which `lab exporter` writes'

const names = z.array(z.string())
const recordSchema = z.object({
  version: z.literal(1, 'this Tabswarm reads version 1'),
  /** of the state_dict, each tensor once */
  tensors: names,
  trained: names,
  aliases: z.array(z.tuple([z.string(), z.string()])),
  /** the running means of modules in eval() */
  frozenStatistics: names,
  notes: z.array(z.string().max(300)).max(10),
  witness: witnessSchema,
})

export interface TrainingFacts {
  /** the tensors of the state_dict that the file has */
  original: ReadonlySet<string>
  aliases: [alias: string, name: string][]
  isFrozen(tensor: string): boolean
  isInEval(batchNorm: OnnxNode, runningMean: string): boolean
  /** whether a tensor in several layers was tied by the model's author */
  knowsTies: boolean
  witness?: Witness
  /** ends a refusal that a record would have avoided */
  advice: string
  /** about what the file leaves open */
  notesOn(steps: GraphStep[]): string[]
}

/** @throws LabError `model` whose message continues a sentence that begins with the file's name */
export const factsOf = (file: OnnxFile): TrainingFacts =>
  file.record ? recorded(file.record) : revealed(file)

function recorded(json: string): TrainingFacts {
  const { data, error } = recordSchema.safeParse(parsed(json))
  if (!data)
    throw unsupported(
      `has a record that cannot be read (${[...error.issues[0].path, error.issues[0].message].join(': ')})`,
    )
  const [trained, frozenStatistics] = [new Set(data.trained), new Set(data.frozenStatistics)]
  return {
    original: new Set(data.tensors),
    aliases: data.aliases,
    witness: data.witness,
    isFrozen: (name) => !trained.has(name),
    isInEval: (_, runningMean) => frozenStatistics.has(runningMean),
    knowsTies: true,
    advice: '',
    notesOn: () => data.notes,
  }
}

function parsed(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return json
  }
}

function revealed(file: OnnxFile): TrainingFacts {
  const { initializers, nodes, producer } = file
  const isTorch = producer === 'pytorch'
  const advice = isTorch ? `. Export the model with ${HELPER}` : ''
  const listed = tensorsInSignature(file)
  const present = new Set(initializers.map(({ name }) => name))
  const missing = [...listed].flatMap(([name, kind]) =>
    kind === 'parameter' && !present.has(name) ? [name] : [],
  )
  const changed = whatOptimizerChanged(file, listed, missing)
  if (changed) throw unsupported(changed + advice)
  // Without a signature, floats with axes count as parameters, and single numbers as buffers.
  const floats = initializers.filter(
    ({ type, shape }) => !isWholeType(type) && (isTorch || shape.length > 0),
  )
  const kinds =
    listed.size > 0
      ? listed
      : new Map(floats.map(({ name, shape }) => [name, shape.length > 0 ? 'parameter' : 'buffer']))
  const wasInEval = ({ name, attributes }: OnnxNode) =>
    listed.size > 0 ? name.includes('no_training') : String(attributes.get('training_mode')) !== '1'
  const norms = nodes.filter(({ op }) => op === 'BatchNormalization')
  // Models are usually put into eval() just for their export.
  const areAllInEval = norms.length > 0 && norms.every(wasInEval)
  const guesses = (steps: GraphStep[]) => [
    isTorch &&
      `It does not show requires_grad or detach()${listed.size > 0 ? '' : ', nor which tensors are buffers'}, so all weights are trained.`,
    !isTorch &&
      'All of its tensors with axes are trained, and its exporter may have folded BatchNorm and dropped biases of zero.',
    areAllInEval &&
      'Its BatchNorm layers were exported in evaluation mode, and are trained nevertheless.',
    !steps.some(({ op }) => op === 'dropout') &&
      'It has no dropout; an export in evaluation mode removes that.',
    missing.length > 0 &&
      `It lacks ${formatNameList(missing)}, which are unused or second names, so load the state_dict with strict=False.`,
    isTorch && `For a checked import, export model.train() with ${HELPER}.`,
  ]
  return {
    original: new Set(
      [...present].filter((name) => kinds.has(name) && kinds.get(name) !== 'constant'),
    ),
    aliases: [],
    isFrozen: (name) => kinds.get(name) !== 'parameter',
    isInEval: (node) => !areAllInEval && wasInEval(node),
    knowsTies: listed.size > 0,
    advice,
    notesOn: (steps) => [
      ['This file has no witness, so its training could not be checked.', ...guesses(steps)]
        .filter(Boolean)
        .join(' '),
    ],
  }
}

/** Constants are in no state_dict. Files of the legacy exporter have no signature. */
function tensorsInSignature({ signature }: OnnxFile): Map<string, string> {
  const found = [
    ...signature.matchAll(
      /(PARAMETER|BUFFER|CONSTANT)\w* target='([^'\n]{1,200})'( persistent=False)?/g,
    ),
  ]
  const isConstant = ([, , name, isVolatile]: string[]) =>
    isVolatile || name.endsWith('num_batches_tracked')
  return new Map(
    found.map((match) => [match[2], isConstant(match) ? 'constant' : match[1].toLowerCase()]),
  )
}

/**
 * An optimized graph computes the same in an evaluation, but is another model to train, and its
 * weights would not fit the original.
 */
function whatOptimizerChanged(
  { initializers, nodes }: OnnxFile,
  listed: ReadonlyMap<string, string>,
  missing: string[],
): string | null {
  const renamed = initializers.flatMap(({ name }) => (name.startsWith('onnx::') ? [name] : []))
  if (renamed.length > 0)
    return `has ${formatNameList(renamed)} in place of parameters: the exporter has folded BatchNorm or changed weights`
  // The optimizer turns all constants into initializers.
  const isOptimized =
    initializers.some(({ name }) => !listed.has(name)) || !nodes.some(({ op }) => op === 'Constant')
  return missing.length > 0 && isOptimized
    ? `lacks the parameters ${formatNameList(missing)}: the exporter has folded BatchNorm or merged tensors`
    : null
}
