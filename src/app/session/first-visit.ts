/*
 * Decides what the page shows when it opens: the start page on a first visit, and otherwise a
 * replay (*recording*) of the last run.
 */

import { getDataTraits, logIgnored } from '../../engine/index.ts'
import { withStorageTimeout } from '../base/database.ts'
import { isActive, isLockedByOtherTab } from '../base/state.ts'
import { browserStorage, canStoreData, tabStorage } from '../base/storage.ts'
import {
  leaveStartPage,
  markFormEdited,
  restorePage,
  showScreen,
  showView,
} from '../lab/page-actions.ts'
import { leaveReplay, openReplay } from '../lab/past-runs/replay.ts'
import {
  LAST_SHOWN_RUN_KEY,
  loadLastShownRun,
  loadNewestRun,
  loadRecording,
} from '../lab/past-runs/stored-runs.ts'
import { isStartPageUrl } from '../lab/room/open-tab.ts'
import {
  isInitialDraft,
  setInitialSettings,
  simulateWhileAlone,
} from '../lab/run/first-settings.ts'
import { isRaceConfig } from '../lab/run/race.ts'
import { addToLog, hasExtraBegun, isUserDataScreen, type LabState, useLab } from '../lab/store.ts'
import type { ArchivedRun } from '../record/past-runs/archive.ts'
import { readEntryScreen } from './address.ts'
import { isPaperUrl, showLinkedPaper } from './paper-address.ts'

/** Set once this browser has trained. */
const HAS_TRAINED_KEY = 'tabswarm-has-trained'
/**
 * The limit on the steps, summed over the workers, of a recording that opens unasked. More would
 * block the page for longer than a quarter of a second.
 */
const MAX_AUTO_REPLAY_STEPS = 20_000
let isLaterVisit = false

/**
 * Whether a run that a script starts uses simulated workers, if the script does not say. The answer
 * is the form's choice, with one exception: on a later visit, the untouched form (`draft`)
 * simulates by default, but scripts rely on getting this tab as their only worker.
 */
export const shouldScriptSimulate = ({
  simulated,
  draft,
}: Pick<LabState, 'simulated' | 'draft'>): boolean =>
  simulated && !(isLaterVisit && isInitialDraft(draft))

/**
 * Chooses the first thing to show:
 * - A reloaded tab shows the start page or the run that it showed before.
 * - With a plain URL, a returning user sees their last run.
 * - A user who has never trained sees the start page ('front'), and an example on the dashboard.
 * If the browser is slow to list its stored runs, the page opens without them. It shows the last
 * run once they are listed, unless the user has started something by then.
 */
export async function showInitialScreen(pageUrl: URL): Promise<void> {
  const screenBeforeReload = readEntryScreen()
  if (isStartPageUrl(pageUrl) || screenBeforeReload === 'front') showScreen('front')
  showLinkedPaper(pageUrl)
  useLab.subscribe(({ screen, room }) => {
    if (screen === 'front' && isLockedByOtherTab(room)) leaveStartPage()
  })
  const hasTrained = browserStorage.getItem(HAS_TRAINED_KEY) !== null
  if (!hasTrained)
    useLab.subscribe(({ run }, previousState) => {
      if (run !== previousState.run && isActive(run))
        browserStorage.setItem(HAS_TRAINED_KEY, 'true')
    })
  const loadingRuns = loadInitialRuns()
  const initialRuns = await withStorageTimeout(loadingRuns).catch(() => null)
  useLab.subscribe(({ run }, previousState) => {
    if (run?.id === previousState.run?.id) return
    if (run) tabStorage.setItem(LAST_SHOWN_RUN_KEY, run.id)
    else tabStorage.removeItem(LAST_SHOWN_RUN_KEY)
  })
  const fragment = new URLSearchParams(pageUrl.hash.slice(1))
  const isPlainUrl =
    !['room', 'secret', 'lesson', 'sweep'].some((name) => fragment.has(name)) &&
    pageUrl.search === ''
  const restoreFromRuns = ({ newestRun, lastShownRun }: InitialRuns) => {
    // A run with user data is not reopened, because its room opens a screen of its own for that.
    if (lastShownRun && getDataTraits(lastShownRun.config).isLoadable)
      reopenRecording(lastShownRun, { onlyIfAlone: isPlainUrl })
    if (isPlainUrl && newestRun) startFromLastRun(newestRun, lastShownRun !== undefined)
  }
  if (initialRuns) restoreFromRuns(initialRuns)
  else
    void loadingRuns.then((lateRuns) => {
      const { run, screen, draft } = useLab.getState()
      if (run || screen === 'front') return
      const isUntouched = isInitialDraft(draft)
      restoreFromRuns(lateRuns)
      if (isUntouched) simulateWhileAlone()
    })
  const { draft, lesson } = useLab.getState()
  // A link with a custom update rule opens the view that shows the rule.
  if (!initialRuns?.lastShownRun && !lesson && draft['algorithm.id'] === 'own-rule')
    showView('method')
  if (!isPlainUrl) return
  simulateWhileAlone()
  isLaterVisit = hasTrained || initialRuns?.newestRun !== undefined
  if (isLaterVisit) return
  // A browser that stores nothing would show the start page at each visit.
  if (canStoreData() && !isPaperUrl(pageUrl) && screenBeforeReload !== 'dashboard')
    showScreen('front')
  showExampleOnDashboard()
}

