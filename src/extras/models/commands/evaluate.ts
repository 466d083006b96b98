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
import { runOfFolder } from '../../own-data/commands/images/run-of-folder.ts'
import { openEmbedder } from '../../own-data/embeddings/embeddings.ts'
import { classify } from '../../own-data/inference/classify.ts'
import { testExamplesOf } from '../../own-data/pipeline/deal.ts'

type Flags = { dataset?: string; testImages?: number; owners?: string; json?: boolean }

const IMAGES_AT_ONCE = 200
/** A larger confusion matrix does not fit a terminal. */
const MAX_SHOWN_CLASSES = 20

/** `lab evaluate`: tests a saved model of images. */
export function evaluateCommand(): Command {
  return new Command('evaluate')
    .description(
      'Test a saved model of images: accuracy with its interval, each class, and the confusion matrix',
    )
    .argument('<model>', 'the model.safetensors of a run')
    .option(
      '--dataset <name>',
      'a data set, or folder:PATH with one subfolder of images per class (default: the data set of the model’s run)',
    )
    .option(
      '--test-images <number>',
      'how many of a data set’s test images (default: all)',
      createPositiveIntegerParser('--test-images'),
    )
    .option('--owners <file>', 'as in the model’s run, so that its own folder is recognized')
    .option('--json', 'print the result as JSON')
    .action(async (file: string, flags: Flags) => {
      const result = await evaluated(await readTrainedModelFile(file), file, flags)
      for (const note of result.notes) console.error(note)
      process.stdout.write(`${flags.json ? JSON.stringify(result) : textOf(result)}\n`)
    })
}

const refusal = (field: string, message: string) => new ConfigError([{ field, message }])

async function evaluated(trained: TrainedModel, file: string, flags: Flags) {
  if (isTextModel(trained.model) || trained.layout)
    throw refusal(
      'model',
      `got ${file}, a model of ${trained.layout ? 'a table, for `predict`' : 'text, for `write`'}; allowed: models of images`,
    )
  const dataset = flags.dataset ?? trained.provenance?.dataset
  if (!dataset || findUserData({ dataset }))
    throw refusal(
      '--dataset',
      `${file} does not say where its test images are; expected a data set, or folder:PATH`,
    )
  const { test, names, notes } = await testSetOf(trained, { ...flags, dataset })
  const { classNames } = trained
  const labelOf = names.map((name) => classNames.indexOf(name))
  const confusion = classNames.map(() => classNames.map(() => 0))
  const examples = test.labels.length
  const each = test.images.length / examples
  const progress = createProgressLine('evaluate')
  for (let first = 0; first < examples; first += IMAGES_AT_ONCE) {
    progress.update('testing', first / examples)
    const all = await classify(
      trained,
      test.images.subarray(first * each, (first + IMAGES_AT_ONCE) * each),
      loadBackbone,
    )
    for (const [k, label] of test.labels.subarray(first, first + IMAGES_AT_ONCE).entries()) {
      const own = all.subarray(k * classNames.length, (k + 1) * classNames.length)
      confusion[labelOf[label]][own.indexOf(Math.max(...own))]++
    }
  }
  progress.finish(`tested ${examples} images`)
  const right = sum(confusion.map((row, label) => row[label]))
  const classes = confusion.map((row, label) => {
    const [support, predicted] = [sum(row), sum(confusion.map((other) => other[label]))]
    return {
      name: classNames[label],
      support,
      recall: support ? row[label] / support : null,
      precision: predicted ? row[label] / predicted : null,
    }
  })
  const balancedAccuracy = computeMean(classes.flatMap(({ recall }) => recall ?? []))
  const interval = computeWilsonInterval(right, examples)
  return {
    schema: 'tabswarm/evaluation/1',
    model: file,
    dataset,
    examples,
    accuracy: right / examples,
    interval,
    balancedAccuracy,
    classes,
    confusion,
    notes,
  }
}

