/*
 * Up to release 0.5.0, a kept run on own data had some of the user's images, and texts that its
 * model had written. They are moved to an item of their own, where the user can see and delete
 * them.
 */

import { type Examples, type ImageShape, resolveRawDataFormat } from '../../../engine/index.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { ArchivedRun } from './archive.ts'

/** What one run had stored of the user's data. */
export interface EarlierExamples {
  imageShape: ImageShape
  classNames: readonly string[]
  imageSets: Examples[]
  texts: string[]
}

/** Returns the user's examples in a run, or null if it has none. */
export function findEarlierExamples(
  run: ArchivedRun,
  insight: RecordedInsight,
): EarlierExamples | null {
  // The workers of a tab share one object for their strip of test images.
  const allSets = new Set([...insight.pictures.values()].flatMap(({ own, strip }) => [own, strip]))
  const imageSets = [...allSets].filter(({ labels }) => labels.length > 0)
  const samples = insight.texts ?? []
  const texts = samples.flatMap(({ own, averaged }) =>
    own === null ? [averaged] : [averaged, own],
  )
  if (imageSets.length === 0 && texts.length === 0) return null
  const { imageShape, classNames } = resolveRawDataFormat(run.config)
  return { imageShape, classNames, imageSets, texts }
}
