/* The settings for a run's data, and for its partition into one shard for each worker or client. */

import { z } from 'zod'
import { ownDatasets } from '../../data/dataset.ts'
import {
  IMAGE_STATISTICS_SYNTAX,
  MAX_IMAGE_SIZE,
  MIN_IMAGE_SIZE,
  parseImageStatistics,
} from '../../data/own-format.ts'
import { parseOwnIndices } from '../../data/own-indices.ts'
import { dirichletGroupNames, MIN_ALPHA, partitionNames } from '../../data/partition.ts'
import { testSplitNames } from '../../data/provenance.ts'
import { publishedDatasetNames, publishedDatasets } from '../../data/sets/index.ts'
import { shiftNames } from '../../data/shift.ts'
import { findCanaryProblem } from '../../protection/canary.ts'
import { MAX_CLASS_NAME_LENGTH, MAX_CLASSES } from '../../text/class-names.ts'
import { createFileContentSchema, type Setting } from './setting.ts'

export const datasetNames = [
  'shapes10',
  ...publishedDatasetNames,
  'speeches',
  ...ownDatasets,
] as const

/** The size of the training set of EMNIST ByClass. */
const MAX_TRAIN_IMAGES = 697_932
/** The size of the test set of EMNIST ByClass. */
const MAX_TEST_IMAGES = 116_323

/** The data sets that know the owner of each example, such as its writer or speaker. */
export const datasetsWithOwners: readonly string[] = [
  'shapes10',
  ...publishedDatasetNames.filter((name) => publishedDatasets[name].ownersFile),
  'speeches',
  ...ownDatasets,
]

/** The longest JSON in the setting `table`. It is enough for 1,000 columns with long names. */
const MAX_TABLE_LAYOUT_LENGTH = 300_000

