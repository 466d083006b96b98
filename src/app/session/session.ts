/*
 * Wires the page together at startup: the *room* (the group of tabs that train together), the
 * training thread, and the store. Extras are optional features that plug into the page.
 */

import {
  openBrowserChargeStore,
  type RoomExtra,
  Tab,
  type WorkerEvent,
} from '../../cluster/index.ts'
import {
  createPeerjsSignaling,
  DEFAULT_ROOM,
  isRoomOccupied,
  offlineSignaling,
  type Room,
  renewIceServers,
  repairLink,
  resolveConnection,
} from '../../p2p/index.ts'
import { abortTransactionsOnPageHide } from '../base/database.ts'
import { isActive } from '../base/state.ts'
import {
  browserStorage,
  canStoreData,
  describeStorageError,
  tabStorage,
  watchFullStorage,
} from '../base/storage.ts'
import { pageTexts } from '../base/texts/page.ts'
import { createActions } from '../lab/actions.ts'
import type { Session } from '../lab/extras.ts'
import { switchToCifarWhenReady } from '../lab/lessons/edition.ts'
import { enterStep } from '../lab/lessons/visit.ts'
import { fillForm, setCores } from '../lab/page-actions.ts'
import { storeRunsAutomatically } from '../lab/past-runs/auto-store.ts'
import { watchInterruptedRuns } from '../lab/past-runs/interrupted.ts'
import { onStateStored, watchRoomCheckpoints } from '../lab/past-runs/room-checkpoints.ts'
import { watchStoredRuns } from '../lab/past-runs/stored-runs.ts'
import { addInsight } from '../lab/predictions/insight-store.ts'
import { monitorConnections } from '../lab/room/connections.ts'
import { findHomeRoom, publishActivity, resolveRoom } from '../lab/room/home.ts'
import { forbidFaultsInLockedRoom } from '../lab/room/lock.ts'
import { TAB_NAME_STORAGE_KEY } from '../lab/room/room-actions.ts'
import { hasWebRtc, syncLinksToStore, syncRoomToStore } from '../lab/room/room-on-screen.ts'
import { watchDatasets } from '../lab/run/data-sets.ts'
import { clearEndedRun } from '../lab/run/reset-screen.ts'
import { syncRunToStore } from '../lab/run/run-on-screen.ts'
import { yieldToSiblingTabs } from '../lab/run/sibling-tabs.ts'
import { SimulatedRun } from '../lab/run/simulated-run.ts'
import { warmUpOnRequest } from '../lab/run/warm-up.ts'
import {
  advanceClock,
  reportMissingWebRtc,
  setCoresInUse,
  setRoom,
  setSignaling,
} from '../lab/status-actions.ts'
import { addToLog, useLab } from '../lab/store.ts'
import { PageWorker } from '../lab/threads/page-worker.ts'
import { parseUrl } from '../lab/url-state.ts'
import { syncClassLesson } from '../lessons/follow-class.ts'
import { readInvalidFields, readRunTabs, setRoomInUrl, syncUrlWithStore } from './address.ts'
import { logPageEvents } from './event-log.ts'
import { showInitialScreen } from './first-visit.ts'
import { showLessonRuns } from './lesson-runs.ts'
import { syncPageTitle } from './page-title.ts'
import { keepScreenOn } from './screen-lock.ts'
import { loadSettings } from './settings.ts'

/**
 * Joins the room, starts the training thread, and connects both with the store. Must be called only
 * once per page.
 */