/** Plays an example recording when the user first reaches the dashboard, if this tab is alone. */
function showExampleOnDashboard(): void {
  const unsubscribe = useLab.subscribe(({ screen, room }) => {
    if (screen === 'front' || screen === 'papers') return
    unsubscribe()
    if (room.tabs.length > 1) return
    closeRecordingWhenTabJoins()
    import('../dashboard/past-runs/example/example.ts')
      .then(({ showExample }) => showExample())
      .catch((error: unknown) =>
        addToLog(
          'info',
          `The example cannot be shown: ${error instanceof Error ? error.message : String(error)}`,
        ),
      )
  })
}

interface InitialRuns {
  newestRun?: ArchivedRun
  lastShownRun?: ArchivedRun
}

/** Reads only the runs that the page may open with, because the list of all may be long. */
async function loadInitialRuns(): Promise<InitialRuns> {
  try {
    const lastShownRun = await loadLastShownRun()
    return { newestRun: await loadNewestRun(), lastShownRun }
  } catch (error) {
    logIgnored('storage', 'listing stored runs')(error)
    return {}
  }
}

/**
 * Puts the settings of the last run into the form, and opens its recording unless a run is already
 * shown.
 */
function startFromLastRun(storedRun: ArchivedRun, isRunAlreadyShown: boolean): void {
  // A new tab has no user data, so it cannot repeat such a run.
  const canReloadData = getDataTraits(storedRun.config).isLoadable
  if (!canReloadData) return
  // The start page's demo (the race) does not count as the user's own settings.
  if (!isRaceConfig(storedRun.config)) setInitialSettings(storedRun.config)
  if (!isRunAlreadyShown) reopenRecording(storedRun, { onlyIfAlone: true })
}

/**
 * Opens the recording of a run, unless something else has begun.
 * @param onlyIfAlone shows it only while no other tab is in the room
 */
function reopenRecording(storedRun: ArchivedRun, { onlyIfAlone }: { onlyIfAlone: boolean }): void {
  if (storedRun.figures.steps * storedRun.config.workers > MAX_AUTO_REPLAY_STEPS) return
  whenInRoom(() =>
    loadRecording(storedRun).then(
      ({ metrics, insight }) => {
        const state = useLab.getState()
        const { run, room, screen, lesson, view } = state
        const hasSomethingBegun = run || isUserDataScreen(screen) || lesson || hasExtraBegun(state)
        if (hasSomethingBegun || (onlyIfAlone && room.tabs.length > 1)) return
        openReplay(storedRun, metrics, insight, 'own run')
        // The screen and the view stay, so that a user who is on the start page or is editing an
        // update rule still sees that.
        restorePage({ screen, view })
        markFormEdited(storedRun.id)
        if (onlyIfAlone) closeRecordingWhenTabJoins()
      },
      // A run that cannot be read is reported in the list of runs, not here.
      logIgnored('storage', 'listing stored runs'),
    ),
  )
}

/** Calls `callback` as soon as the page has finished connecting to its room. */
function whenInRoom(callback: () => void): void {
  const check = ({ room }: LabState) => {
    if (room.phase === 'connecting') return
    unsubscribe()
    callback()
  }
  const unsubscribe = useLab.subscribe(check)
  check(useLab.getState())
}

/**
 * Closes the automatically opened recording as soon as another tab joins, so that the screen shows
 * the real tabs.
 */
function closeRecordingWhenTabJoins(): void {
  const unsubscribe = useLab.subscribe(({ room, replay }) => {
    if (room.tabs.length <= 1) return
    unsubscribe()
    if (replay?.isAutoOpened) leaveReplay()
  })
}
