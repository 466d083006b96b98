/*
 * Keeps the page's URL and the browser's history in sync with the form (the *draft*), the lesson
 * and the screen.
 */

import { filterValues } from '../../engine/index.ts'
import { type Draft, fieldByPath } from '../../library/index.ts'
import { isShownToRoom } from '../lab/lessons/position.ts'
import type { LessonPosition } from '../lab/lessons/schema.ts'
import { enterStep, isLessonSimulated } from '../lab/lessons/visit.ts'
import { restorePage } from '../lab/page-actions.ts'
import type { RunTabs, ScreenName } from '../lab/page-state.ts'
import { type RoomAddress, resolveRoom } from '../lab/room/home.ts'
import { setDraftWorkers } from '../lab/run/check-run.ts'
import { isInitialDraft, simulateWhileAlone } from '../lab/run/first-settings.ts'
import { type LabState, useLab } from '../lab/store.ts'
import { parseUrl, separateInvalidFields, writeUrl } from '../lab/url-state.ts'
import { isPaperUrl, setUrlPaper, showLinkedPaper } from './paper-address.ts'

/**
 * The delay between a change and the new URL. Browsers limit how often a page may change its URL.
 */
const WRITE_DEBOUNCE_MS = 300
/**
 * Changes of the same setting within this time are undone together, such as the digits of a number.
 */
const MERGE_CHANGES_MS = 3_000

type Settings = Pick<LabState, 'draft' | 'simulated' | 'runTabs' | 'lesson' | 'screen'>

/**
 * What is stored with a history entry, because the URL leaves it out. Entries outlive the page, so
 * these keys must not change.
 */
interface HistoryEntryState {
  /** fields with invalid values */
  typed: Draft
  screen?: ScreenName
  /** the form had its initial settings, which the user has not chosen */
  greets?: boolean
  /** the URL's number of tabs is that of this page's own run, so a reload does not wait for them */
  hasOwnTabCount?: boolean
}

/**
 * Returns the invalid values that were in the form before the page was reloaded, so that they can
 * be put back for the user to correct. An entry may be from a release with other fields, and a value
 * without a field could not be corrected.
 */
export const readInvalidFields = (): Draft =>
  filterValues((history.state as HistoryEntryState | null)?.typed ?? {}, (path) =>
    fieldByPath.has(path),
  )

/** Returns the screen that the page showed before it was reloaded, if that is known. */
export const readEntryScreen = (): ScreenName | undefined =>
  (history.state as HistoryEntryState | null)?.screen

/** @param tabCount the number of tabs in the page's URL */
export function readRunTabs(tabCount: number | null): RunTabs | null {
  const isRequired = !(history.state as HistoryEntryState | null)?.hasOwnTabCount
  return tabCount === null ? null : { count: tabCount, isRequired }
}

/**
 * Writes changes of the store to the URL. The browser's Back button undoes the last change of the
 * settings, or leads to the previous screen or lesson step. Returns a function that stops this.
 */
