/*
 * Keeps the lessons that a teacher writes in the browser's database. Each *draft* is an item of its
 * own, so beginning a lesson never replaces another. The composer edits one draft at a time, and
 * tabs that edit the same draft follow each other.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { TabMemory } from '../../../app/api/base.ts'
import { offerUndo, SavedItems } from '../../../app/api/lab.ts'
import type { Lesson } from '../../../app/api/lessons.ts'
import { logIgnored } from '../../../engine/index.ts'
import { moveEarlierDraft } from '../earlier-keys.ts'
import { syncWithItem } from '../sync-with-item.ts'
import {
  type Composition,
  EMPTY_COMPOSITION,
  readStoredComposition,
  toComposition,
  toStoredComposition,
  useComposition,
} from './composition.ts'
import { composerTexts } from './texts.ts'

export const savedDrafts = new SavedItems<Composition>('lesson')
export const openDraftKey = new TabMemory<string>('lessonDraft')

let stopSyncing = () => {}
let initialOpening: Promise<void> | undefined

const putDraft = (key: string, storedComposition: Composition) =>
  savedDrafts.put(key, storedComposition.title.trim() || composerTexts.untitled, storedComposition)

/** On the first call, opens the draft that this tab had before a reload, or else the newest one. */
export function openInitialDraft(): Promise<void> {
  initialOpening ??= moveEarlierDraft(putDraft)
    .catch(logIgnored('storage', 'moving the lesson of an earlier release'))
    .then(async () => openDraft(openDraftKey.get() ?? (await savedDrafts.list()).at(0)?.key))
  return initialOpening
}

/** Opens a draft, or an empty one if it does not exist. */
export async function openDraft(key: string | undefined): Promise<void> {
  const storedComposition = key && (await savedDrafts.get(key))
  if (key && storedComposition) editDraft(key, readStoredComposition(storedComposition))
  else editEmptyDraft()
}

/** An empty draft is saved with its first change. */
const editEmptyDraft = () => editDraft(bytesToHex(randomBytes(8)), EMPTY_COMPOSITION)

function editDraft(key: string, composition: Composition): void {
  stopSyncing()
  openDraftKey.set(key)
  useComposition.setState(composition, true)
  stopSyncing = syncWithItem(useComposition, {
    items: savedDrafts,
    key,
    save: (changedComposition) => putDraft(key, toStoredComposition(changedComposition)),
    toState: readStoredComposition,
    // Writing on under the same key would replace the draft in the trash.
    onDeleted: editEmptyDraft,
  })
}

/** Begins another draft, which is empty or a copy of a lesson. Can be undone. */
export function startDraft(template?: Lesson): void {
  const previousKey = openDraftKey.get()
  const previousComposition = useComposition.getState()
  editEmptyDraft()
  if (template) useComposition.setState(toComposition(template))
  const notice = template ? composerTexts.templateLoaded(template.title) : composerTexts.cleared
  // The database is not asked, because the browser may have refused to store the draft.
  offerUndo(notice, () => previousKey && editDraft(previousKey, previousComposition))
}
