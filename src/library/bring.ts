import { isActive, keyFor, type Tab } from '../cluster/index.ts'
import { auditSpellings, auditTable, type Controls, foldedName, PASSAGE_BYTES, type TableLayout } from '../engine/index.ts'
import { classesAmong, type OwnData } from './data.ts'

/** Tells a room what a tab without a page has: the outline of its table, or how many passages or images of each class. Call it once the tab has joined. */
export async function bring({ room, coordinator, tables }: Tab, data: OwnData): Promise<void> {
  if (data.modality === 'tabular') return tables.bring(data.table)
  if (data.modality === 'text') return coordinator.say({ passages: data.passages.length / PASSAGE_BYTES })
  let counted = '[]'
  const count = () => {
    const { classes } = coordinator.getState()
    if (JSON.stringify(classes) === counted) return
    counted = JSON.stringify(classes)
    const countOf = (name: string) => data.labels.filter((label) => foldedName(label) === foldedName(name)).length
    coordinator.say({ pictures: classes.map(({ key, name }) => ({ key, count: countOf(name) })) })
  }
  coordinator.subscribe(count)
  count()
  // In a class, the teacher says which classes there are.
  if (room.getState().locked) return
  const hasClass = (name: string) => coordinator.getState().classes.some((other) => foldedName(other.name) === foldedName(name))
  for (const name of classesAmong(data.labels))
    if (!hasClass(name))
      await coordinator.nameClass(keyFor(coordinator.getState().classes, name), name).catch((error: unknown) => {
        const { run } = coordinator.getState()
        // Another tab has just added it, or a run is under way, for which no class can be added.
        if (!hasClass(name) && !(run && isActive(run))) throw error
      })
}

/** Warnings about what a tab has brought, which can be given once its room has said what is predicted from what. */
export const auditOf = ({ tables }: Tab, data: OwnData | null, layout: TableLayout | undefined, controls?: Controls): string[] =>
  layout && data?.modality === 'tabular' ? [...auditSpellings(tables.tables.tabs, layout), ...auditTable(data.table, layout, controls)] : []