export const dataSettings = {
  dataset: {
    schema: z.enum(datasetNames).default('shapes10'),
    help: 'What to learn from. shapes10 is built in; speeches is text, whose classes are the speakers; with own, own-texts and own-table, each worker brings its own images, texts or rows and keeps them to itself',
    isBasic: true,
    label: 'Data set',
  },
  classNames: {
    schema: z
      .array(
        z
          .string()
          .trim()
          .min(1)
          .max(MAX_CLASS_NAME_LENGTH, {
            error: ({ input }) =>
              `allowed: ${MAX_CLASS_NAME_LENGTH} characters; this name has ${String(input).length}`,
          }),
      )
      .max(MAX_CLASSES, {
        error: ({ input }) =>
          `allowed: ${MAX_CLASSES} names; these are ${(input as unknown[]).length}`,
      })
      .default([]),
    help: `Names of the classes in your own images: 2 to ${MAX_CLASSES}. With your own texts, names of their authors, if they are known`,
    label: 'Classes',
  },
  table: {
    schema: z.string().max(MAX_TABLE_LAYOUT_LENGTH).default(''),
    help: 'The columns, categories and scales on which the workers have agreed, as JSON. The lab works it out from their tables',
  },
  imageSize: {
    schema: z.int().min(MIN_IMAGE_SIZE).max(MAX_IMAGE_SIZE).default(32),
    help: 'Width and height in pixels to which your own images are scaled. An imported model brings its own. 64 helps if things take a quarter of the width or less, and training takes 3 to 4 times as long',
    unit: 'pixels',
    offValue: 32,
  },
  imageStatistics: {
    schema: z
      .string()
      .max(200)
      .refine(
        (text) => ['auto', 'cifar10'].includes(text) || parseImageStatistics(text),
        `allowed: auto, cifar10, or ${IMAGE_STATISTICS_SYNTAX}`,
      )
      .default('cifar10'),
    help: 'Mean and standard deviation with which your own images are normalized, as MEAN/STD; with one number each, the images are gray. New runs have auto, which measures them, unless they begin from a trained model or have differential privacy',
    suggestions: ['auto', 'cifar10'],
    offValue: 'cifar10',
  },
  trainImages: {
    schema: z.int().min(10).max(MAX_TRAIN_IMAGES).default(10_000),
    help: 'Number of training examples, divided among the workers; all 50,000 of CIFAR unless given. Your own are repeated to reach this number',
    label: 'Training set',
    unit: 'images',
  },
  testImages: {
    schema: z.int().min(10).max(MAX_TEST_IMAGES).default(500),
    help: 'Number of test examples; all 10,000 of CIFAR unless given, or a sample if they would add more than a quarter to the run',
    label: 'Test set',
    unit: 'images',
  },
  heldOutImages: {
    schema: z.int().min(0).max(25_000).default(0),
    help: 'Training examples set aside as a validation set, so that you can tune settings without looking at the test set; 0: evaluate on the test set',
    label: 'Validation set',
    unit: 'images',
  },
  partition: {
    schema: z.enum(partitionNames).default('dirichlet'),
    help: 'How the training set is divided into shards: IID; non-IID with Dirichlet label skew, in equal shards or in uneven ones; a fixed number of classes for each worker; by owner, so that all examples of one person stay together; or by your own indices. As a flag, also a JSON file with these',
    synonyms: 'split shards non-iid',
    skewsShards: true,
  },
  indices: {
    schema: createFileContentSchema(parseOwnIndices),
    help: 'The shards of the partition own-indices, as JSON: for each worker or client a list of indices into the training set, in its original order. Settings keep them in a shorter form',
    isBasic: true,
    skewsShards: true,
  },
  alpha: {
    schema: z.number().min(MIN_ALPHA).max(1e6).default(0.5),
    help: 'Dirichlet parameter of the label skew: 100 is nearly IID, 0.1 gives each worker only a few classes. The form and the results give the effective number of classes of a shard',
    isBasic: true,
    label: 'Dirichlet α',
    synonyms: 'skew non-iid heterogeneity',
    skewsShards: true,
  },
  classesPerWorker: {
    schema: z.int().min(1).max(100).default(2),
    help: 'Number of classes that each worker has, if each has a fixed number. Classes that nobody gets are never learned',
    isBasic: true,
    label: 'Classes for each worker',
    skewsShards: true,
  },
  sizeAlpha: {
    schema: z.number().min(0).max(1e6).default(0),
    help: 'Quantity skew, as the Dirichlet parameter of the number of examples: with 1, some workers have ten times as many as others; 0: all have the same number',
    label: 'α of shard sizes',
    skewsShards: true,
  },
  dirichletGroups: {
    schema: z.enum(dirichletGroupNames).default('balanced'),
    help: 'A Dirichlet partition is drawn in groups of at most ten workers. balanced: the groups are about equally large. tens: all but the last have ten, as published, so that the last of 11 workers gets an IID shard',
    label: 'Dirichlet groups',
    offValue: 'balanced',
    skewsShards: true,
  },
  testSplit: {
    schema: z.enum(testSplitNames).default('auto'),
    help: 'Which of your own examples are the test set. auto: those that the files give, or else about a fifth, chosen by their content and the seed. given: the same, and the page’s record that it had such files. pooled: about a fifth of all, also if the files give a test set. ungrouped: the same, but a stored run that continues may have duplicates on both sides',
    label: 'Test split',
    offValue: 'auto',
    isHiddenAtDefault: true,
  },
  featureSkew: {
    schema: z.enum(shiftNames).default('none'),
    help: 'Feature skew: how the images of each worker look different from those of the others, although their classes are the same',
    label: 'Feature skew',
    skewsShards: true,
  },
  canary: {
    schema: z
      .string()
      .trim()
      .refine((sentence) => findCanaryProblem(sentence) === null, {
        error: ({ input }) => findCanaryProblem(String(input)) ?? '',
      })
      .default('none'),
    help: 'A canary: a made-up sentence with a code that is put into the texts of the first worker only, to find out whether the model that all have trained gives it away. Everyone in the room can read this setting',
    label: 'Canary of the first worker',
  },
  canaryShare: {
    schema: z.number().positive().max(1).default(0.1),
    help: 'Share of the first worker’s passages that contain the canary, if there is one',
  },
} satisfies Record<string, Setting>
