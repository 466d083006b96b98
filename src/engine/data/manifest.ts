/*
 * Parses `manifest.json`, which describes a prepared data set (prepare.ts), and derives the names
 * and sizes of its files. Every field is validated, because the files may come from another server.
 */

import { z } from 'zod'
import { LabError } from '../base/errors.ts'
import { blocksSchema, countCompressedBytes } from './blocks.ts'
import { countImageBytes, type DatasetManifest } from './dataset.ts'
import { MAX_FEATURES } from './layout.ts'
import { PASSAGE_BYTES } from './passages.ts'
import type { PreparedFileName } from './prepare.ts'
import { cifarFormats } from './sets/cifar-formats.ts'

const dimensionSchema = z.int().min(1).max(MAX_FEATURES)
const perChannelSchema = z.array(z.number())
export const imageFormatSchema = z
  .object({
    kind: z.enum(['text', 'rows']).optional(),
    // Older manifests have no shape, and their images are like those of CIFAR.
    imageShape: z
      .tuple([dimensionSchema, dimensionSchema, dimensionSchema])
      .default(cifarFormats.cifar10.imageShape),
    mean: perChannelSchema,
    std: perChannelSchema,
    canFlip: z.boolean().optional(),
  })
  .refine(
    ({ imageShape: [, , channels], mean, std }) =>
      mean.length === channels && std.length === channels,
    {
      message: 'mean and std must have one entry for each channel',
    },
  )
  .refine(
    ({ kind, imageShape }) => {
      const [, width] = imageShape
      const isFeatureVector = kind === 'rows' && countImageBytes(imageShape) === width
      // Only a feature vector may be longer than a passage of text.
      return isFeatureVector || Math.max(...imageShape) <= PASSAGE_BYTES
    },
    {
      path: ['imageShape'],
      message: `allowed: at most ${PASSAGE_BYTES} in each direction`,
    },
  )

const manifestSchema = z
  .object({
    schema: z.literal('tabswarm/dataset/1'),
    name: z.string().min(1),
    title: z.string(),
    classes: z.int().min(1).max(256),
    classNames: z.array(z.string()),
    trainClassCounts: z.array(z.int().min(0)),
    testRecords: z.int().min(1),
    /** The number of owners (such as writers), if the data set names the owner of each example. */
    owners: z.int().min(1).optional(),
    source: z.string(),
    /** The size of the parts into which large files are split. */
    partBytes: z.int().min(1_024).optional(),
    /** The layout of each file that is stored as gzipped blocks (blocks.ts), by its name. */
    blocks: z.record(z.string(), blocksSchema).optional(),
  })
  .refine(
    (manifest) =>
      manifest.classNames.length === manifest.classes &&
      manifest.trainClassCounts.length === manifest.classes,
    {
      message: 'classNames and trainClassCounts must have one entry for each class',
    },
  )
  .and(imageFormatSchema) satisfies z.ZodType<DatasetManifest>

/**
 * Parses `manifest.json`.
 * @param fileName for messages to the user
 * @throws LabError `dataset` if it is not a manifest of the data set `name`
 */
export function parseManifest(json: string, fileName: string, name: string): DatasetManifest {
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch (error) {
    throw new LabError('dataset', `${fileName}: not JSON; prepare the data set again.`, {
      cause: error,
    })
  }
  const result = manifestSchema.safeParse(value)
  if (!result.success) {
    const issue = result.error.issues[0]
    throw new LabError(
      'dataset',
      `${fileName}: ${issue.path.join('.') || 'manifest'}: ${issue.message}; prepare the data set again.`,
    )
  }
  if (result.data.name !== name)
    throw new LabError(
      'dataset',
      `${fileName}: this is the data set "${result.data.name}", expected "${name}".`,
    )
  return result.data
}

export const countTrainRecords = (manifest: DatasetManifest) =>
  manifest.trainClassCounts.reduce((sum, count) => sum + count, 0)

/** Returns the length of each file of the data set, before it is compressed or split into parts. */
export function computePreparedFileSizes(
  manifest: DatasetManifest,
): Record<PreparedFileName, number> {
  const trainCount = countTrainRecords(manifest)
  const exampleBytes = countImageBytes(manifest.imageShape)
  return {
    'train.bin': trainCount * exampleBytes,
    'train-records.bin': trainCount * Uint32Array.BYTES_PER_ELEMENT,
    'train-owners.bin':
      manifest.owners === undefined ? 0 : trainCount * Uint32Array.BYTES_PER_ELEMENT,
    'train-by-owner.bin': manifest.owners === undefined ? 0 : trainCount * exampleBytes,
    'test.bin': manifest.testRecords * exampleBytes,
    'test-labels.bin': manifest.testRecords,
  }
}

/** A file as it is stored. A large file of a data set is stored as several parts. */
export interface StoredFile {
  name: string
  bytes: number
  /** The offset of its first byte in the whole file of the data set. */
  start: number
}

/**
 * Returns the parts in which a file of the data set is stored, or the file itself if it is not
 * split. The parts of `train.bin` are `train-1.bin`, `train-2.bin`, ...
 */
export function listStoredFiles(manifest: DatasetManifest, name: PreparedFileName): StoredFile[] {
  const blocks = manifest.blocks?.[name]
  const bytes = blocks ? countCompressedBytes(blocks) : computePreparedFileSizes(manifest)[name]
  const { partBytes = bytes } = manifest
  if (bytes <= partBytes) return [{ name, bytes, start: 0 }]
  return Array.from({ length: Math.ceil(bytes / partBytes) }, (_, i) => ({
    name: name.replace('.bin', `-${i + 1}.bin`),
    bytes: Math.min(partBytes, bytes - i * partBytes),
    start: i * partBytes,
  }))
}
