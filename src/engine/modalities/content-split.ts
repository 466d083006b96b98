/*
 * Decides by which seed the user's own examples are split. An example is a test example if the hash
 * of its content and that seed is small. A model's file records the seed, so that a later run on
 * more data is not tested on what the model has learned.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { type InputSettings, resolveRawDataFormat } from '../data/input-format.ts'
import { type Provenance, parseProvenance } from '../data/provenance.ts'
import { isOnnxFile } from '../models/imported.ts'
import { isText } from './text-runs.ts'

type ContentSplitSettings = InputSettings & {
  seed: number
  parent: string
  earlierTrainer?: unknown
}

/** Whether a release up to 0.6.0 has begun the run, which then keeps its split by position. */
export const hasFormerSplit = ({ earlierTrainer }: { earlierTrainer?: unknown }): boolean =>
  earlierTrainer === true || earlierTrainer === 'split' || earlierTrainer === 'fixed-batches'

/** Returns the model from which a run starts, if it may have learned from the run's examples. */
export function findParentOnSameData({
  parent,
  dataset,
}: Pick<ContentSplitSettings, 'parent' | 'dataset'>): Provenance | null {
  const provenance = parseProvenance(parent)
  const isImported = isOnnxFile(provenance?.from?.file)
  return !isImported && (provenance?.dataset ?? dataset) === dataset ? provenance : null
}

/**
 * Returns the split of a run on own data. It is undefined if the content of the examples does not
 * tell which of them the run, or the model from which it starts, has learned from.
 */
export function findContentSplit(config: ContentSplitSettings): Provenance['contentSplit'] {
  if (hasFormerSplit(config)) return undefined
  const form = describeHashedForm(config)
  const parent = findParentOnSameData(config)
  if (parent?.contentSplit?.form === form) return parent.contentSplit
  return !parent || canSplitAnew(parent, config) ? { seed: config.seed, form } : undefined
}

/**
 * Whether a run may start from a model whose split is unknown. Differential privacy bounds what a
 * model has memorized, and texts have no way to give a test set.
 */
export const canSplitAnew = (parent: Provenance, config: ContentSplitSettings): boolean =>
  parent.privacy !== undefined || isText(config)

/** An example has another hash in another size, or with other columns. */
function describeHashedForm(config: InputSettings): string {
  const { imageShape, layout } = resolveRawDataFormat(config)
  if (!layout) return imageShape.join('x')
  const columnNames = [layout.label, ...layout.columns].map(({ name }) => name)
  return bytesToHex(sha256(utf8ToBytes(JSON.stringify(columnNames)))).slice(0, 16)
}