/** Loads the examples in the form that the model takes. `names` are those of their labels. */
async function testSetOf(
  trained: TrainedModel,
  { dataset, testImages, owners }: Flags & { dataset: string },
) {
  const { needsBackbone } = getModelModality(trained)
  const ofModel = needsBackbone ? { startFrom: 'photos', model: 'logistic' } : {}
  const checked = (names: readonly string[]) => {
    const unknown = names.filter((name) => !trained.classNames.includes(name))
    if (unknown.length === 0) return names
    throw refusal(
      '--dataset',
      `got ${dataset}, with the classes ${formatNameList(unknown)}; allowed: those of the model, ${formatNameList(trained.classNames)}`,
    )
  }
  const { provenance = {} } = trained
  const partition = provenance.split?.partition
  const files = await runOfFolder({ dataset, owners, partition }, { trained })
  if (files) {
    if (testImages)
      throw refusal(
        '--test-images',
        `got ${testImages}; allowed only with a data set. Of a folder, all images are tested`,
      )
    const usual = parseRunConfig({
      ...ofModel,
      dataset: 'own',
      classNames: files.found.classNames,
      ...(!needsBackbone && toOwnImageSettings(trained)),
    })
    const config = { ...usual, ...provenance.split }
    const names = checked(config.classNames)
    const { test, learned } = testExamplesOf(await files.source.load(config), provenance, config)
    const about =
      learned > 0
        ? `This is the folder of the model’s own run, so only its test images count: ${learned} others are left out.`
        : 'All images count as test images. If the model has learned from some of them, the result is too good.'
    return {
      test: { ...test, images: test.rows ?? test.images },
      names,
      notes: [...files.source.notes, about],
    }
  }
  const { config: usual } = await resolveFlags({
    ...ofModel,
    dataset,
    testImages: testImages?.toString(),
    dryRun: true,
  })
  const names = checked(resolveInputFormat(usual).classNames)
  if (String(resolveInputFormat(usual).imageShape) !== String(trained.imageShape))
    throw refusal(
      '--dataset',
      `got ${dataset}, with images of ${resolveInputFormat(usual).imageShape.join(' x ')}; allowed: ${trained.imageShape.join(' x ')}`,
    )
  const progress = createProgressLine('evaluate')
  const onProgress = ({ stage, fraction }: { stage: string; fraction: number }) =>
    progress.update(stage, fraction)
  const opened =
    usual.dataset === 'shapes10' ? shapes10 : await ensureDataset(usual.dataset, { onProgress })
  const config = { ...usual, testImages: testImages ?? opened.manifest.testRecords }
  const test: Examples = await loadEvaluationSet(opened, config)
  if (!needsBackbone) return { test, names, notes: [] }
  const { embed, close } = openEmbedder(
    {},
    createLocalDataAccess({ tell: progress.print }),
    test.labels.length,
  )
  const images = await embed(test.images, opened.manifest.imageShape, (fraction) =>
    onProgress({ stage: 'embedding', fraction }),
  ).finally(close)
  return { test: { ...test, images }, names, notes: [] }
}

function textOf({
  model,
  dataset,
  examples,
  accuracy,
  interval,
  balancedAccuracy,
  classes,
  confusion,
}: Awaited<ReturnType<typeof evaluated>>): string {
  const percent = (share: number | null) => (share === null ? '-' : `${(100 * share).toFixed(2)} %`)
  const matrix = alignColumns([
    ['', ...classes.map((_, label) => `${label}`)],
    ...confusion.map((row, label) => [
      `${truncateText(classes[label].name)} ${label}`,
      ...row.map(String),
    ]),
  ])
  return [
    `${model} on ${examples.toLocaleString('en-US')} test images of ${dataset}`,
    `accuracy ${percent(accuracy)} (95 % Wilson interval: ${interval.map(percent).join(' to ')}), balanced accuracy ${percent(balancedAccuracy)}`,
    '',
    ...alignColumns([
      ['class', 'images', 'recall', 'precision'],
      ...classes.map(({ name, support, recall, precision }) => [
        truncateText(name),
        `${support}`,
        percent(recall),
        percent(precision),
      ]),
    ]),
    '',
    ...(classes.length > MAX_SHOWN_CLASSES
      ? ['--json has the confusion matrix.']
      : ['confusion matrix: true classes in rows, predicted ones in columns', ...matrix]),
  ].join('\n')
}
