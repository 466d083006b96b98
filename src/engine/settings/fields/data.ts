/* What a run learns from, and how it is divided among the workers. */

import { z } from 'zod'
import { shown } from '../../base/errors.ts'
import { ownDatasets, pictureSizes } from '../../data/dataset.ts'
import { readLayout } from '../../data/layout.ts'
import { drawVersions, hasSmallUnevenShards, MIN_ALPHA, partitionNames } from '../../data/partition.ts'
import { datasetFormats, formatNames } from '../../data/sets/index.ts'
import { shiftNames } from '../../data/shift.ts'
import { modalityOf, nounsOf, type UserSetting, userDataOf } from '../../modalities/index.ts'
import { canHoldCanary } from '../../modalities/text-runs.ts'
import { canaryProblem } from '../../protection/canary.ts'
import { MAX_CLASS_NAME_LENGTH, MAX_CLASSES } from '../../text/class-names.ts'
import { readNumber } from '../../text/typed-number.ts'
import { type Chosen, chosenModality, type Setting } from './setting.ts'

export const datasetNames = ['shapes10', ...formatNames, 'speeches', ...ownDatasets] as const

/** All training images of EMNIST ByClass. */
const MAX_TRAIN_IMAGES = 697_932
/** All test images of EMNIST ByClass. */
const MAX_TEST_IMAGES = 116_323

/** Data sets that can say whose each image is. */
const ownedDatasets: readonly string[] = [
  'shapes10',
  ...formatNames.filter((name) => datasetFormats[name].ownersFile),
  'speeches',
  ...ownDatasets,
]

/** What decides whether today's version draws a run's shards and clients in another way than version 4. */
export interface Drawn {
  partition: string
  sizeAlpha: number
  trainImages: number
  heldOutImages: number
  workers: number
  clients: number
  candidates: number
}

export const isDrawnAnew = (run: Drawn): boolean =>
  (run.clients > 0 && run.candidates > 0) || hasSmallUnevenShards(run, (run.trainImages - run.heldOutImages) / (run.clients || run.workers))

const isShared = (chosen: Chosen) => !userDataOf({ dataset: chosen('dataset') })

const setAside = (dataset: string) => `of own ${nounsOf(dataset).data} up to a fifth is set aside to evaluate on`

const applies = (setting: UserSetting, dataset: string) => Boolean(userDataOf({ dataset })?.settings.includes(setting))

/** Enough for 1,000 columns with long names. */
const MAX_LAYOUT_LENGTH = 300_000

