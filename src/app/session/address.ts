import type { Draft } from '../../library/index.ts'
import { repairLink } from '../../p2p/index.ts'
import type { LessonPosition } from '../lab/lessons/schema.ts'
import { enterStep } from '../lab/lessons/visit.ts'
import type { ScreenName } from '../lab/page-state.ts'
import { resolveRoom } from '../lab/room/home.ts'
import { isInitialDraft, simulateWhileAlone } from '../lab/run/first-settings.ts'
import { type LabState, useLab } from '../lab/store.ts'
import { parseUrl, separateBadFields, type UrlState, writeUrl } from '../lab/url-state.ts'
import { namesPaper, showLinkedPaper, withPaper } from './paper-address.ts'

/**
 * Time between a change and the new address, because browsers limit how often a page may change its
 * address.
 */
const WRITE_AFTER_MS = 300
/**
 * Changes of the same setting within this time are undone together, such as the digits of a number.
 */
const SAME_CHANGE_MS = 3_000

type Settings = Pick<LabState, 'draft' | 'simulated' | 'lesson' | 'screen'>

/** What the browser keeps with an entry of its history, because the address leaves it out. */
interface EntryState {
  /** fields with invalid values */
  typed: Draft
  screen?: ScreenName
  /** the form had the settings with which the page greets */
  greets?: boolean
}

/**
 * Invalid values that were in the form before the page was reloaded. They stay in it, so that the
 * user can correct them.
 */
export const typedBefore = (): Draft => (history.state as EntryState | null)?.typed ?? {}

/**
 * Keeps the page's address equal to the form. The browser's Back button takes back the last change
 * of the settings, or leads to the previous screen or step of a lesson. Returns a function that
 * stops it.
 */
export function keepAddress({ room, secret }: Pick<UrlState, 'room' | 'secret'>): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined
  let due: (() => void) | null = null
  const write = () => {
    clearTimeout(timer)
    due?.()
    due = null
  }
  let written: Settings = useLab.getState()
  let lastUrl = location.href
  let last = { change: '', atMs: 0 }
  const stop = useLab.subscribe(({ draft, simulated, lesson, screen, paper }, before) => {
    if (
      draft === before.draft &&
      simulated === before.simulated &&
      lesson === before.lesson &&
      screen === before.screen
    )
      return
    // Changes that are not written yet belong to the previous step or screen.
    if (placeOf(lesson) !== placeOf(before.lesson) || screen !== before.screen) write()
    clearTimeout(timer)
    due = () => {
      const now = { draft, simulated, lesson, screen }
      const { good, bad } = separateBadFields(draft)
      // What nobody has chosen stays out of the address, so that a copy of it is one more worker.
      const greets = isInitialDraft(draft) && simulated
      const chosen = greets ? { draft: {}, simulated: false } : { draft: good }
      const here = new URL(location.href)
      const hasForm = screen !== 'front' && screen !== 'papers'
      const withSettings = hasForm ? writeUrl(here, { ...now, ...chosen, room, secret }) : here
      const url = withPaper(withSettings, screen === 'papers' ? paper : null)
      const state: EntryState = { typed: bad, screen, greets }
      const change = changeBetween(written, now)
      const isSame = change === last.change && Date.now() - last.atMs < SAME_CHANGE_MS
      // Other tabs also change the form, when they start a run or lead a lesson. Going back should
      // not undo what they did.
      const isOwn = navigator.userActivation?.isActive ?? true
      const isStep = placeOf(lesson) !== placeOf(written.lesson) || screen !== written.screen
      const isNew = isStep || (!lesson && change !== '' && !isSame && url.href !== location.href)
      if (isNew && isOwn) history.pushState(state, '', url)
      else history.replaceState(state, '', url)
      last = { change, atMs: Date.now() }
      lastUrl = url.href
      written = now
    }
    // Back must lead to the previous screen from the moment that another one is there.
    timer = setTimeout(write, screen === before.screen ? WRITE_AFTER_MS : 0)
  })
  const goBack = () => {
    due = null
    const address = new URL(location.href)
    const { draft, simulated, lesson, ...asked } = parseUrl(address)
    const { room: here, meeting } = useLab.getState()
    const there = resolveRoom(repairLink(address), asked, meeting.through === null)
    // Browsers load nothing if only the fragment has changed, as with a link to another room.
    if (there.room !== here.name || there.secret !== here.secret) return location.reload()
    const entryScreen = (history.state as EntryState | null)?.screen ?? 'dashboard'
    const screen = namesPaper(address) ? 'papers' : entryScreen
    // If only the screen differs, the form stays as it is, also where nobody has chosen its
    // settings.
    const isSameAddress = withPaper(address, null).href === withPaper(new URL(lastUrl), null).href
    const isSamePlace = isSameAddress && (screen !== written.screen || screen === 'papers')
    written = isSamePlace
      ? { ...written, screen }
      : { draft: { ...draft, ...typedBefore() }, simulated, lesson, screen }
    last = { change: '', atMs: 0 }
    lastUrl = location.href
    if (lesson && !isSamePlace) enterStep(lesson)
    useLab.setState(isSamePlace ? { screen } : written)
    showLinkedPaper(address)
    if (!isSamePlace && (history.state as EntryState | null)?.greets) simulateWhileAlone()
  }
  window.addEventListener('popstate', goBack)
  return () => {
    clearTimeout(timer)
    stop()
    window.removeEventListener('popstate', goBack)
  }
}

const placeOf = (place: LessonPosition | null) =>
  place && `${place.code ?? place.lesson.id} ${place.step}`

/** The names of the settings that differ. */
function changeBetween(a: Settings, b: Settings): string {
  const paths = [...new Set([...Object.keys(a.draft), ...Object.keys(b.draft)])].filter(
    (path) => a.draft[path] !== b.draft[path],
  )
  return [...paths, ...(a.simulated === b.simulated ? [] : ['simulated'])].join(' ')
}

/** Adds a room to the page's address, which stays as it is otherwise. */
export function writeRoom(address: URL, { room, secret }: Pick<UrlState, 'room' | 'secret'>): void {
  const url = new URL(address)
  const fragment = new URLSearchParams(url.hash.slice(1))
  fragment.set(secret ? 'secret' : 'room', secret || room)
  url.hash = fragment.toString()
  history.replaceState(history.state, '', url)
}
