import type { Draft } from '../../form/index.ts'
import type { LessonPlace } from '../lab/lessons/place.ts'
import { enterStep } from '../lab/lessons/visit.ts'
import { type LabState, useLab } from '../lab/store.ts'
import { parseUrl, separateBadFields, type UrlState, writeUrl } from '../lab/url-state.ts'

/** Time between a change and the new address, because browsers limit how often a page may change its address. */
const WRITE_AFTER_MS = 300
/** Changes of the same setting within this time are undone together, such as the digits of a number. */
const SAME_CHANGE_MS = 3_000

type Settings = Pick<LabState, 'draft' | 'simulated' | 'lesson'>

/** What the browser keeps with an entry of its history: fields with invalid values, which the address leaves out. */
interface EntryState {
  typed: Draft
}

/** Invalid values that were in the form before the page was reloaded. They stay in it, so that the user can correct them. */
export const typedBefore = (): Draft => (history.state as EntryState | null)?.typed ?? {}

/**
 * Keeps the page's address equal to the form. The browser's Back button takes back the last change of the settings; in a lesson, it leads to the
 * previous step. Returns a function that stops it.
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
  let last = { change: '', atMs: 0 }
  const stop = useLab.subscribe(({ draft, simulated, lesson }, before) => {
    if (draft === before.draft && simulated === before.simulated && lesson === before.lesson) return
    // Changes that are not written yet belong to the previous step.
    if (placeOf(lesson) !== placeOf(before.lesson)) write()
    clearTimeout(timer)
    due = () => {
      const now = { draft, simulated, lesson }
      const { good, bad } = separateBadFields(draft)
      const url = writeUrl(new URL(location.href), { ...now, draft: good, room, secret })
      const state: EntryState = { typed: bad }
      const change = changeBetween(written, now)
      const isSame = change === last.change && Date.now() - last.atMs < SAME_CHANGE_MS
      // Other tabs also change the form, when they start a run or lead a lesson. Going back should not undo what they did.
      const isOwn = navigator.userActivation?.isActive ?? true
      const isStep = placeOf(lesson) !== placeOf(written.lesson)
      const isNew = isStep || (!lesson && change !== '' && !isSame && url.href !== location.href)
      if (isNew && isOwn) history.pushState(state, '', url)
      else history.replaceState(state, '', url)
      last = { change, atMs: Date.now() }
      written = now
    }
    timer = setTimeout(write, WRITE_AFTER_MS)
  })
  const goBack = () => {
    due = null
    const { draft, simulated, lesson } = parseUrl(new URL(location.href))
    written = { draft: { ...draft, ...typedBefore() }, simulated, lesson }
    last = { change: '', atMs: 0 }
    if (lesson) enterStep(lesson)
    useLab.setState(written)
  }
  window.addEventListener('popstate', goBack)
  return () => {
    clearTimeout(timer)
    stop()
    window.removeEventListener('popstate', goBack)
  }
}

const placeOf = (place: LessonPlace | null) => place && `${place.code ?? place.lesson.id} ${place.step}`

/** The names of the settings that differ. */
function changeBetween(a: Settings, b: Settings): string {
  const paths = [...new Set([...Object.keys(a.draft), ...Object.keys(b.draft)])].filter((path) => a.draft[path] !== b.draft[path])
  return [...paths, ...(a.simulated === b.simulated ? [] : ['simulated'])].join(' ')
}

/** Adds the room's secret to the page's address, so that others can join with a copy of it. */
export function writeSecret(address: URL, secret: string): void {
  const url = new URL(address)
  const fragment = new URLSearchParams(url.hash.slice(1))
  fragment.set('secret', secret)
  url.hash = fragment.toString()
  history.replaceState(history.state, '', url)
}
