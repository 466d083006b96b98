/*
 * The user's actions that change only this page's store. Those that need the room or the training
 * thread are in actions.ts, and those of a feature are beside its own store. An action that removes
 * something offers to undo it. The *draft* is the form's values for the next run.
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
import { isNarrowScreen } from '../base/phone.ts'
import type { ViewName } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import type { XAxis } from '../record/charts/rows.ts'
import type { Smoothing } from '../record/metrics/smoothing.ts'
import type { StoredRun } from '../record/past-runs/stored-run.ts'
import type { PageState, ScreenName } from './page-state.ts'
import { getRunTabs } from './run/run-tabs.ts'
import { addToLog, isUserDataScreen, useLab } from './store.ts'

const setPageState = useLab.setState

export const showScreen = (screen: ScreenName): void => setPageState({ screen })
export const showPaper = (paper: PaperId): void => setPageState({ screen: 'papers', paper })
/**
 * Switches to the dashboard, unless the user is working with their own data on the current screen.
 */
export const leaveStartPage = (): void =>
  setPageState(({ screen }) => (isUserDataScreen(screen) ? {} : { screen: 'dashboard' }))
export const showView = (view: ViewName): void => setPageState({ view })
/** Switches to the dashboard, and there to a view. */
export const openView = (view: ViewName): void => setPageState({ screen: 'dashboard', view })
/** Chooses which half of the dashboard a narrow screen shows: the run's form, or the views. */
export const showArea = (area: 'run' | 'views'): void => setPageState({ area })
/** On a phone, which shows one area at a time, brings the views to the screen. */
export const revealViews = (): void => setPageState(isNarrowScreen() ? { area: 'views' } : {})
export const showAllControls = (showsAllControls: boolean): void =>
  setPageState({ showsAllControls })
/** Sets what has been typed into the search. Null closes the search. */
export const setSearch = (search: string | null): void => setPageState({ search })
export const openSearch = (): void =>
  setPageState(({ search }) => ({ screen: 'dashboard', area: 'run', search: search ?? '' }))
export const showConnectionHelp = (isConnectionHelpOpen: boolean): void =>
  setPageState({ isConnectionHelpOpen })
export const dismissNotice = (): void => setPageState({ notice: null })
/** Dismisses the notice only if it still has this text. */
export const withdrawNotice = (text: string): void =>
  setPageState(({ notice }) => (notice?.text === text ? { notice: null } : {}))
export const dismissUrlProblems = (): void => setPageState({ urlProblems: [] })

export const setDraft = (draft: Draft): void => setPageState({ draft, settingsNotes: [] })

/** The form's values, and what belongs to them: who trains them, and remarks on them. */
type Form = Pick<PageState, 'draft' | 'simulated' | 'runTabs' | 'urlProblems' | 'settingsNotes'>

/** Replaces the given parts of the form at once, so that no listener sees a mixture. */
export const fillForm = (form: Partial<Form>): void => setPageState(form)
/** Brings back a form and what was on screen with it, for Undo or the browser's Back button. */
export const restorePage = (
  page: Partial<
    Form & Pick<PageState, 'screen' | 'view' | 'xAxis' | 'lesson' | 'earlierRuns' | 'lessonRunIds'>
  >,
): void => setPageState(page)
/** Counts the form as edited while this run was on screen. */
export const markFormEdited = (runId: string): void => setPageState({ runIdAtLastEdit: runId })

export const showDashboardWithDraft = (draft: Draft, settingsNotes: string[]): void =>
  setPageState({
    draft,
    settingsNotes,
    runTabs: null,
    lesson: null,
    screen: 'dashboard',
    view: 'charts',
  })
export const setField = (path: string, value: string | boolean): void =>
  setDraft(setDraftField(useLab.getState().draft, path, value))
/**
 * Removes the user's choice, so that the field has the value of the chosen recipe (a preset of
 * settings) or its default again.
 */
export const resetField = (path: string): void =>
  setDraft(removeDraftFields(useLab.getState().draft, path))
export const setSimulated = (simulated: boolean): void => setPageState({ simulated })
export const setCores = (cores: number): void => setPageState({ cores })
export const setAxis = (xAxis: XAxis): void => setPageState({ xAxis })
export const setSmoothing = (smoothing: Smoothing): void => setPageState({ smoothing })
/** Remembers the built-in algorithm that the user has copied to edit it as a custom update rule. */
export const rememberBaseAlgorithm = (baseAlgorithm: AlgorithmConfig): void =>
  setPageState({ baseAlgorithm })

/** Puts the settings of an earlier run into the form. */
export function copySettingsToForm({
  config,
  simulated,
}: Pick<StoredRun, 'config' | 'simulated'>): void {
  // In a room, the number of workers is the number of tabs.
  setPageState({
    draft: simulated
      ? findMinimalDraft(config)
      : removeDraftFields(findMinimalDraft(resetMeasuredBatchSizes(config)), 'workers'),
    simulated,
    runTabs: getRunTabs(config, simulated),
    settingsNotes: [],
  })
}

/** Tells the user what has just been done, with a button that takes it back. */
export const offerUndo = (text: string, undo: () => void): void =>
  addToLog('info', text, { label: pageTexts.undo, onClick: undo })

/**
 * Changes fields of a store, and shows a notice with a button that restores their previous values.
 */
export function changeWithUndo<State extends object>(
  store: StoreApi<State>,
  changes: Partial<State>,
  notice: string,
): void {
  const previousFields = Object.entries(store.getState()).filter(([field]) => field in changes)
  store.setState(changes)
  offerUndo(notice, () => store.setState(Object.fromEntries(previousFields) as Partial<State>))
}

/**
 * Removes an item from a list in a store, and shows a notice with a button that puts it back.
 * Undoing keeps later changes to the other items.
 */
export function removeWithUndo<
  Field extends string,
  Item,
  State extends Record<Field, readonly Item[]>,
>(store: StoreApi<State>, field: Field, item: Item, notice: string): void {
  const index = store.getState()[field].indexOf(item)
  if (index < 0) return
  const updateItems = (transform: (items: readonly Item[]) => Item[]) =>
    store.setState((state) => ({ ...state, [field]: transform(state[field]) }))
  updateItems((items) => items.toSpliced(index, 1))
  offerUndo(notice, () => updateItems((items) => items.toSpliced(index, 0, item)))
}
