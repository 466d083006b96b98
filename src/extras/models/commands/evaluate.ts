/*
 * `lab evaluate`: tests a saved image classifier on a data set or a folder, and prints its
 * accuracy, the recall and precision of each class, and the confusion matrix.
 */

import path from 'node:path'
import { Command } from 'commander'
import { loadBackbone } from '../../../cli/datasets/backbone.ts'
import { ensureDataset } from '../../../cli/datasets/prepare-dataset.ts'
import { resolveFlags } from '../../../cli/flags/config-flags.ts'
import { createPositiveIntegerParser } from '../../../cli/flags/flag-values.ts'
import { alignColumns } from '../../../cli/runs/result-table.ts'
import { createProgressLine } from '../../../cli/system/progress.ts'
import { readTrainedModelFile } from '../../../cli/system/read-files.ts'
import { createLocalDataAccess } from '../../../cli/threads/local-data-access.ts'
import { computeWilsonInterval } from '../../../cluster/index.ts'
import {
  ConfigError,
  computeMean,
  type Examples,
  findUserData,
  formatNameList,
  getModelModality,
  isTextModel,
  loadEvaluationSet,
  parseRunConfig,
  resolveInputFormat,
  shapes10,
  sum,
  type TrainedModel,
  toOwnImageSettings,
  truncateText,
} from '../../../engine/index.ts'
import { openFolderDataset } from '../../own-data/commands/images/folder-dataset.ts'
import { openEmbedder } from '../../own-data/embeddings/embeddings.ts'
import { classify } from '../../own-data/inference/classify.ts'
import { concatExamples } from '../../own-data/pipeline/concat-examples.ts'
import { namesTestSet } from '../../own-data/pipeline/given-split.ts'
import { selectTestExamples } from '../../own-data/pipeline/partition-examples.ts'

type Flags = { dataset?: string; testImages?: number; owners?: string; json?: boolean }

const BATCH_SIZE = 200
/** A larger confusion matrix does not fit a terminal. */
const MAX_SHOWN_CLASSES = 20

export function createEvaluateCommand(): Command {
  return new Command('evaluate')
    .description(
      'Test a saved model of images: accuracy with its interval, each class, and the confusion matrix',
    )
    .argument('<model>', 'the model.safetensors of a run')
    .option(
      '--dataset <name>',
      'a data set, or folder:PATH with one subfolder of images per class. Of a folder that is not named test, only images that the model cannot have learned from count (default: the data set of the model’s run)',
    )
    .option(
      '--test-images <number>',
      'how many of a data set’s test images (default: all)',
      createPositiveIntegerParser('--test-images'),
    )
    .option('--owners <file>', 'as in the model’s run, so that its own folder is recognized')
    .option('--json', 'print the result as JSON')
    .action(async (file: string, flags: Flags) => {
      const result = await evaluateModel(await readTrainedModelFile(file), file, flags)
      for (const note of result.notes) console.error(note)
      process.stdout.write(`${flags.json ? JSON.stringify(result) : formatEvaluation(result)}\n`)
    })
}

const createFlagError = (field: string, message: string) => new ConfigError([{ field, message }])

