import { logIgnored, userDataOf } from '../../engine/index.ts'
import { isActive, isLockedByOtherTab } from '../base/state.ts'
import { browserStorage, keepsData, tabStorage } from '../base/storage.ts'
import { leaveStartPage, showScreen, showView } from '../lab/page-actions.ts'
import { loadRecording, loadStoredRuns, useKeptRuns } from '../lab/past-runs/kept-runs.ts'
import { leaveReplay, openReplay } from '../lab/past-runs/replay.ts'
import { namesStartPage } from '../lab/room/open-tab.ts'
import {
  isInitialDraft,
  setInitialSettings,
  simulateWhileAlone,
} from '../lab/run/first-settings.ts'
import { isRace } from '../lab/run/race.ts'
import { addToLog, hasExtraBegun, hasOwnData, type LabState, useLab } from '../lab/store.ts'
import type { ArchivedRun } from '../record/past-runs/archive.ts'
import { namesPaper, showLinkedPaper } from './paper-address.ts'

/** Set once this browser has trained. */
const TRAINED_KEY = 'tabswarm-has-trained'
/** In the storage of this tab: the run that it has shown last. */
const SHOWN_KEY = 'tabswarm-shown-run'
/**
 * Steps of all workers in a recording that opens by itself. More would keep the page busy for
 * longer than a quarter of a second.
 */
const MAX_STEPS = 20_000
let isLaterVisit = false

/**
 * What a script's run uses if it does not say so. At later visits, scripts get this tab alone, as
 * in every release, unless somebody has chosen otherwise.
 */
export const simulatesForScripts = ({
  simulated,
  draft,
}: Pick<LabState, 'simulated' | 'draft'>): boolean =>
  simulated && !(isLaterVisit && isInitialDraft(draft))

/**
 * A reloaded tab shows the run that it has shown before. Otherwise, if the address asks for
 * nothing, the page begins where the last visit ended: with the last run. Those who have never
 * trained see the first screen, and an example on the dashboard. While the tab is alone, Start
 * trains simulated workers. If the browser takes long to list its runs, the page begins without
 * them, and shows the last one later unless something has begun by then.
 */
export async function greet(address: URL): Promise<void> {
  if (namesStartPage(address)) showScreen('front')
  showLinkedPaper(address)
  useLab.subscribe(({ screen, room }) => {
    if (screen === 'front' && isLockedByOtherTab(room)) leaveStartPage()
  })
  const trained = browserStorage.getItem(TRAINED_KEY) !== null
  if (!trained)
    useLab.subscribe(({ run }, before) => {
      if (run !== before.run && isActive(run)) browserStorage.setItem(TRAINED_KEY, 'true')
    })
  const shownId = tabStorage.getItem(SHOWN_KEY)
  const kept = await loadStoredRuns()
  useLab.subscribe(({ run }, before) => {
    if (run?.id === before.run?.id) return
    if (run) tabStorage.setItem(SHOWN_KEY, run.id)
    else tabStorage.removeItem(SHOWN_KEY)
  })
  const fragment = new URLSearchParams(address.hash.slice(1))
  const asksForNothing =
    !['room', 'lesson', 'sweep'].some((name) => fragment.has(name)) && address.search === ''
  const goOnWith = (kept: readonly ArchivedRun[]) => {
    const shown = kept.find(({ id }) => id === shownId)
    // A room that teaches or writes with people's own data opens the screen for that.
    if (shown && !userDataOf(shown.config)) showAgain(shown, asksForNothing)
    if (asksForNothing && kept.length > 0) beginWith(kept[0], shown !== undefined)
    return shown
  }
  const shown = goOnWith(kept)
  onLateRuns((late) => {
    const { run, screen, draft } = useLab.getState()
    if (run || screen === 'front') return
    const isUntouched = isInitialDraft(draft)
    goOnWith(late)
    if (isUntouched) simulateWhileAlone()
  })
  const { draft, lesson } = useLab.getState()
  // Somebody has come with a link to a rule.
  if (!shown && !lesson && draft['algorithm.id'] === 'own-rule') showView('method')
  if (!asksForNothing) return
  simulateWhileAlone()
  isLaterVisit = trained || kept.length > 0
  if (isLaterVisit) return
  // A browser that stores nothing would show the first screen at each visit.
  if (keepsData() && !namesPaper(address)) showScreen('front')
  const stop = useLab.subscribe(({ screen, room }) => {
    if (screen === 'front' || screen === 'papers') return
    stop()
    if (room.tabs.length > 1) return
    hideFromCompany()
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

/** Calls this with the stored runs if the page has begun before the browser listed them. */
function onLateRuns(take: (runs: readonly ArchivedRun[]) => void): void {
  if (useKeptRuns.getState().runs) return
  const stop = useKeptRuns.subscribe(({ runs }) => {
    if (!runs) return
    stop()
    take(runs)
  })
}

/**
 * Puts the settings of the last run into the form, and the run on screen unless there is one
 * already.
 */
function beginWith(last: ArchivedRun, isShown: boolean): void {
  // People's own pictures and texts are gone.
  if (userDataOf(last.config)) return
  if (!isRace(last.config)) setInitialSettings(last.config)
  if (!isShown) showAgain(last, true)
}

/**
 * Opens the recording of a run, unless something else has begun.
 * @param alone only while no other tab is there
 */
function showAgain(last: ArchivedRun, alone: boolean): void {
  if (last.figures.steps * last.config.workers > MAX_STEPS) return
  afterEntering(() =>
    loadRecording(last).then(
      ({ metrics, insight }) => {
        const state = useLab.getState()
        const { run, room, screen, lesson, view } = state
        if (
          run ||
          hasOwnData(screen) ||
          lesson ||
          hasExtraBegun(state) ||
          (alone && room.tabs.length > 1)
        )
          return
        openReplay(last, metrics, insight, 'own run')
        // Whoever is typing a rule, or came with a link to one, still sees it.
        useLab.setState({ view, changedDuring: last.id })
        if (alone) hideFromCompany()
      },
      // The list of runs says what cannot be read.
      logIgnored('storage', 'listing stored runs'),
    ),
  )
}

/** Calls this as soon as the page is in a room. */
function afterEntering(go: () => void): void {
  const check = ({ room }: LabState) => {
    if (room.phase === 'connecting') return
    stop()
    go()
  }
  const stop = useLab.subscribe(check)
  check(useLab.getState())
}

/**
 * Closes the recording with which the page began when another tab comes, because the screen should
 * show who is really there.
 */
function hideFromCompany(): void {
  const stop = useLab.subscribe(({ room, replay }) => {
    if (room.tabs.length <= 1) return
    stop()
    if (replay?.isAutoOpened) leaveReplay()
  })
}
