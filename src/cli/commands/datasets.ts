import path from 'node:path'
import { Argument, Command } from 'commander'
import {
  backbone,
  datasetFormats,
  getFileFormat,
  LabError,
  type PublishedDatasetName,
  publishedDatasetNames,
  speeches,
} from '../../engine/index.ts'
import { BACKBONE, ensureBackbone, prepareBackbone } from '../datasets/backbone.ts'
import { findFileDataset } from '../datasets/file-dataset.ts'
import { findLocalSource } from '../datasets/local-source.ts'
import { type DatasetProgress, ensureDataset, prepareDataset } from '../datasets/prepare-dataset.ts'
import { findUsualSource } from '../datasets/usual-source.ts'
import { withValueAliases } from '../flags/aliased-option.ts'
import { parseOneOf } from '../flags/flag-values.ts'
import { Interrupted, interruptSignal } from '../system/interrupt.ts'
import { datasetsFolder } from '../system/paths.ts'
import { progressLine } from '../system/progress.ts'

interface DatasetsOptions {
  from?: string
  part?: boolean
  skipChecksum?: boolean
  force?: boolean
}

const names = [...publishedDatasetNames, speeches.name, BACKBONE]

/** `lab datasets NAME`: prepares public/datasets/NAME. */
export function datasetsCommand(): Command {
  return new Command('datasets')
    .description(
      'Prepare a data set or the pretrained backbone: from a local copy, or by downloading the official files',
    )
    .addArgument(
      withValueAliases(
        'datasets',
        new Argument('<name>', 'data set').choices(names).argParser(parseOneOf(names)),
      ),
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
        name: PublishedDatasetName | typeof speeches.name | typeof BACKBONE,
        options: DatasetsOptions,
        command: Command,
      ) =>
        name === speeches.name
          ? getSpeeches(command)
          : name === BACKBONE
            ? preparePhotos(options)
            : prepare(name, options),
    )
}

async function getSpeeches(command: Command): Promise<void> {
  const given = command.options.find(
    (option) => command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (given)
    throw new LabError(
      'dataset',
      `${given.long}: does not go with ${speeches.name}, which always come from their npm package`,
    )
  progressLine(speeches.title).done(
    `ready (${(await ensureDataset(speeches.name)).manifest.source})`,
  )
}

async function preparePhotos({ from, force, part, skipChecksum }: DatasetsOptions): Promise<void> {
  if (part || skipChecksum)
    throw new LabError(
      'model',
      `${part ? '--part' : '--skip-checksum'}: does not go with the backbone, which must be the same everywhere`,
    )
  const line = progressLine(backbone.title)
  const signal = interruptSignal()
  const onProgress = ({ stage, fraction, detail }: DatasetProgress) =>
    line.update(stage, fraction, detail)
  const preparing =
    from || force
      ? prepareBackbone({ from, signal, onProgress })
      : ensureBackbone({ signal, onProgress })
  await preparing.catch((error) => Promise.reject(signal.aborted ? new Interrupted() : error))
  line.done(`ready (${backbone.credit})`)
}

async function prepare(name: PublishedDatasetName, options: DatasetsOptions): Promise<void> {
  const format = datasetFormats[name]
  const line = progressLine(format.title)
  const ready = await findFileDataset(datasetsFolder, name)
  if (ready && !options.force && !options.from) {
    line.done(`ready (${ready.manifest.source}); --force prepares it again`)
    return
  }
  const source = options.from
    ? await findLocalSource(format, path.resolve(options.from), options.part)
    : await findUsualSource(format)
  if (options.from && !source)
    throw new LabError(
      'dataset',
      `${path.resolve(options.from)}: no ${format.title} there; expected ${getFileFormat(format).describeExpectedFiles(format)}.`,
    )
  const startedAt = performance.now()
  const signal = interruptSignal()
  try {
    const manifest = await prepareDataset(format, {
      root: datasetsFolder,
      source,
      unlessThere: !options.force && !options.from,
      skipChecksum: options.skipChecksum,
      onProgress: ({ stage, fraction, detail }) => line.update(stage, fraction, detail),
      signal,
    })
    const train = manifest.trainClassCounts.reduce((sum, count) => sum + count, 0)
    line.done(
      `${train} training and ${manifest.testRecords} test images from ${manifest.source}, ${((performance.now() - startedAt) / 1000).toFixed(1)} s`,
    )
  } catch (error) {
    if (signal.aborted) throw new Interrupted()
    throw error
  }
}