async function evaluateModel(trainedModel: TrainedModel, file: string, flags: Flags) {
  // Only a model of tabular data has a `layout`.
  if (isTextModel(trainedModel.model) || trainedModel.layout)
    throw createFlagError(
      'model',
      `got ${file}, a model of ${trainedModel.layout ? 'a table, for `predict`' : 'text, for `write`'}; allowed: models of images`,
    )
  const dataset = flags.dataset ?? trainedModel.provenance?.dataset
  if (!dataset || findUserData({ dataset }))
    throw createFlagError(
      '--dataset',
      `${file} does not say where its test images are; expected a data set, or folder:PATH`,
    )
  const {
    test: testSet,
    names: testClassNames,
    notes,
  } = await loadTestSet(trainedModel, { ...flags, dataset })
  const { classNames } = trainedModel
  const modelLabelByTestLabel = testClassNames.map((name) => classNames.indexOf(name))
  const confusion = classNames.map(() => classNames.map(() => 0))
  const exampleCount = testSet.labels.length
  const valuesPerImage = testSet.images.length / exampleCount
  const progress = createProgressLine('evaluate')
  for (let batchStart = 0; batchStart < exampleCount; batchStart += BATCH_SIZE) {
    progress.update('testing', batchStart / exampleCount)
    const batchScores = await classify(
      trainedModel,
      testSet.images.subarray(
        batchStart * valuesPerImage,
        (batchStart + BATCH_SIZE) * valuesPerImage,
      ),
      loadBackbone,
    )
    for (const [k, label] of testSet.labels
      .subarray(batchStart, batchStart + BATCH_SIZE)
      .entries()) {
      const scores = batchScores.subarray(k * classNames.length, (k + 1) * classNames.length)
      confusion[modelLabelByTestLabel[label]][scores.indexOf(Math.max(...scores))]++
    }
  }
  progress.finish(`tested ${exampleCount} images`)
  const correctCount = sum(confusion.map((row, label) => row[label]))
  const classes = confusion.map((row, label) => {
    const support = sum(row)
    const predictedCount = sum(confusion.map((trueClassRow) => trueClassRow[label]))
    return {
      name: classNames[label],
      support,
      recall: support ? row[label] / support : null,
      precision: predictedCount ? row[label] / predictedCount : null,
    }
  })
  const balancedAccuracy = computeMean(classes.flatMap(({ recall }) => recall ?? []))
  const interval = computeWilsonInterval(correctCount, exampleCount)
  return {
    schema: 'tabswarm/evaluation/1',
    model: file,
    dataset,
    examples: exampleCount,
    accuracy: correctCount / exampleCount,
    interval,
    balancedAccuracy,
    classes,
    confusion,
    notes,
  }
}

/**
 * Loads the test set in the form that the model takes: pixels, or embeddings for a model on the
 * pretrained backbone. `names` has the class name of each of the test set's labels.
 */
