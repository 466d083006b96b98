/*
 * The partition of a past run as JSON, which `--partition FILE` and other frameworks read. It is
 * worked out anew from the run's settings.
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
import { refuseOwners, runOfFolder } from '../../own-data/commands/images/run-of-folder.ts'
import { deal } from '../../own-data/pipeline/deal.ts'

/** Where a run's own images are, which no file of the run says. */
type Place = { dataset?: string; owners?: string }

const MAX_CONFIG_BYTES = 1_000_000
const refusal = (field: string, message: string) => new ConfigError([{ field, message }])

/** @param run its folder @throws ConfigError, LabError */
export async function partitionJson(run: string, place: Place): Promise<string> {
  const file = path.join(run, 'config.json')
  const stored = await readTextFile(file, MAX_CONFIG_BYTES)
    .then(parseJsonText)
    .catch((error: unknown) => {
      throw error instanceof TextError
        ? refusal(
            'lab export',
            `got ${quoteValue(run)}, whose config.json ${error.message}; allowed with --partition: the folder of a run`,
          )
        : error
    })
  const config = readPastConfig(stored)
  const shards = findUserData(config)
    ? await ofOwnImages(config, file, place)
    : await ofDataset(config, run, place)
  return `{\n${shards.map((indices, rank) => `  "${rank}": ${JSON.stringify(indices)}`).join(',\n')}\n}\n`
}

async function ofDataset(config: RunConfig, run: string, place: Place): Promise<number[][]> {
  refuseOwners(place)
  if ((place.dataset ?? config.dataset) !== config.dataset)
    throw refusal(
      '--dataset',
      `got ${quoteValue(place.dataset)}; allowed: ${config.dataset}, the data set of the run`,
    )
  const progress = createProgressLine('export')
  const dataset =
    config.dataset === 'shapes10'
      ? shapes10
      : await ensureDataset(config.dataset, {
          onProgress: ({ stage, fraction }) => progress.update(stage, fraction),
        })
  for (const warning of await listOrderWarnings(dataset, run))
    process.stderr.write(`warning: ${warning}\n`)
  return listPartitionRecords(dataset, await getRunPartition(dataset, config))
}

/** The indices count in the order of the copy that is here now. */
export async function listOrderWarnings(dataset: Dataset, run: string): Promise<string[]> {
  const { name, title } = dataset.manifest
  const { orderChecksum } = await identifyDatasetCopy(dataset)
  const summary = await readRunSummary(run).catch(logIgnored('storage', 'reading a summary'))
  const ofRun = summary?.datasetCopy?.orderChecksum ?? orderChecksum
  const warnings = [
    describeUnofficialOrder(name, orderChecksum),
    ofRun !== orderChecksum &&
      `The run has read a copy of ${title} in another order (order checksum ${ofRun}, here ${orderChecksum}), so these are not the shards on which it has trained.`,
  ]
  return warnings.flatMap((warning) => warning || [])
}

async function ofOwnImages(config: RunConfig, file: string, place: Place): Promise<number[][]> {
  if (config.dataset !== 'own')
    throw refusal(
      '--partition',
      `got a run on own ${getDataNouns(config.dataset).data}; allowed: runs on a data set or on own images`,
    )
  const files = await runOfFolder({ ...place, config: file })
  if (!files)
    throw refusal(
      '--dataset',
      `got ${quoteValue(place.dataset)}; allowed: folder:PATH, with the images of the run`,
    )
  // Embeddings have no part in how images are dealt.
  const { indices, provenance } = deal(
    await files.source.load({ ...config, startFrom: 'scratch' }),
    config,
  )
  const model = path.join(path.dirname(file), MODEL_FILE)
  const known = existsSync(model)
    ? (await readTrainedModelFile(model)).provenance?.fingerprint
    : undefined
  if (known === undefined)
    process.stderr.write('The run has left no record of its images, so these must be the same.\n')
  else if (known !== provenance.fingerprint)
    throw refusal(
      '--dataset',
      `got ${quoteValue(place.dataset)}, whose images differ from those of the run; allowed: the same ones`,
    )
  return indices()
}
