/*
 * Exports the partition of a past run as JSON, which `--partition FILE` and other frameworks read.
 * It is computed again from the run's settings.
 */

import { existsSync } from 'node:fs'
import path from 'node:path'
import { ensureDataset } from '../../../cli/datasets/prepare-dataset.ts'
import { MODEL_FILE, readRunSummary } from '../../../cli/runs/results.ts'
import { createProgressLine } from '../../../cli/system/progress.ts'
import { readTextFile, readTrainedModelFile } from '../../../cli/system/read-files.ts'
import { identifyDatasetCopy } from '../../../cluster/index.ts'
import {
  ConfigError,
  type Dataset,
  describeUnofficialOrder,
  findUserData,
  getDataNouns,
  getRunPartition,
  listPartitionRecords,
  logIgnored,
  parseJsonText,
  quoteValue,
  type RunConfig,
  readPastConfig,
  shapes10,
  TextError,
} from '../../../engine/index.ts'
import {
  openFolderDataset,
  refuseOwnersFlag,
} from '../../own-data/commands/images/folder-dataset.ts'
import { partitionExamples } from '../../own-data/pipeline/partition-examples.ts'

/** The flags that locate a run's own images, which no file of the run records. */
type UserDataFlags = { dataset?: string; owners?: string }

const MAX_CONFIG_BYTES = 1_000_000
const createFieldError = (field: string, message: string) => new ConfigError([{ field, message }])

/**
 * Returns the indices of each worker's examples as JSON.
 * @param runFolder the run's folder
 * @throws ConfigError, LabError
 */
export async function exportPartitionJson(
  runFolder: string,
  dataFlags: UserDataFlags,
): Promise<string> {
  const configPath = path.join(runFolder, 'config.json')
  const storedConfig = await readTextFile(configPath, MAX_CONFIG_BYTES)
    .then(parseJsonText)
    .catch((error: unknown) => {
      throw error instanceof TextError
        ? createFieldError(
            'lab export',
            `got ${quoteValue(runFolder)}, whose config.json ${error.message}; allowed with --partition: the folder of a run`,
          )
        : error
    })
  const config = readPastConfig(storedConfig)
  const shards = findUserData(config)
    ? await listOwnImageShards(config, configPath, dataFlags)
    : await listDatasetShards(config, runFolder, dataFlags)
  return `{\n${shards.map((indices, rank) => `  "${rank}": ${JSON.stringify(indices)}`).join(',\n')}\n}\n`
}

async function listDatasetShards(
  config: RunConfig,
  runFolder: string,
  dataFlags: UserDataFlags,
): Promise<number[][]> {
  refuseOwnersFlag(dataFlags)
  if ((dataFlags.dataset ?? config.dataset) !== config.dataset)
    throw createFieldError(
      '--dataset',
      `got ${quoteValue(dataFlags.dataset)}; allowed: ${config.dataset}, the data set of the run`,
    )
  const progress = createProgressLine('export')
  const dataset =
    config.dataset === 'shapes10'
      ? shapes10
      : await ensureDataset(config.dataset, {
          onProgress: ({ stage, fraction }) => progress.update(stage, fraction),
        })
  for (const warning of await listOrderWarnings(dataset, runFolder))
    process.stderr.write(`warning: ${warning}\n`)
  return listPartitionRecords(dataset, await getRunPartition(dataset, config))
}

/**
 * The exported indices refer to the local copy of a data set. Returns warnings if that copy has
 * another order than the official one, or than the copy that the run used.
 */
export async function listOrderWarnings(dataset: Dataset, runFolder: string): Promise<string[]> {
  const { name, title } = dataset.manifest
  const { orderChecksum } = await identifyDatasetCopy(dataset)
  const summary = await readRunSummary(runFolder).catch(logIgnored('storage', 'reading a summary'))
  const runChecksum = summary?.datasetCopy?.orderChecksum ?? orderChecksum
  const warnings = [
    describeUnofficialOrder(name, orderChecksum),
    runChecksum !== orderChecksum &&
      `The run has read a copy of ${title} in another order (order checksum ${runChecksum}, here ${orderChecksum}), so these are not the shards on which it has trained.`,
  ]
  return warnings.flatMap((warning) => warning || [])
}

async function listOwnImageShards(
  config: RunConfig,
  configPath: string,
  dataFlags: UserDataFlags,
): Promise<number[][]> {
  if (config.dataset !== 'own')
    throw createFieldError(
      '--partition',
      `got a run on own ${getDataNouns(config.dataset).data}; allowed: runs on a data set or on own images`,
    )
  const userFiles = await openFolderDataset({ ...dataFlags, config: configPath })
  if (!userFiles)
    throw createFieldError(
      '--dataset',
      `got ${quoteValue(dataFlags.dataset)}; allowed: folder:PATH, with the images of the run`,
    )
  // The partition does not depend on embeddings, so none are computed.
  const { getIndices, provenance } = partitionExamples(
    await userFiles.source.load({ ...config, startFrom: 'scratch' }),
    config,
  )
  const modelPath = path.join(path.dirname(configPath), MODEL_FILE)
  const runFingerprint = existsSync(modelPath)
    ? (await readTrainedModelFile(modelPath)).provenance?.fingerprint
    : undefined
  if (runFingerprint === undefined)
    process.stderr.write('The run has left no record of its images, so these must be the same.\n')
  else if (runFingerprint !== provenance.fingerprint)
    throw createFieldError(
      '--dataset',
      `got ${quoteValue(dataFlags.dataset)}, whose images differ from those of the run; allowed: the same ones`,
    )
  return getIndices()
}
