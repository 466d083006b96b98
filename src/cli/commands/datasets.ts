/*
 * `lab datasets NAME` downloads or finds a data set, or the pretrained backbone (DINOv2), and
 * converts it into the files under public/datasets/NAME that workers read.
 */

import path from 'node:path'
import { Argument, Command } from 'commander'
import {
  backbone,
  getFileFormat,
  LabError,
  type PublishedDatasetName,
  publishedDatasetNames,
  publishedDatasets,
  speeches,
} from '../../engine/index.ts'
import { ensureBackbone, prepareBackbone } from '../datasets/backbone.ts'
import { findExistingCopy } from '../datasets/existing-copy.ts'
import { findFileDataset } from '../datasets/file-dataset.ts'
import { findLocalSource } from '../datasets/local-source.ts'
import { type DatasetProgress, ensureDataset, prepareDataset } from '../datasets/prepare-dataset.ts'
import { createNameParser } from '../flags/flag-values.ts'
import { createInterruptSignal, Interrupted } from '../system/interrupt.ts'
import { datasetsFolder } from '../system/paths.ts'
import { createProgressLine } from '../system/progress.ts'

interface DatasetsOptions {
  from?: string
  /** Accepts files with any number of images, and other data sets in the same format. */
  part?: boolean
  skipChecksum?: boolean
  force?: boolean
}

const preparableNames = [...publishedDatasetNames, speeches.name, 'backbone']

export function createDatasetsCommand(): Command {
  return new Command('datasets')
    .description(
      'Prepare a data set or the pretrained backbone: from a local copy, or by downloading the official files',
    )
    .addArgument(
      new Argument('<name>', 'data set')
        .choices(preparableNames)
        .argParser(createNameParser(preparableNames)),
    )
    .option(
      '--from <file-or-folder>',
      'official archive, or the folder with the official files, or a folder that contains one (CIFAR: binary or Python version, or the Parquet files of Hugging Face)',
    )
    .option(
      '--part',
      'accept files with any number of images, and other data sets in the same format',
    )
    .option('--skip-checksum', 'accept an archive that was packed again')
    .option('--force', 'prepare again, even if already done')
    .action(
      (
        name: PublishedDatasetName | typeof speeches.name | 'backbone',
        options: DatasetsOptions,
        command: Command,
      ) => {
        if (name === speeches.name) return runForSpeeches(command)
        if (name === 'backbone') return runForBackbone(options)
        return runForPublishedDataset(name, options)
      },
    )
}

/** Prepares the text data set `speeches`, to which none of the options apply. */
async function runForSpeeches(command: Command): Promise<void> {
  const givenOption = command.options.find(
    (option) => command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (givenOption)
    throw new LabError(
      'dataset',
      `${givenOption.long}: does not go with ${speeches.name}, which always come from their npm package`,
    )
  createProgressLine(speeches.title).finish(
    `ready (${(await ensureDataset(speeches.name)).manifest.source})`,
  )
}

async function runForBackbone({ from, force, part, skipChecksum }: DatasetsOptions): Promise<void> {
  if (part || skipChecksum)
    throw new LabError(
      'model',
      `${part ? '--part' : '--skip-checksum'}: does not go with the backbone, which must be the same everywhere`,
    )
  const progressLine = createProgressLine(backbone.title)
  const signal = createInterruptSignal()
  const onProgress = ({ stage, fraction, detail }: DatasetProgress) =>
    progressLine.update(stage, fraction, detail)
  const preparation =
    from || force
      ? prepareBackbone({ from, signal, onProgress })
      : ensureBackbone({ signal, onProgress })
  await preparation.catch((error) => Promise.reject(signal.aborted ? new Interrupted() : error))
  progressLine.finish(`ready (${backbone.credit})`)
}

async function runForPublishedDataset(
  name: PublishedDatasetName,
  options: DatasetsOptions,
): Promise<void> {
  const dataset = publishedDatasets[name]
  const progressLine = createProgressLine(dataset.title)
  const existingDataset = await findFileDataset(datasetsFolder, name)
  if (existingDataset && !options.force && !options.from) {
    progressLine.finish(`ready (${existingDataset.manifest.source}); --force prepares it again`)
    return
  }
  const source = options.from
    ? await findLocalSource(dataset, path.resolve(options.from), options.part)
    : await findExistingCopy(dataset)
  if (options.from && !source)
    throw new LabError(
      'dataset',
      `${path.resolve(options.from)}: no ${dataset.title} there; expected ${getFileFormat(dataset).describeExpectedFiles(dataset)}.`,
    )
  const startedAtMs = performance.now()
  const signal = createInterruptSignal()
  try {
    const manifest = await prepareDataset(dataset, {
      root: datasetsFolder,
      source,
      keepsExisting: !options.force && !options.from,
      skipChecksum: options.skipChecksum,
      onProgress: ({ stage, fraction, detail }) => progressLine.update(stage, fraction, detail),
      signal,
    })
    const trainCount = manifest.trainClassCounts.reduce((sum, count) => sum + count, 0)
    progressLine.finish(
      `${trainCount} training and ${manifest.testRecords} test images from ${manifest.source}, ${((performance.now() - startedAtMs) / 1000).toFixed(1)} s`,
    )
  } catch (error) {
    if (signal.aborted) throw new Interrupted()
    throw error
  }
}
