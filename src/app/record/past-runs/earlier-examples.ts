/*
 * Up to release 0.5.0, a kept run on own data had some of the user's images, and texts that its
 * model had written. They are moved to a database of their own, where the user can see and delete
 * them.
 */

import { type DBSchema, openDB } from 'idb'
import { type Examples, type ImageShape, resolveRawDataFormat } from '../../../engine/index.ts'
import { createLazyConnection } from '../../base/database.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { ArchivedRun } from './archive.ts'

/** What one run had stored of the user's data. */
export interface EarlierExamples {
  runId: string
  runName: string
  imageShape: ImageShape
  classNames: readonly string[]
  imageSets: Examples[]
  texts: string[]
}

interface Schema extends DBSchema {
  runs: { key: string; value: EarlierExamples }
}

const getDatabase = createLazyConnection((terminated) =>
  openDB<Schema>('tabswarm-earlier-examples', 1, {
    upgrade: (newDatabase) => void newDatabase.createObjectStore('runs', { keyPath: 'runId' }),
    terminated,
  }),
)

/** Stores a copy of the user's examples in a run, if it has any. */
export async function keepEarlierExamples(
  run: ArchivedRun,
  insight: RecordedInsight,
): Promise<void> {
  const examples = findExamples(run, insight)
  if (examples) await (await getDatabase()).put('runs', examples)
}

function findExamples(run: ArchivedRun, insight: RecordedInsight): EarlierExamples | null {
  // The workers of a tab share one object for their strip of test images.
  const allSets = new Set([...insight.pictures.values()].flatMap(({ own, strip }) => [own, strip]))
  const imageSets = [...allSets].filter(({ labels }) => labels.length > 0)
  const samples = insight.texts ?? []
  const texts = samples.flatMap(({ own, averaged }) =>
    own === null ? [averaged] : [averaged, own],
  )
  if (imageSets.length === 0 && texts.length === 0) return null
  const { imageShape, classNames } = resolveRawDataFormat(run.config)
  return { runId: run.id, runName: run.name, imageShape, classNames, imageSets, texts }
}

export const listEarlierExamples = async (): Promise<EarlierExamples[]> =>
  (await getDatabase()).getAll('runs')

export const deleteEarlierExamples = async (): Promise<void> => (await getDatabase()).clear('runs')