export async function startSession(roomExtras: readonly RoomExtra[]): Promise<Session> {
  const address = repairLink(new URL(location.href))
  // The repaired link replaces the damaged one, so that copies of the URL work.
  if (address.href !== location.href) history.replaceState(history.state, '', address)
  const { roomIdentity, roomInUrl, home, serverSecret, options, iceServers } =
    await resolveRoomOptions(address)
  abortTransactionsOnPageHide()
  logPageEvents()
  if (!canStoreData()) addToLog('warning', pageTexts.storageBlocked)
  warnOnceIfStorageIsFull()
  storeRunsAutomatically()
  for (const extra of useLab.getState().extras) extra.beforeRoom?.()
  watchInterruptedRuns()
  keepScreenOn()
  syncUrlWithStore(roomInUrl, home)
  switchToCifarWhenReady(address)
  watchDatasets(address)
  await showInitialScreen(address)
  // The list of runs may be long, so the first screen does not wait for it.
  void watchStoredRuns()

  const trainingThread = startTrainingThread(() => tab)
  const datasetsUrl = new URL('datasets/', address).href
  const tab = new Tab(
    options,
    { post: trainingThread.post, datasetsUrl, openSwitchboard },
    roomExtras,
  )
  const { room, coordinator } = tab
  const simulation = new SimulatedRun({
    trainingThread,
    datasetsUrl,
    setBusy: (busy) => coordinator.setBusy(busy),
  })
  publishActivity(tab)
  yieldToSiblingTabs(simulation)
  warmUpOnRequest(trainingThread)
  syncRoomToStore(tab, roomIdentity)
  syncRunToStore(coordinator, simulation, () => syncLinksToStore(tab))
  showLessonRuns(() => clearEndedRun(coordinator, simulation))
  syncPageTitle()
  if (hasWebRtc) monitorConnections(room, iceServers)
  else reportMissingWebRtc()
  renewIceServers(
    async () => resolveConnection(address, await loadSettings(address)).iceServers,
    room,
    iceServers,
  )
  reportPageVisibility(room)
  const actions = createActions(tab, simulation, trainingThread, (room, secret) =>
    isRoomOccupied(options.signaling, room, secret || serverSecret),
  )
  syncClassLesson((lesson) => actions.changePlan({ lesson }))
  forbidFaultsInLockedRoom(actions)
  watchRoomCheckpoints(tab)
  return {
    actions,
    tab,
    createBackgroundRun: () => new SimulatedRun({ trainingThread, datasetsUrl }),
  }
}

/**
 * Starts the training thread of an embedded page, which simulates all its workers. Must be called
 * only once per page, in place of `startSession`.
 */
export function startEmbeddedSession(roomExtras: readonly RoomExtra[]): Session {
  const address = new URL(location.href)
  address.searchParams.set('simulated', 'true')
  const { draft, lesson, problems, notes } = parseUrl(address)
  if (lesson) enterStep(lesson)
  fillForm({ draft, simulated: true, urlProblems: problems, settingsNotes: notes })
  logPageEvents()
  // Runs are stored even here, in memory, because lessons compare them.
  void watchStoredRuns()
  storeRunsAutomatically()
  const trainingThread = startTrainingThread(() => tab)
  const datasetsUrl = new URL('datasets/', address).href
  const offlineOptions = {
    room: DEFAULT_ROOM,
    secret: '',
    name: '',
    signaling: offlineSignaling,
    storage: tabStorage,
  }
  const tab = new Tab(
    offlineOptions,
    { post: trainingThread.post, datasetsUrl, openSwitchboard: () => null },
    roomExtras,
  )
  const simulation = new SimulatedRun({ trainingThread, datasetsUrl })
  syncRunToStore(tab.coordinator, simulation, () => {})
  showLessonRuns(() => clearEndedRun(tab.coordinator, simulation))
  return {
    actions: createActions(tab, simulation, trainingThread, async () => false),
    tab,
    createBackgroundRun: () => new SimulatedRun({ trainingThread, datasetsUrl }),
  }
}

/**
 * Puts the settings from the address and the server into the store, and returns which room to join
 * and how.
 */
