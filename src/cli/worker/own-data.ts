/* What `lab worker --dataset` brings to its room. The room's next run says how it is used, so here it is only read. */

import { concatBytes } from '@noble/hashes/utils.js'
import { ConfigError, pictureSizes, resolve, shown } from '../../engine/index.ts'
import type { TableWords } from '../../form/index.ts'
import type { OwnData } from '../../library/index.ts'
import { findUserFiles } from '../runs/user-data.ts'
import { choiceOf, readTables, TABLE, wishesOf } from '../tables/index.ts'

/** @throws ConfigError, LabError `dataset` */
export async function readOwnData(dataset: string, words: TableWords): Promise<OwnData> {
  const refuse = (allowed: string) => new ConfigError([{ field: '--dataset', message: `got ${shown(dataset)}; allowed: ${allowed}` }])
  if (dataset.startsWith(TABLE)) {
    const wishes = wishesOf(words)
    const [table, another] = await readTables(dataset.slice(TABLE.length), wishes)
    if (another) throw refuse('one table. Start a worker for each')
    // Checks the names in --types. The room chooses the target.
    const choice = choiceOf({ types: words.types, label: table.columns[0].name }, [table])
    return { modality: 'tabular', table, choice, notes: table.notes }
  }
  // In a room, each worker sets its test examples aside itself.
  const { source } = (await findUserFiles({ ...words, dataset, partition: 'iid', pipelineVersion: '6' })) ?? {}
  if (!source || source.modality === 'tabular') throw refuse('table:FILE, folder:PATH or texts:PATH. Published data sets come from the lab')
  const { modality, notes, classNames } = source
  const side = pictureSizes[1]
  const { parts } = await source.load(resolve(modality === 'images' ? { pictureSize: side } : {}, { data: source }).config)
  const all = concatBytes(...parts.map(({ images }) => images))
  if (modality === 'text') return { modality, notes, passages: all }
  const labels = parts.flatMap((part) => Array.from(part.labels, (label) => classNames[label]))
  const each = all.length / labels.length
  return {
    modality,
    notes,
    labels,
    pictures: labels.map((_, i) => ({ width: side, height: side, data: all.subarray(i * each, (i + 1) * each) })),
  }
}
