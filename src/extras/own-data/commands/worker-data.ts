/*
 * What `lab worker --dataset` brings to its room. The room's next run says how it is used, so here
 * it is only read.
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
import { auditOf, bring } from '../library/bring.ts'
import type { OwnData } from '../library/data.ts'
import type { TableFlagValues } from '../tables/table-flags.ts'
import { addCellFlags, choiceOf, refuseTableFlags, TABLE, wishesOf } from './tables/choice.ts'
import { readTables } from './tables/files.ts'
import { findUserFiles } from './user-data.ts'

export const addWorkerFlags = (command: Command): Command =>
  addCellFlags(
    command.option(
      '--dataset <place>',
      'data of your own, which stays on this machine: table:FILE, folder:PATH or texts:PATH',
    ),
  )

/** As `worker.open` of a CommandExtra. */
export async function openWorkerData(
  { dataset, count, ...flags }: Record<string, unknown>,
  say: (sentence: string) => void,
) {
  const { join, name, cores, backend, state, ...words } = flags
  if (dataset === undefined) {
    refuseTableFlags(words)
    return null
  }
  if (count !== 1)
    throw new ConfigError([
      {
        field: '--count',
        message: `got ${count}; allowed with --dataset: 1, because the data is one owner's`,
      },
    ])
  const data = await readOwnData(String(dataset), words)
  for (const note of data.notes) say(note)
  let brought: Promise<void> | undefined
  let audited = ''
  return (tab: Tab, log: (sentence: string) => void) => {
    brought ??= bring(tab, data)
    const { run } = tab.coordinator.getState()
    if (run && run.config.table !== audited) {
      audited = run.config.table
      for (const warning of auditOf(tab, data, resolveInputFormat(run.config).layout)) log(warning)
    }
    return brought
  }
}

/** @throws ConfigError, LabError `dataset` */
async function readOwnData(dataset: string, words: TableFlagValues): Promise<OwnData> {
  const refuse = (allowed: string) =>
    new ConfigError([
      { field: '--dataset', message: `got ${quoteValue(dataset)}; allowed: ${allowed}` },
    ])
  if (dataset.startsWith(TABLE)) {
    const wishes = wishesOf(words)
    const [table, another] = await readTables(dataset.slice(TABLE.length), wishes)
    if (another) throw refuse('one table. Start a worker for each')
    // Checks the names in --types. The room chooses the target.
    const choice = choiceOf({ types: words.types, label: table.columns[0].name }, [table])
    return { modality: 'tabular', table, choice, notes: table.notes }
  }
  // In a room, each worker sets its test examples aside itself.
  const { source } =
    (await findUserFiles({ ...words, dataset, partition: 'iid', pipelineVersion: '6' })) ?? {}
  if (!source || source.modality === 'tabular')
    throw refuse('table:FILE, folder:PATH or texts:PATH. Published data sets come from the lab')
  const { modality, notes, classNames } = source
  const side = ownImageSizes[1]
  const { parts } = await source.load(
    resolveConfig(modality === 'images' ? { pictureSize: side, imageStatistics: 'cifar10' } : {}, {
      data: source,
    }).config,
  )
  const all = concatBytes(...parts.map(({ images }) => images))
  if (modality === 'text') return { modality, notes, passages: all }
  const labels = parts.flatMap((part) => Array.from(part.labels, (label) => classNames[label]))
  const each = all.length / labels.length
  return {
    modality,
    notes,
    labels,
    pictures: labels.map((_, i) => ({
      width: side,
      height: side,
      data: all.subarray(i * each, (i + 1) * each),
    })),
  }
}