export function syncUrlWithStore({ room, secret }: RoomAddress, home: RoomAddress): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined
  let pendingWrite: (() => void) | null = null
  const flushPendingWrite = () => {
    clearTimeout(timer)
    pendingWrite?.()
    pendingWrite = null
  }
  let writtenSettings: Settings = useLab.getState()
  let lastUrl = location.href
  let lastChange = { changedFields: '', atMs: 0 }
  const unsubscribe = useLab.subscribe(
    ({ draft, simulated, runTabs, lesson, screen, paper }, previousState) => {
      if (
        draft === previousState.draft &&
        simulated === previousState.simulated &&
        runTabs === previousState.runTabs &&
        lesson === previousState.lesson &&
        screen === previousState.screen &&
        paper === previousState.paper
      )
        return
      // Changes that are not written yet belong to the previous step or screen.
      if (
        toPositionKey(lesson) !== toPositionKey(previousState.lesson) ||
        screen !== previousState.screen
      )
        flushPendingWrite()
      clearTimeout(timer)
      pendingWrite = () => {
        const settings = { draft, simulated, runTabs, lesson, screen }
        const tabCount = runTabs && !simulated ? runTabs.count : null
        // Some values, such as a batch size for each worker, are valid for only one number of tabs.
        const { validFields, invalidFields } = separateInvalidFields(
          setDraftWorkers(draft, tabCount),
        )
        // Settings that the user has not chosen stay out of the URL, so that opening the URL in
        // another tab just adds a worker to the room.
        const hasInitialSettings = isInitialDraft(draft) && simulated
        const userChoices = hasInitialSettings
          ? { draft: {}, simulated: false }
          : { draft: validFields }
        const currentUrl = new URL(location.href)
        const hasForm = screen !== 'front' && screen !== 'papers'
        const urlWithSettings = hasForm
          ? writeUrl(currentUrl, { ...settings, ...userChoices, tabCount, room, secret })
          : currentUrl
        const url = setUrlPaper(urlWithSettings, screen === 'papers' ? paper : null)
        const state: HistoryEntryState = {
          typed: invalidFields,
          screen,
          greets: hasInitialSettings,
          hasOwnTabCount: runTabs?.isRequired === false,
        }
        const changedFields = joinChangedFieldNames(writtenSettings, settings)
        const continuesLastChange =
          changedFields === lastChange.changedFields &&
          Date.now() - lastChange.atMs < MERGE_CHANGES_MS
        // Other tabs also change the form, when they start a run or lead a lesson. Going back should
        // not undo what they did.
        const isUserAction = navigator.userActivation?.isActive ?? true
        const isNavigation =
          toPositionKey(lesson) !== toPositionKey(writtenSettings.lesson) ||
          screen !== writtenSettings.screen
        const needsNewEntry =
          isNavigation ||
          (!lesson && changedFields !== '' && !continuesLastChange && url.href !== location.href)
        // Rewriting an entry that Back has just restored could cancel a quick Forward.
        const isWritten =
          url.href === location.href && JSON.stringify(state) === JSON.stringify(history.state)
        if (needsNewEntry && isUserAction) history.pushState(state, '', url)
        else if (!isWritten) history.replaceState(state, '', url)
        lastChange = { changedFields, atMs: Date.now() }
        lastUrl = url.href
        writtenSettings = settings
      }
      // A change of the screen is written at once, so that Back works from the moment that the new
      // screen is there.
      timer = setTimeout(flushPendingWrite, screen === previousState.screen ? WRITE_DEBOUNCE_MS : 0)
    },
  )
  const restoreFromHistory = () => {
    pendingWrite = null
    const address = new URL(location.href)
    const { draft, simulated, tabCount, lesson, ...requestedRoom } = parseUrl(address)
    const { room: currentRoom } = useLab.getState()
    const entryRoom = resolveRoom(requestedRoom, home)
    // Another room needs a reload, which the browser does not do by itself if only the fragment has
    // changed.
    if (entryRoom.room !== currentRoom.name || entryRoom.secret !== currentRoom.secret)
      return location.reload()
    const screen = isPaperUrl(address) ? 'papers' : (readEntryScreen() ?? 'dashboard')
    // If only the screen differs, the form is left alone. Restoring it from the URL would lose the
    // initial settings, which are not written there.
    const isSameAddress =
      setUrlPaper(address, null).href === setUrlPaper(new URL(lastUrl), null).href
    const onlyScreenDiffers =
      isSameAddress && (screen !== writtenSettings.screen || screen === 'papers')
    writtenSettings = onlyScreenDiffers
      ? { ...writtenSettings, screen }
      : {
          draft: { ...draft, ...readInvalidFields() },
          simulated,
          runTabs: readRunTabs(tabCount),
          lesson,
          screen,
        }
    lastChange = { changedFields: '', atMs: 0 }
    lastUrl = location.href
    if (lesson && !onlyScreenDiffers) enterStep(lesson)
    restorePage(onlyScreenDiffers ? { screen } : writtenSettings)
    // The address may be from before the lesson was shown to the class.
    if (lesson && isShownToRoom(lesson, useLab.getState().room))
      restorePage({ simulated: isLessonSimulated(lesson) })
    showLinkedPaper(address)
    const hadInitialSettings = (history.state as HistoryEntryState | null)?.greets
    if (!onlyScreenDiffers && hadInitialSettings) simulateWhileAlone()
  }
  window.addEventListener('popstate', restoreFromHistory)
  return () => {
    clearTimeout(timer)
    unsubscribe()
    window.removeEventListener('popstate', restoreFromHistory)
  }
}

const toPositionKey = (position: LessonPosition | null) =>
  position && `${position.code ?? position.lesson.id} ${position.step}`

/** Returns the names of the settings that differ, joined by spaces. */
function joinChangedFieldNames(a: Settings, b: Settings): string {
  const paths = [...new Set([...Object.keys(a.draft), ...Object.keys(b.draft)])].filter(
    (path) => a.draft[path] !== b.draft[path],
  )
  return [...paths, ...(a.simulated === b.simulated ? [] : ['simulated'])].join(' ')
}

/** Replaces the room in the page's address, which stays as it is otherwise. */
export function setRoomInUrl(address: URL, roomAddress: RoomAddress): void {
  const url = new URL(address)
  const fragment = new URLSearchParams(url.hash.slice(1))
  for (const name of ['room', 'secret'] as const)
    if (roomAddress[name] === '') fragment.delete(name)
    else fragment.set(name, roomAddress[name])
  url.hash = fragment.toString()
  history.replaceState(history.state, '', url)
}
