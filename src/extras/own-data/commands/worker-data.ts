/*
 * Reads the data with which `lab worker --dataset` joins a room. The room's next run decides how it
 * is used.
 */

import { concatBytes } from '@noble/hashes/utils.js'
import { type Command, Option } from 'commander'
import { createNumberParser } from '../../../cli/flags/flag-values.ts'
import { type About, defaultTerms, epsilonRange, type Tab } from '../../../cluster/index.ts'
import {
  ConfigError,
  ownImageSizes,
  quoteValue,
  resolveConfig,
  resolveInputFormat,
} from '../../../engine/index.ts'
import { toFlag } from '../../../library/index.ts'
import { announceOwnData, auditOwnData } from '../library/bring.ts'
import type { OwnData } from '../library/data.ts'
import { parseTerms } from '../library/terms.ts'
import type { TableFlagValues } from '../tables/table-flags.ts'
import {
  addCellFlags,
  parseReadOptions,
  refuseTableFlags,
  resolveColumnChoice,
  TABLE_PREFIX,
} from './tables/choice.ts'
import { readTables } from './tables/files.ts'
import { findUserFiles } from './user-data.ts'

const createSwitch = (flag: string, help: string) =>
  new Option(`${flag} [boolean]`, help).choices(['true', 'false'])

/** Adds `--dataset`, the terms of that data, and the flags that say how a table's cells are read. */
export const addWorkerFlags = (command: Command): Command =>
  addCellFlags(
    command
      .option(
        '--dataset <place>',
        'data of your own, which stays on this machine: table:FILE, folder:PATH or texts:PATH',
      )
      .addOption(
        createSwitch(
          '--secure-aggregation',
          'the data trains only with secure aggregation among three devices or more (default: true)',
        ),
      )
      .addOption(
        createSwitch('--differential-privacy', 'the data trains only with differential privacy'),
      )
      .option(
        '--max-epsilon <number>',
        `the largest epsilon of all runs on the data together; implies --differential-privacy (default: ${defaultTerms.maxEpsilon})`,
        createNumberParser('--max-epsilon', epsilonRange),
      ),
  )

/** A switch without a value is on. */
const readSwitch = (value: unknown) => (value === undefined ? undefined : value !== 'false')

/**
 * Reads the worker's data. Returns a function for its tab that announces the data to the room on
 * the first call, and logs warnings whenever a run has a new table layout.
 */
export async function openWorkerData(
  { dataset, count: workerCount, ...flags }: Record<string, unknown>,
  printNote: (sentence: string) => void,
) {
  // The worker's own flags are taken out, so that only those for tables remain.
  const { join, name, cores, backend, state, ...dataFlags } = flags
  const { secureAggregation, differentialPrivacy, maxEpsilon, ...tableFlags } = dataFlags
  const givenTerms = {
    secureAggregation: readSwitch(secureAggregation),
    differentialPrivacy: readSwitch(differentialPrivacy),
    maxEpsilon,
  }
  const terms = parseTerms(givenTerms, toFlag)
  if (dataset === undefined) {
    const [termName, value] =
      Object.entries(givenTerms).find(([, value]) => value !== undefined) ?? []
    if (termName)
      throw new ConfigError([
        {
          field: toFlag(termName),
          message: `got ${value}; allowed only with --dataset, whose terms it sets`,
        },
      ])
    refuseTableFlags(tableFlags)
    return null
  }
  if (workerCount !== 1)
    throw new ConfigError([
      {
        field: '--count',
        message: `got ${workerCount}; allowed with --dataset: 1, because the data is one owner's`,
      },
    ])
  const data = await readOwnData(String(dataset), tableFlags)
  for (const note of data.notes) printNote(note)
  let announcement: Promise<void> | undefined
  let checkedLayoutJson = ''
  let loggedRefusal: About['declined'] = null
  return (tab: Tab, log: (sentence: string) => void) => {
    announcement ??= announceOwnData(tab, data, terms)
    const { declined } = tab.coordinator.terms.getState()
    if (declined && declined !== loggedRefusal)
      log(
        `This worker has declined, because ${declined.reason}. ${toFlag(declined.term)} sets this term.`,
      )
    loggedRefusal = declined
    const { run } = tab.coordinator.getState()
    if (run && run.config.table !== checkedLayoutJson) {
      checkedLayoutJson = run.config.table
      for (const warning of auditOwnData(tab, data, resolveInputFormat(run.config).layout))
        log(warning)
    }
    return announcement
  }
}

/** @throws ConfigError, LabError `dataset` */
async function readOwnData(dataset: string, tableFlags: TableFlagValues): Promise<OwnData> {
  const createError = (allowed: string) =>
    new ConfigError([
      { field: '--dataset', message: `got ${quoteValue(dataset)}; allowed: ${allowed}` },
    ])
  if (dataset.startsWith(TABLE_PREFIX)) {
    const readOptions = parseReadOptions(tableFlags)
    const [table, secondTable] = await readTables(dataset.slice(TABLE_PREFIX.length), readOptions)
    if (secondTable) throw createError('one table. Start a worker for each')
    // This checks the names in --types. The label is a placeholder, because the room chooses the
    // target.
    const choice = resolveColumnChoice({ types: tableFlags.types, label: table.columns[0].name }, [
      table,
    ])
    return { modality: 'tabular', table, choice, notes: table.notes }
  }
  // A train/test split in the files is ignored, because in a room each worker
  // holds out its own test examples.
  const { source } =
    (await findUserFiles({ ...tableFlags, dataset, partition: 'iid', testSplit: 'pooled' })) ?? {}
  if (!source || source.modality === 'tabular')
    throw createError(
      'table:FILE, folder:PATH or texts:PATH. Published data sets come from the lab',
    )
  const { modality, notes, classNames } = source
  // The larger of the two sizes in which the user's images are stored.
  const side = ownImageSizes[1]
  const { parts } = await source.load(
    resolveConfig(modality === 'images' ? { imageSize: side, imageStatistics: 'cifar10' } : {}, {
      data: source,
    }).config,
  )
  // `images` holds the bytes of any kind of example, including passages of text.
  const bytes = concatBytes(...parts.map(({ images }) => images))
  if (modality === 'text') return { modality, notes, passages: bytes }
  const labels = parts.flatMap((part) => Array.from(part.labels, (label) => classNames[label]))
  const bytesPerImage = bytes.length / labels.length
  return {
    modality,
    notes,
    labels,
    images: labels.map((_, i) => ({
      width: side,
      height: side,
      data: bytes.subarray(i * bytesPerImage, (i + 1) * bytesPerImage),
    })),
  }
}
