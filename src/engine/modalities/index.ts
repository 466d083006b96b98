/*
 * Modalities: the kinds of data that a run can learn from. Only this file determines which one a
 * run or a model has; other code reads the modality's properties. The backbone is the pretrained
 * network that turns images into embeddings.
 */

import { type InputSettings, resolveInputFormat } from '../data/input-format.ts'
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

export function getModality({ dataset, startFrom }: DataChoice): Modality {
  if (isText(dataset)) return text
  if (dataset === tabular.userData.dataset) return tabular
  return startFrom === 'backbone' ? embeddings : images
}

/**
 * Returns the modality of a trained model. Only a model of tables has a `layout` of columns, and
 * only one trained on embeddings has `rowsFrom`.
 */
export function getModelModality({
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
  isPretrained(choice.model) || choice.rowsFrom !== undefined || getModality(choice).needsBackbone

export const getTask = (choice: DataChoice): Task => getModality(choice).getTask(choice)

export const getDataNouns = (dataset: unknown): Nouns => getModality({ dataset }).nouns

/**
 * Describes the run's data if users supply it themselves. Returns undefined for a data set that all
 * workers share.
 */
export function findUserData(choice: DataChoice): UserData | undefined {
  const { userData } = getModality(choice)
  return userData.dataset === choice.dataset ? userData : undefined
}

/**
 * The main metric of a task. Stored results have it under `field`, and it is multiplied by `factor`
 * for display.
 */
export interface Score {
  name: string
  title: string
  /** what training minimizes */
  loss: string
  unit: string | null
  field: 'accuracy' | 'loss'
  /** the field of an evaluation that holds this metric for the average of all workers' models */
  averagedModelField: 'averagedAccuracy' | 'averagedLoss'
  factor: number
  max: number
}

const percentScore = {
  unit: '%',
  field: 'accuracy',
  averagedModelField: 'averagedAccuracy',
  factor: 100,
  max: 100,
} as const

export const scores: Readonly<Record<Task, Score>> = {
  classification: {
    ...percentScore,
    name: 'accuracy',
    title: 'Test accuracy',
    loss: 'Cross-entropy',
  },
  regression: { ...percentScore, name: 'R²', title: 'Test R²', loss: 'Squared error' },
  'language-modeling': {
    name: 'bits per character',
    title: 'Bits per character',
    loss: 'Cross-entropy',
    unit: null,
    field: 'loss',
    averagedModelField: 'averagedLoss',
    factor: bitsPerCharacter(1),
    max: Number.POSITIVE_INFINITY,
  },
}

/**
 * Why a run on users' own data cannot have clients, which are simulated devices that the workers
 * take turns to play.
 */
export const WHY_NO_CLIENTS =
  'any worker may have to play any sampled client, so every worker would need the data of all'

/**
 * Whether workers have different numbers of images of a common data set, or of rows in their
 * tables.
 */
export const hasUnevenShards = ({ dataset, partition, sizeAlpha }: ShardSizeSettings): boolean =>
  findUserData({ dataset })?.weighsByShardSize ??
  (['dirichlet-uneven', 'classes', 'owners', 'own-indices'].includes(partition) || sizeAlpha > 0)

type ClassSettings = Partial<InputSettings> & {
  partition?: string
  classesPerWorker?: number
  workers?: number
  clients?: number
}

/** Returns the share of the classes that any worker has: with few classes for each, not all. */
export function computeAssignedClassShare(run: ClassSettings): number {
  const { partition, classesPerWorker = 0, workers = 0, clients } = run
  if (partition !== 'classes') return 1
  const classCount = resolveInputFormat(run as InputSettings).classNames.length
  return Math.min(1, ((clients || workers) * classesPerWorker) / classCount)
}

/**
 * Counts the training examples that are assigned to workers. Held-out examples of a shared data set
 * belong to no worker, and neither do its classes that nobody gets, which count as equally large.
 */
export function countAssignedExamples(
  run: IndicesSettings & ClassSettings & { trainImages: number; heldOutImages: number },
): number {
  const heldOutStart = run.trainImages - run.heldOutImages
  if (findUserData(run)) return heldOutStart
  const ownIndices = getOwnIndices(run)
  if (!ownIndices) return Math.round(heldOutStart * computeAssignedClassShare(run))
  return ownIndices.end <= heldOutStart
    ? ownIndices.count
    : ownIndices.shards.reduce(
        (sum, shard) => sum + shard.filter((index) => index < heldOutStart).length,
        0,
      )
}
