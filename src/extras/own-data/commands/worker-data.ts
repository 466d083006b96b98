/*
 * Reads the data with which `lab worker --dataset` joins a room. The room's next run decides how it
 * is used.
 */

import { concatBytes } from '@noble/hashes/utils.js'
import type { Command } from 'commander'
import type { Tab } from '../../../cluster/index.ts'
import {
  ConfigError,
  ownImageSizes,
  quoteValue,
  resolveConfig,
  resolveInputFormat,
} from '../../../engine/index.ts'
import { announceOwnData, auditOwnData } from '../library/bring.ts'
import type { OwnData } from '../library/data.ts'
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

/** Adds `--dataset`, and the flags that say how the cells of a table are read. */
export const addWorkerFlags = (command: Command): Command =>
  addCellFlags(
    command.option(
      '--dataset <place>',
      'data of your own, which stays on this machine: table:FILE, folder:PATH or texts:PATH',
    ),
  )

/**
 * Reads the worker's data. Returns a function for its tab that announces the data to the room on
 * the first call, and logs warnings whenever a run has a new table layout.
 */
export async function openWorkerData(
  { dataset, count: workerCount, ...flags }: Record<string, unknown>,
  printNote: (sentence: string) => void,
) {
  // The worker's own flags are taken out, so that only those for tables remain.
  const { join, name, cores, backend, state, ...tableFlags } = flags
  if (dataset === undefined) {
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
  return (tab: Tab, log: (sentence: string) => void) => {
    announcement ??= announceOwnData(tab, data)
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
