import { isActive, type Tab } from '../../../cluster/index.ts'
import { foldName, PASSAGE_BYTES, type TableLayout } from '../../../engine/index.ts'
import { tableSumsOf } from '../room/table-sums.ts'
import { keyFor, nameClass } from '../room/taught-classes.ts'
import { auditSpellings, auditTable } from '../tables/audit.ts'
import type { OptionNames } from '../tables/table.ts'
import { classesAmong, examplesFor, type OwnData } from './data.ts'

/**
 * Tells a room what a tab without a page has: the outline of its table, or how many passages or
 * images of each class. Call it once the tab has joined.
 */
export async function bring(tab: Tab, data: OwnData): Promise<void> {
  const { room, coordinator } = tab
  tab.offerExamples((config) => examplesFor(data, config))
  if (data.modality === 'tabular') return tableSumsOf(tab).bring(data.table)
  if (data.modality === 'text')
    return coordinator.updateAbout({ passages: data.passages.length / PASSAGE_BYTES })
  let counted = '[]'
  const count = () => {
    const { classes } = coordinator.getState()
    if (JSON.stringify(classes) === counted) return
    counted = JSON.stringify(classes)
    const countOf = (name: string) =>
      data.labels.filter((label) => foldName(label) === foldName(name)).length
    coordinator.updateAbout({
      pictures: classes.map(({ key, name }) => ({ key, count: countOf(name) })),
    })
  }
  coordinator.subscribe(count)
  count()
  // In a class, the teacher says which classes there are.
  if (room.getState().locked) return
  const hasClass = (name: string) =>
    coordinator.getState().classes.some((other) => foldName(other.name) === foldName(name))
  for (const name of classesAmong(data.labels))
    if (!hasClass(name))
      await nameClass(coordinator, keyFor(coordinator.getState().classes, name), name).catch(
        (error: unknown) => {
          const { run } = coordinator.getState()
          // Another tab has just added it, or a run is under way, for which no class can be added.
          if (!hasClass(name) && !(run && isActive(run))) throw error
        },
      )
}

/**
 * Warnings about what a tab has brought, which can be given once its room has said what is
 * predicted from what.
 */
export const auditOf = (
  tab: Tab,
  data: OwnData | null,
  layout: TableLayout | undefined,
  controls?: OptionNames,
): string[] =>
  layout && data?.modality === 'tabular'
    ? [
        ...auditSpellings(tableSumsOf(tab).tables.tabs, layout),
        ...auditTable(data.table, layout, controls),
      ]
    : []