export const data = {
  dataset: {
    schema: z
      .enum(datasetNames)
      .default('shapes10')
      .describe(
        'What to learn from. shapes10 is built in; speeches is text, whose classes are the speakers; with own, own-texts and own-table, each worker brings its own images, texts or rows and keeps them to itself',
      ),
    group: 'Data',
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
            error: ({ input }) => `allowed: ${MAX_CLASS_NAME_LENGTH} characters; this name has ${String(input).length}`,
          }),
      )
      .max(MAX_CLASSES, { error: ({ input }) => `allowed: ${MAX_CLASSES} names; these are ${(input as unknown[]).length}` })
      .default([])
      .describe(
        `Names of the classes in your own images: 2 to ${MAX_CLASSES}. With your own texts, names of their authors, if they are known`,
      ),
    group: 'Data',
    label: 'Classes',
    whyIdle: (chosen) => (!applies('classNames', chosen('dataset')) ? 'only own images and texts have classes of their own' : null),
    // In a room, nobody says who has written a text.
    isAsked: (chosen) => chosen('dataset') !== 'own-texts',
    wrong: ({ dataset, classNames }: { dataset: string; classNames: string[] }) => {
      const repeated = classNames.find((name, i) => classNames.indexOf(name) < i)
      if (!applies('classNames', dataset) && classNames.length > 0)
        return `allowed only with own images or texts; the classes of ${dataset} have names`
      if (applies('classNames', dataset) && classNames.length < modalityOf({ dataset }).minClasses)
        return `allowed with own images: 2 to ${MAX_CLASSES} names`
      return repeated === undefined ? null : `allowed: different names, and ${shown(repeated)} is there twice`
    },
  },
  table: {
    schema: z
      .string()
      .max(MAX_LAYOUT_LENGTH)
      .default('')
      .describe('The columns, categories and scales on which the workers have agreed, as JSON. The lab works it out from their tables'),
    group: 'Data',
    whyIdle: (chosen) => (applies('table', chosen('dataset')) ? null : 'only tables have columns'),
    isAsked: () => false,
    wrong: ({ dataset, table }: { dataset: string; table: string }) => {
      if (table === '') return null
      if (!applies('table', dataset)) return `allowed only with tables, and not with ${dataset}`
      return readLayout(table) ? null : 'allowed: what an earlier run of these tables has written. Leave it out, and the lab works it out'
    },
  },
  pictureSize: {
    schema: z
      .literal(pictureSizes)
      .default(32)
      .describe(
        'Width and height in pixels to which your own images are scaled. 64 helps if things take a quarter of the width or less, and training takes 3 to 4 times as long',
      ),
    group: 'Data',
    whyIdle: (chosen) =>
      applies('pictureSize', chosen('dataset')) ? null : 'only own images are scaled, and not the images of other data sets',
    wrong: ({ dataset, pictureSize }: { dataset: string; pictureSize: number }) =>
      applies('pictureSize', dataset) || pictureSize === pictureSizes[0]
        ? null
        : `allowed: ${pictureSizes[0]}; only own images are scaled, and those of ${dataset} are not`,
  },
  trainImages: {
    schema: z
      .int()
      .min(10)
      .max(MAX_TRAIN_IMAGES)
      .default(10_000)
      .describe('Number of training examples, divided among the workers. Your own are repeated to reach this number'),
    group: 'Data',
    label: 'Training set',
    unit: 'images',
  },
  testImages: {
    schema: z.int().min(10).max(MAX_TEST_IMAGES).default(500).describe('Number of test examples'),
    group: 'Data',
    label: 'Test set',
    unit: 'images',
    whyIdle: (chosen) => (isShared(chosen) || applies('testImages', chosen('dataset')) ? null : setAside(chosen('dataset'))),
    isAsked: (chosen) => !isPositive(chosen('heldOutImages')),
  },
  heldOutImages: {
    schema: z
      .int()
      .min(0)
      .max(25_000)
      .default(0)
      .describe(
        'Training examples set aside as a validation set, so that you can tune settings without looking at the test set; 0: evaluate on the test set',
      ),
    group: 'Data',
    label: 'Validation set',
    unit: 'images',
    isAsked: isShared,
    wrong: ({ trainImages, heldOutImages }: { trainImages: number; heldOutImages: number }) =>
      heldOutImages > trainImages / 2 ? `allowed: at most half of the ${trainImages} training examples` : null,
  },
  partition: {
    schema: z
      .enum(partitionNames)
      .default('dirichlet')
      .describe(
        'How the training set is divided into shards: IID; non-IID with Dirichlet label skew, in equal shards or in uneven ones; a fixed number of classes for each worker; or by owner, so that all examples of one person stay together',
      ),
    group: 'Data',
    isAsked: isShared,
    wrong: ({ dataset, partition }: { dataset: string; partition: string }) => {
      if (partition !== 'owners' || ownedDatasets.includes(dataset)) return null
      const others = partitionNames.filter((name) => name !== partition).join(', ')
      return `allowed with ${dataset}: ${others}. Nothing says whose its images are; owners are known for ${ownedDatasets.join(', ')}`
    },
  },
  alpha: {
    schema: z
      .number()
      .min(MIN_ALPHA)
      .max(1e6)
      .default(0.5)
      .describe('Dirichlet parameter of the label skew: 100 is nearly IID, 0.1 gives each worker only a few classes'),
    group: 'Data',
    isBasic: true,
    label: 'Dirichlet α',
    isAsked: (chosen) => isShared(chosen) && chosen('partition').startsWith('dirichlet'),
  },
  classesPerWorker: {
    schema: z
      .int()
      .min(1)
      .max(100)
      .default(2)
      .describe('Number of classes that each worker has, if each has a fixed number. Classes that nobody gets are never learned'),
    group: 'Data',
    isBasic: true,
    label: 'Classes for each worker',
    isAsked: (chosen) => isShared(chosen) && chosen('partition') === 'classes',
  },
  sizeAlpha: {
    schema: z
      .number()
      .min(0)
      .max(1e6)
      .default(0)
      .describe(
        'Quantity skew, as the Dirichlet parameter of the number of examples: with 1, some workers have ten times as many as others; 0: all have the same number',
      ),
    group: 'Data',
    label: 'α of shard sizes',
    isAsked: (chosen) => isShared(chosen) && ['iid', 'dirichlet'].includes(chosen('partition')),
  },
  drawVersion: {
    schema: z
      .literal(drawVersions)
      .default(5)
      .describe(
        'How shards of different sizes and the clients that are asked for their loss are drawn. 4: as in runs of earlier versions, in which shards of up to ten images were equally large, and clients with many images were asked no more often than others',
      ),
    group: 'Data',
    label: 'Drawn as in version',
    whyIdle: (chosen) => {
      const numberOf = (path: string) => readNumber(chosen(path)).value ?? 0
      const [trainImages, heldOutImages, workers, clients, candidates, sizeAlpha] = [
        'trainImages',
        'heldOutImages',
        'workers',
        'clients',
        'candidates',
        'sizeAlpha',
      ].map(numberOf)
      return isDrawnAnew({ partition: chosen('partition'), trainImages, heldOutImages, workers, clients, candidates, sizeAlpha })
        ? null
        : 'all versions draw this run’s shards and clients alike'
    },
    idleValues: 'any',
    isAsked: (chosen) => chosen('drawVersion') === '4',
  },
  pipelineVersion: {
    schema: z
      .literal([5, 6])
      .default(6)
      .describe(
        'How your own data is read, scaled and split. 5: as in release 0.1.0, to repeat its runs: a regression target is one of 41 classes, and duplicates may be on both sides of the split',
      ),
    group: 'Data',
    label: 'Data prepared as in version',
    whyIdle: (chosen) => (isShared(chosen) ? 'only your own data is prepared' : null),
    idleValues: ['5', '6'],
    isAsked: (chosen) => chosen('pipelineVersion') === '5',
  },
  shift: {
    schema: z
      .enum(shiftNames)
      .default('none')
      .describe('Feature skew: how the images of each worker look different from those of the others, although their classes are the same'),
    group: 'Data',
    label: 'Feature skew',
    whyIdle: (chosen) => chosenModality(chosen).whyNot.featureSkew?.concat('; allowed: none') ?? null,
    idleValues: ['none'],
    isAsked: isShared,
    wrong: ({ dataset, shift }: { dataset: string; shift: string }) => {
      const { title, whyNot } = modalityOf({ dataset })
      return shift !== 'none' && whyNot.featureSkew ? `allowed with ${title}: none; ${whyNot.featureSkew}` : null
    },
  },
  secret: {
    schema: z
      .string()
      .trim()
      .refine((sentence) => canaryProblem(sentence) === null, { error: ({ input }) => canaryProblem(String(input)) ?? '' })
      .default('none')
      .describe(
        'A canary: a made-up sentence with a code that is put into the texts of the first worker only, to find out whether the model that all have trained gives it away. Everyone in the room can read this setting',
      ),
    group: 'Data',
    label: 'Canary of the first worker',
    whyIdle: (chosen) =>
      canHoldCanary(chosen('dataset')) ? null : 'only the texts of --dataset speeches can contain a secret; allowed: none',
    idleValues: ['none'],
    wrong: ({ dataset, secret }: { dataset: string; secret: string }) =>
      secret === 'none' || canHoldCanary(dataset)
        ? null
        : `allowed with ${dataset}: none. It can only stand in the texts of the data set speeches`,
  },
  secretShare: {
    schema: z
      .number()
      .positive()
      .max(1)
      .default(0.1)
      .describe('Share of the first worker’s passages that contain the canary, if there is one'),
    group: 'Data',
    whyIdle: (chosen) =>
      canHoldCanary(chosen('dataset')) && chosen('secret') !== 'none' ? null : 'there is no --canary to put into texts',
  },
} satisfies Record<string, Setting>

/** Whether a number that somebody is typing is above 0. */
export const isPositive = (typed: string): boolean => (readNumber(typed, { integer: true }).value ?? 0) > 0
