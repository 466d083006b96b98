/*
 * What a person can do that concerns only this page, with one name for each. What needs the room or
 * the training worker is in `actions.ts`, and the actions of a feature lie beside its store. An
 * action that takes something away offers to undo that.
 */

import type { StoreApi } from 'zustand'
import { type AlgorithmConfig, resetMeasuredBatchSizes } from '../../engine/index.ts'
import {
  type Draft,
  findMinimalDraft,
  removeDraftFields,
  setDraftField,
} from '../../library/index.ts'
import type { PaperId } from '../base/papers.ts'
import { isOneArea } from '../base/phone.ts'
import type { ViewName } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import type { XAxis } from '../record/charts/rows.ts'
import type { Smoothing } from '../record/metrics/smoothing.ts'
import type { StoredRun } from '../record/past-runs/stored-run.ts'
import type { ScreenName } from './page-state.ts'
import { addToLog, hasOwnData, useLab } from './store.ts'

const set = useLab.setState

export const showScreen = (screen: ScreenName): void => set({ screen })
export const showPaper = (paper: PaperId): void => set({ screen: 'papers', paper })
/**
 * Shows the dashboard in place of a screen on which nothing has begun yet. Whoever works with own
 * data goes on with that.
 */
export const leaveStartPage = (): void =>
  set(({ screen }) => (hasOwnData(screen) ? {} : { screen: 'dashboard' }))
export const showView = (view: ViewName): void => set({ view })
export const showArea = (area: 'run' | 'views'): void => set({ area })
/** On a phone, which shows one area at a time, brings the views to the screen. */
export const revealViews = (): void => set(isOneArea() ? { area: 'views' } : {})
export const showAllControls = (allControls: boolean): void => set({ allControls })
export const setSearch = (search: string | null): void => set({ search })
export const openSearch = (): void =>
  set(({ search }) => ({ screen: 'dashboard', area: 'run', search: search ?? '' }))
export const showConnectionHelp = (asksWhy: boolean): void => set({ asksWhy })
export const dismissNotice = (): void => set({ notice: null })
export const dismissUrlProblems = (): void => set({ urlProblems: [] })

export const setDraft = (draft: Draft): void => set({ draft, settingsNotes: [] })
export const showChartsFor = (draft: Draft, settingsNotes: string[]): void =>
  set({ draft, settingsNotes, lesson: null, screen: 'dashboard', view: 'charts' })
export const setField = (path: string, value: string | boolean): void =>
  setDraft(setDraftField(useLab.getState().draft, path, value))
/** Takes a choice back, so that the field has the value of its recipe or its default again. */
export const resetField = (path: string): void =>
  setDraft(removeDraftFields(useLab.getState().draft, path))
export const setSimulated = (simulated: boolean): void => set({ simulated })
export const setCores = (cores: number): void => set({ cores })
export const setAxis = (xAxis: XAxis): void => set({ xAxis })
export const setSmoothing = (smoothing: Smoothing): void => set({ smoothing })
/** Remembers the algorithm from which somebody makes a rule of their own. */
export const rememberBaseAlgorithm = (changedFrom: AlgorithmConfig): void => set({ changedFrom })

/** Puts the settings of an earlier run into the form. */
export function copySettingsToForm({
  config,
  simulated,
}: Pick<StoredRun, 'config' | 'simulated'>): void {
  // In a room, the number of workers is the number of tabs.
  set({
    draft: simulated
      ? findMinimalDraft(config)
      : removeDraftFields(findMinimalDraft(resetMeasuredBatchSizes(config)), 'workers'),
    simulated,
    settingsNotes: [],
  })
}

/** Tells the user what has just been done, with a button that takes it back. */
export const offerUndo = (text: string, go: () => void): void =>
  addToLog('info', text, { label: pageTexts.undo, go })

/** Changes fields of a store, says so, and offers to bring back what they held. */
export function changeWithUndo<State extends object>(
  store: StoreApi<State>,
  changes: Partial<State>,
  notice: string,
): void {
  const before = Object.entries(store.getState()).filter(([field]) => field in changes)
  store.setState(changes)
  offerUndo(notice, () => store.setState(Object.fromEntries(before) as Partial<State>))
}

/**
 * Removes an item from a list in a store, says so, and offers to put it back. What happens to the
 * other items meanwhile stays.
 */
export function removeWithUndo<
  Field extends string,
  Item,
  State extends Record<Field, readonly Item[]>,
>(store: StoreApi<State>, field: Field, item: Item, notice: string): void {
  const index = store.getState()[field].indexOf(item)
  if (index < 0) return
  const change = (changed: (items: readonly Item[]) => Item[]) =>
    store.setState((state) => ({ ...state, [field]: changed(state[field]) }))
  change((items) => items.toSpliced(index, 1))
  offerUndo(notice, () => change((items) => items.toSpliced(index, 0, item)))
}