async function loadTestSet(
  trainedModel: TrainedModel,
  { dataset, testImages, owners }: Flags & { dataset: string },
) {
  const { needsBackbone } = getModelModality(trainedModel)
  const backboneSettings = needsBackbone ? { startFrom: 'backbone', model: 'logistic' } : {}
  const checkClassNames = (testClassNames: readonly string[]) => {
    const unknownNames = testClassNames.filter((name) => !trainedModel.classNames.includes(name))
    if (unknownNames.length === 0) return testClassNames
    throw createFlagError(
      '--dataset',
      `got ${dataset}, with the classes ${formatNameList(unknownNames)}; allowed: those of the model, ${formatNameList(trainedModel.classNames)}`,
    )
  }
  const { provenance = {} } = trainedModel
  const partition = provenance.split?.partition
  const userFiles = await openFolderDataset(
    { dataset, owners, partition },
    { parentModel: trainedModel },
    { minClasses: 1 },
  )
  if (userFiles) {
    if (testImages)
      throw createFlagError(
        '--test-images',
        `got ${testImages}; allowed only with a data set. Of a folder, all test images count`,
      )
    const baseConfig = parseRunConfig({
      ...backboneSettings,
      dataset: 'own',
      classNames: trainedModel.classNames,
      ...(!needsBackbone && toOwnImageSettings(trainedModel)),
    })
    const testClassNames = checkClassNames(userFiles.derivedSettings.classNames as string[])
    // The folder's classes are set after parsing, because the settings of a run need two.
    const config = { ...baseConfig, ...provenance.split, classNames: [...testClassNames] }
    const pool = await userFiles.source.load(config)
    const allExamples = concatExamples(pool.parts)
    const isGivenTestSet = !pool.uses && namesTestSet(path.basename(dataset.replace(/^\w+:/, '')))
    const testSet = selectTestExamples(pool, provenance, config, isGivenTestSet)
    const advice =
      'If all of them are new to it, put them in a folder named test, and name that folder. `lab predict` classifies any image'
    if (!testSet)
      throw createFlagError(
        '--dataset',
        `got ${dataset}, whose images the model may have learned from; allowed: a test set. ${advice}`,
      )
    const excludedCount = allExamples.labels.length - testSet.labels.length
    const leakageNote =
      excludedCount > 0
        ? `Only test images count: ${excludedCount} others are left out, because the model may have learned from them. ${advice}.`
        : 'All images count as test images.'
    return {
      test: { ...testSet, images: testSet.embeddings ?? testSet.images },
      names: testClassNames,
      notes: [...userFiles.source.notes, leakageNote],
    }
  }
  const { config: baseConfig } = await resolveFlags({
    ...backboneSettings,
    dataset,
    testImages: testImages?.toString(),
    dryRun: true,
  })
  const testClassNames = checkClassNames(resolveInputFormat(baseConfig).classNames)
  if (String(resolveInputFormat(baseConfig).imageShape) !== String(trainedModel.imageShape))
    throw createFlagError(
      '--dataset',
      `got ${dataset}, with images of ${resolveInputFormat(baseConfig).imageShape.join(' x ')}; allowed: ${trainedModel.imageShape.join(' x ')}`,
    )
  const progress = createProgressLine('evaluate')
  const onProgress = ({ stage, fraction }: { stage: string; fraction: number }) =>
    progress.update(stage, fraction)
  const openedDataset =
    baseConfig.dataset === 'shapes10'
      ? shapes10
      : await ensureDataset(baseConfig.dataset, { onProgress })
  const config = { ...baseConfig, testImages: testImages ?? openedDataset.manifest.testRecords }
  const testSet: Examples = await loadEvaluationSet(openedDataset, config)
  if (!needsBackbone) return { test: testSet, names: testClassNames, notes: [] }
  const { embed, close } = openEmbedder(
    {},
    createLocalDataAccess({ showMessage: progress.print }),
    testSet.labels.length,
  )
  const images = await embed(testSet.images, openedDataset.manifest.imageShape, (fraction) =>
    onProgress({ stage: 'embedding', fraction }),
  ).finally(close)
  return { test: { ...testSet, images }, names: testClassNames, notes: [] }
}

function formatEvaluation({
  model,
  dataset,
  examples: exampleCount,
  accuracy,
  interval,
  balancedAccuracy,
  classes,
  confusion,
}: Awaited<ReturnType<typeof evaluateModel>>): string {
  const formatPercent = (share: number | null) =>
    share === null ? '-' : `${(100 * share).toFixed(2)} %`
  const confusionLines = alignColumns([
    ['', ...classes.map((_, label) => `${label}`)],
    ...confusion.map((row, label) => [
      `${truncateText(classes[label].name)} ${label}`,
      ...row.map(String),
    ]),
  ])
  return [
    `${model} on ${exampleCount.toLocaleString('en-US')} test images of ${dataset}`,
    `accuracy ${formatPercent(accuracy)} (95 % Wilson interval: ${interval.map(formatPercent).join(' to ')}), balanced accuracy ${formatPercent(balancedAccuracy)}`,
    '',
    ...alignColumns([
      ['class', 'images', 'recall', 'precision'],
      ...classes.map(({ name, support, recall, precision }) => [
        truncateText(name),
        `${support}`,
        formatPercent(recall),
        formatPercent(precision),
      ]),
    ]),
    '',
    ...(classes.length > MAX_SHOWN_CLASSES
      ? ['--json has the confusion matrix.']
      : ['confusion matrix: true classes in rows, predicted ones in columns', ...confusionLines]),
  ].join('\n')
}