async function resolveRoomOptions(address: URL) {
  const settings = await loadSettings(address)
  const { server, own: isOwnServer, iceServers, problems } = resolveConnection(address, settings)
  const { draft, simulated, tabCount, lesson, ...urlState } = parseUrl(address)
  const home = findHomeRoom(isOwnServer, settings.lobbySecret)
  const { room: name, secret, isHome } = resolveRoom(urlState, home)
  const roomIdentity = { name, secret, isHome }
  // The browser's default room (its home) stays out of the URL, so that sharing the URL does not
  // invite anybody into it. A browser that stores nothing is the exception: it can find its home
  // again only through the URL.
  const roomInUrl = isHome && canStoreData() ? { room: '', secret: '' } : { room: name, secret }
  if (isHome && urlState.secret !== roomInUrl.secret) setRoomInUrl(address, roomInUrl)
  const signaling = {
    serverHost: isOwnServer ? null : server.host,
    address: settings.address,
    command: settings.command,
  }
  if (lesson) enterStep(lesson)
  setSignaling(signaling)
  fillForm({
    draft: { ...draft, ...readInvalidFields() },
    simulated: simulated || !hasWebRtc,
    runTabs: readRunTabs(tabCount),
    urlProblems: [...urlState.problems, ...problems],
    settingsNotes: urlState.notes,
  })
  setRoom({ ...useLab.getState().room, ...roomIdentity })
  // The server tells its secret to all of its pages, so links to named rooms do not need it.
  const serverSecret = (isOwnServer && settings.secret) || ''
  const options = {
    room: name,
    secret: secret || serverSecret,
    name: tabStorage.getItem(TAB_NAME_STORAGE_KEY) ?? '',
    signaling: hasWebRtc
      ? createPeerjsSignaling({ ...server, key: 'peerjs' }, iceServers)
      : offlineSignaling,
    storage: tabStorage,
    browserStorage,
    chargeStore: openBrowserChargeStore(),
  }
  return { roomIdentity, roomInUrl, home, serverSecret, options, iceServers }
}

/**
 * Starts the thread that trains for the room and for simulations in this tab. Its events about the
 * room's runs go to the tab.
 */
function startTrainingThread(getTab: () => Tab): PageWorker {
  const sendThreadSettings = () => {
    const { faults, cores } = useLab.getState()
    trainingThread.post({ type: 'faults', faults })
    trainingThread.post({ type: 'cores', maxCount: cores })
  }
  const trainingThread = new PageWorker({
    onEvent: (event) => handleWorkerEvent(event, getTab()),
    onDeath(message, wasReplaced) {
      addToLog(wasReplaced ? 'warning' : 'error', message)
      const { coordinator } = getTab()
      const runId = coordinator.getState().run?.id
      if (wasReplaced) coordinator.onWorkerReplaced()
      else if (runId) coordinator.onWorkerEvent({ type: 'failed', run: runId, message })
      if (wasReplaced) sendThreadSettings()
    },
    onSilence: () =>
      addToLog('warning', pageTexts.threadUnresponsive, {
        label: pageTexts.restartThread,
        onClick: trainingThread.restart,
      }),
  })
  useLab.subscribe(
    ({ cores }, previousState) =>
      cores !== previousState.cores && trainingThread.post({ type: 'cores', maxCount: cores }),
  )
  setCores(navigator.hardwareConcurrency || 1)
  return trainingThread
}

/** Tells the user once when a small value, such as the name of this tab, is not stored. */
function warnOnceIfStorageIsFull(): void {
  watchFullStorage(async (error) => {
    // Replacing this listener ensures that the warning appears only once.
    watchFullStorage(() => {})
    addToLog(
      'warning',
      pageTexts.notStored(pageTexts.localStorageContents, await describeStorageError(error)),
    )
  })
}

function handleWorkerEvent(event: WorkerEvent, tab: Tab): void {
  // An insight is a sample image, prediction or model that is only for this page.
  if (event.type === 'insight') return addInsight(event.run, event.insight)
  if (event.type === 'cores') return setCoresInUse(event.count)
  if (event.type === 'stored' || event.type === 'unstored') return onStateStored(event)
  tab.onWorkerEvent(event)
  if (event.type !== 'tick') return
  syncLinksToStore(tab)
  // Only during a run does anything on screen depend on the time.
  if (isActive(useLab.getState().run)) advanceClock()
}

/**
 * Connects to the shared worker that links the training threads of this browser's tabs directly.
 * Returns null in browsers without shared workers, and where site data is blocked, because none can
 * start there.
 */
function openSwitchboard(): MessagePort | null {
  if (typeof SharedWorker !== 'function' || !canStoreData()) return null
  return new SharedWorker(new URL('../lab/threads/switchboard.ts', import.meta.url), {
    type: 'module',
  }).port
}

/** Tells the room when this page is hidden and when it closes. */
function reportPageVisibility(room: Room): void {
  const reportHidden = () => room.updateOwnTab({ hidden: document.hidden })
  reportHidden()
  document.addEventListener('visibilitychange', reportHidden)
  window.addEventListener('pagehide', () => room.leave())
  // A page that the browser restores from its back/forward cache has left the room already.
  window.addEventListener('pageshow', ({ persisted }) => persisted && location.reload())
}
