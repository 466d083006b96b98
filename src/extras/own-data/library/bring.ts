/*
 * Connects the data that a program passes to the library with the room that its tab has joined.
 * `updateAbout` publishes facts about this tab to the other tabs of the room.
 */

import { type ChosenTerms, type DataKind, isActive, type Tab } from '../../../cluster/index.ts'
import {
  modalities,
  PASSAGE_BYTES,
  roundDownCount,
  type TableLayout,
  toComparableName,
} from '../../../engine/index.ts'
import { toModelImage } from '../pipeline/scale.ts'
import { POOLED_SHAPE, sampleForStatistics } from '../pipeline/statistics.ts'
import { listImageIds, listPassageIds } from '../room/example-ids.ts'
import { toPublicImageCounts } from '../room/owners.ts'
import { getTableSums } from '../room/table-sums.ts'
import { createClassKey, nameClass } from '../room/taught-classes.ts'
import { auditSpellings, auditTable } from '../tables/audit.ts'
import type { OptionNames } from '../tables/table.ts'
import { buildOwnExamples, listDistinctLabels, type OwnData } from './data.ts'

export const getDataKind = ({ modality }: OwnData): DataKind =>
  modalities[modality].userData.presenceField

/**
 * Announces a program's data and its terms to its room: the schema of its table (columns, but no
 * cells), or the rounded number of its text passages or images. It adds classes
 * that the room lacks. Call it once the tab has joined.
 */
export async function announceOwnData(tab: Tab, data: OwnData, terms: ChosenTerms): Promise<void> {
  const { room, coordinator } = tab
  coordinator.terms.choose(getDataKind(data), terms)
  tab.offerExamples((config) => buildOwnExamples(data, config))
  if (data.modality === 'tabular') return getTableSums(tab).setTable(data.table)
  if (data.modality === 'text') {
    coordinator.terms.setData('passages', () => listPassageIds(data.passages))
    return coordinator.updateAbout({
      passages: roundDownCount(data.passages.length / PASSAGE_BYTES),
    })
  }
  coordinator.terms.setData('pictures', () =>
    listImageIds(data.images.map((image) => Uint8Array.from(image.data))),
  )
  getTableSums(tab).setImages(() =>
    sampleForStatistics(data.images).map((image) => toModelImage(image, POOLED_SHAPE)),
  )
  let countedClassesJson = '[]'
  const publishImageCounts = () => {
    const { classes } = coordinator.getState()
    if (JSON.stringify(classes) === countedClassesJson) return
    countedClassesJson = JSON.stringify(classes)
    const countImages = (name: string) =>
      data.labels.filter((label) => toComparableName(label) === toComparableName(name)).length
    const counts = classes.map(({ key, name }) => ({ key, count: countImages(name) }))
    coordinator.updateAbout({ pictures: toPublicImageCounts(counts) })
  }
  coordinator.subscribe(publishImageCounts)
  publishImageCounts()
  // In a locked room, such as a classroom, only the host decides which classes there are.
  if (room.getState().locked) return
  const hasClass = (name: string) =>
    coordinator
      .getState()
      .classes.some((other) => toComparableName(other.name) === toComparableName(name))
  for (const name of listDistinctLabels(data.labels))
    if (!hasClass(name))
      await nameClass(
        coordinator,
        createClassKey(coordinator.getState().classes, name),
        name,
      ).catch((error: unknown) => {
        const { run } = coordinator.getState()
        // The error is harmless if another tab has just added the class, or if a run is under way,
        // during which no class can be added.
        if (!hasClass(name) && !(run && isActive(run))) throw error
      })
}

/**
 * Returns the warnings about a tab's table. They need the table's layout (how its columns become
 * features), which the room agrees on before a run.
 */
export const auditOwnData = (
  tab: Tab,
  data: OwnData | null,
  layout: TableLayout | undefined,
  optionNames?: OptionNames,
): string[] =>
  layout && data?.modality === 'tabular'
    ? [
        ...auditSpellings(getTableSums(tab).tables.tabs, layout),
        ...auditTable(data.table, layout, optionNames),
      ]
    : []
