/*
 * The kinds of data that a run can learn from. Only this file finds out which one a run or a model
 * has; others read its definition.
 */

import { getOwnIndices, type IndicesSettings } from '../data/own-indices.ts'
import type { ShardSizeSettings } from '../data/partition.ts'
import { isPretrained } from '../models/dinov2.ts'
import { isTextModel } from '../models/gpt.ts'
import { embeddings } from './embeddings.ts'
import { images } from './images.ts'
import type { DataChoice, Nouns, Task, UserData } from './modality.ts'
import { tabular } from './tabular.ts'
import { text } from './text.ts'
import { bitsPerCharacter, isText } from './text-runs.ts'

export const modalities = { images, text, tabular, embeddings }
export type Modality = (typeof modalities)[keyof typeof modalities]

export function modalityOf({ dataset, startFrom }: DataChoice): Modality {
  if (isText(dataset)) return text
  if (dataset === tabular.user.dataset) return tabular
  return startFrom === 'photos' ? embeddings : images
}

export function modalityOfModel({
  model,
  layout,
  rowsFrom,
}: {
  model: string
  layout?: object
  rowsFrom?: string
}): Modality {
  if (isTextModel(model)) return text
  if (layout) return tabular
  return rowsFrom ? embeddings : images
}

/**
 * Whether a run or a trained model needs the backbone's weights: for embeddings, or because it is
 * fine-tuned.
 */
export const usesBackbone = (
  choice: DataChoice & { model?: unknown; rowsFrom?: string },
): boolean =>
  isPretrained(choice.model) || choice.rowsFrom !== undefined || modalityOf(choice).needsBackbone

export const taskOf = (choice: DataChoice): Task => modalityOf(choice).taskOf(choice)

export const nounsOf = (dataset: unknown): Nouns => modalityOf({ dataset }).nouns

/** How the workers of a run bring their data; undefined for a data set that all have. */
export function userDataOf(choice: DataChoice): UserData | undefined {
  const { user } = modalityOf(choice)
  return user.dataset === choice.dataset ? user : undefined
}

/**
 * The one figure by which models are compared. Stored results have it under `field`, which `factor`
 * turns into what is shown.
 */
export interface Score {
  name: string
  title: string
  /** what training minimizes */
  loss: string
  unit: string | null
  field: 'accuracy' | 'loss'
  /** the field of an evaluation that has it for the averaged model */
  averaged: 'averagedAccuracy' | 'averagedLoss'
  factor: number
  max: number
}

const inPercent = {
  unit: '%',
  field: 'accuracy',
  averaged: 'averagedAccuracy',
  factor: 100,
  max: 100,
} as const

export const scores: Readonly<Record<Task, Score>> = {
  classification: { ...inPercent, name: 'accuracy', title: 'Test accuracy', loss: 'Cross-entropy' },
  regression: { ...inPercent, name: 'R²', title: 'Test R²', loss: 'Squared error' },
  'language-modeling': {
    name: 'bits per character',
    title: 'Bits per character',
    loss: 'Cross-entropy',
    unit: null,
    field: 'loss',
    averaged: 'averagedLoss',
    factor: bitsPerCharacter(1),
    max: Number.POSITIVE_INFINITY,
  },
}

export const WHY_NO_CLIENTS =
  'any worker may have to play any sampled client, so every worker would need the data of all'
export const WHY_NO_QUEUE = 'other machines would need the data, which does not leave this one'

/**
 * Whether workers have different numbers of images of a common data set, or of rows in their
 * tables.
 */
export const hasUnevenShards = ({ dataset, partition, sizeAlpha }: ShardSizeSettings): boolean =>
  userDataOf({ dataset })?.isWeighted ??
  (['dirichlet-uneven', 'classes', 'owners', 'own-indices'].includes(partition) || sizeAlpha > 0)

/**
 * How many training examples all workers have together. Of a common data set, those that are held
 * out are nobody's.
 */
export function dealtImages(
  run: IndicesSettings & { dataset?: string; trainImages: number; heldOutImages: number },
): number {
  const first = run.trainImages - run.heldOutImages
  const own = userDataOf(run) ? null : getOwnIndices(run)
  if (!own) return first
  return own.end <= first
    ? own.count
    : own.shards.reduce((sum, shard) => sum + shard.filter((index) => index < first).length, 0)
}
