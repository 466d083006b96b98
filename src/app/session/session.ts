import { type RoomExtra, Tab, type WorkerEvent } from '../../cluster/index.ts'
import {
  createPeerjsSignaling,
  DEFAULT_ROOM,
  isHomeRoom,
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
  canStoreData,
  describeStorageError,
  tabStorage,
  watchFullStorage,
} from '../base/storage.ts'
import { pageTexts } from '../base/texts/page.ts'
import { createActions } from '../lab/actions.ts'
import type { Session } from '../lab/extras.ts'
import { chooseEdition } from '../lab/lessons/edition.ts'
import { enterStep } from '../lab/lessons/visit.ts'
import { setCores } from '../lab/page-actions.ts'
import { listenForContinuations } from '../lab/past-runs/continue-in-tabs.ts'
import { watchInterrupted } from '../lab/past-runs/interrupted.ts'
import { storeRunsAutomatically, storeRunUnderWay } from '../lab/past-runs/keep-runs.ts'
import { releaseIntactLock, watchRoomCheckpoints } from '../lab/past-runs/room-checkpoints.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { addInsight } from '../lab/predictions/insight-store.ts'
import { keepConnections } from '../lab/room/connections.ts'
import { announcePresence, publishActivity, resolveRoom } from '../lab/room/home.ts'
import { forbidFaultsInLockedRoom } from '../lab/room/lock.ts'
import { NAME_KEY } from '../lab/room/room-actions.ts'
import { canReachOthers, showLinks, syncRoomToStore } from '../lab/room/room-on-screen.ts'
import { watchDatasets } from '../lab/run/data-sets.ts'
import { yieldToSiblingTabs } from '../lab/run/own-tabs.ts'
import { syncRunToStore } from '../lab/run/run-on-screen.ts'
import { SimulatedRun } from '../lab/run/simulated-run.ts'
import { addToLog, useLab } from '../lab/store.ts'
import { PageWorker } from '../lab/threads/page-worker.ts'
import { parseUrl } from '../lab/url-state.ts'
import { keepClassLesson } from '../lessons/follow-class.ts'
import { keepAddress, typedBefore, writeRoom } from './address.ts'
import { greet } from './first-visit.ts'
import { narrate } from './narrator.ts'
import { keepTitle } from './page-title.ts'
import { keepScreenOn } from './screen-lock.ts'
import { loadSettings } from './settings.ts'

/**
 * Joins the room, starts the training worker, and connects both with the store. Must be called only
 * once per page.
 */
export async function startSession(inRoom: readonly RoomExtra[]): Promise<Session> {
  const address = repairLink(new URL(location.href))
  // So that a copy of the address is whole again.
  if (address.href !== location.href) history.replaceState(history.state, '', address)
  const { place, inAddress, isAnnounced, ofServer, options, iceServers } = await findRoom(address)
  abortTransactionsOnPageHide()
  narrate()
  if (!canStoreData()) addToLog('warning', pageTexts.storageBlocked)
  tellFullStorage()
  storeRunsAutomatically()
  for (const extra of useLab.getState().extras) extra.beforeRoom?.()
  watchInterrupted()
  keepScreenOn()
  keepAddress(inAddress)
  chooseEdition(address)
  watchDatasets(address)
  await greet(address)

  const worker = startWorker(() => tab)
  const datasetsUrl = new URL('datasets/', address).href
  const tab = new Tab(options, { post: worker.post, datasetsUrl, openSwitchboard }, inRoom)
  const { room, coordinator } = tab
  const simulation = new SimulatedRun({
    worker,
    datasetsUrl,
    setBusy: (busy) => coordinator.setBusy(busy),
  })
  publishActivity(tab)
  yieldToSiblingTabs(simulation)
  if (isAnnounced) announcePresence(address, tab)
  syncRoomToStore(tab, place)
  syncRunToStore(coordinator, simulation, () => showLinks(tab))
  keepTitle()
  if (canReachOthers) keepConnections(room, iceServers)
  else
    useLab.setState(({ reach }) => ({
      reach: { ...reach, device: { ...reach.device, server: 'no WebRTC' } },
    }))
  renewIceServers(
    async () => resolveConnection(address, await loadSettings(address)).iceServers,
    room,
    iceServers,
  )
  followPage(room)
  const actions = createActions(tab, simulation, worker, (room, secret) =>
    isRoomOccupied(options.signaling, room, secret || ofServer),
  )
  keepClassLesson((lesson) => actions.changePlan({ lesson }))
  forbidFaultsInLockedRoom(actions)
  watchRoomCheckpoints(tab)
  listenForContinuations(actions)
  return { actions, tab, createBackgroundRun: () => new SimulatedRun({ worker, datasetsUrl }) }
}

/**
 * Starts the training worker of an embedded page, which simulates all its workers. Must be called
 * only once per page, in place of `startSession`.
 */
export function startEmbeddedSession(inRoom: readonly RoomExtra[]): Session {
  const address = new URL(location.href)
  address.searchParams.set('simulated', 'true')
  const { draft, lesson, problems, notes } = parseUrl(address)
  if (lesson) enterStep(lesson)
  useLab.setState({ draft, simulated: true, urlProblems: problems, settingsNotes: notes })
  narrate()
  // Lessons compare their runs.
  storeRunsAutomatically()
  const worker = startWorker(() => tab)
  const datasetsUrl = new URL('datasets/', address).href
  const alone = {
    room: DEFAULT_ROOM,
    secret: '',
    name: '',
    signaling: offlineSignaling,
    storage: tabStorage,
  }
  const tab = new Tab(
    alone,
    { post: worker.post, datasetsUrl, openSwitchboard: () => null },
    inRoom,
  )
  const simulation = new SimulatedRun({ worker, datasetsUrl })
  syncRunToStore(tab.coordinator, simulation, () => {})
  return {
    actions: createActions(tab, simulation, worker, async () => false),
    tab,
    createBackgroundRun: () => new SimulatedRun({ worker, datasetsUrl }),
  }
}

/**
 * Puts the settings from the address and the server into the store, and returns which room to join
 * and how.
 */
async function findRoom(address: URL) {
  const settings = await loadSettings(address)
  const { server, own, iceServers, problems } = resolveConnection(address, settings)
  const { draft, simulated, lesson, ...requested } = parseUrl(address)
  const { room: name, secret, isHome } = resolveRoom(address, requested, own)
  const place = { name, secret, isHome }
  // A copy of the plain address invites nobody. Browsers that store nothing find their home again
  // only by the address.
  const inAddress = { room: isHome && own && canStoreData() ? '' : name, secret }
  if (isHome && inAddress.room) writeRoom(address, inAddress)
  const meeting = {
    through: own ? null : server.host,
    address: settings.address,
    command: settings.command,
  }
  if (lesson) enterStep(lesson)
  useLab.setState({
    draft: { ...draft, ...typedBefore() },
    simulated: simulated || !canReachOthers,
    meeting,
    urlProblems: [...requested.problems, ...problems],
    settingsNotes: requested.notes,
  })
  useLab.setState(({ room }) => ({ room: { ...room, ...place } }))
  // The server tells its secret to all of its pages, so links do not need it.
  const ofServer = (own && settings.secret) || ''
  const options = {
    room: name,
    secret: secret || ofServer,
    name: tabStorage.getItem(NAME_KEY) ?? '',
    signaling: canReachOthers
      ? createPeerjsSignaling({ ...server, key: 'peerjs' }, iceServers)
      : offlineSignaling,
    storage: tabStorage,
  }
  const isAnnounced = canReachOthers && ofServer !== '' && secret === '' && isHomeRoom(name)
  return { place, inAddress, isAnnounced, ofServer, options, iceServers }
}

/**
 * Starts the worker that trains for the room and for simulations in this tab. Its events about the
 * room's runs go to the tab.
 */
function startWorker(tabOf: () => Tab): PageWorker {
  const tellSettings = () => {
    const { faults, cores } = useLab.getState()
    worker.post({ type: 'faults', faults })
    worker.post({ type: 'cores', most: cores })
  }
  const worker = new PageWorker({
    onEvent: (event) => takeEvent(event, tabOf()),
    onDeath(message, replaced) {
      addToLog(replaced ? 'warning' : 'error', message)
      releaseIntactLock()
      const { coordinator } = tabOf()
      const run = coordinator.getState().run?.id
      if (replaced) coordinator.onWorkerReplaced()
      else if (run) coordinator.onWorkerEvent({ type: 'failed', run, message })
      if (replaced) tellSettings()
    },
    onSilence: () =>
      addToLog('warning', pageTexts.threadUnresponsive, {
        label: pageTexts.restartThread,
        onClick: worker.restart,
      }),
  })
  useLab.subscribe(
    ({ cores }, before) => cores !== before.cores && worker.post({ type: 'cores', most: cores }),
  )
  setCores(navigator.hardwareConcurrency || 1)
  return worker
}

/** Tells the user once when a small value, such as the name of this tab, is not stored. */
function tellFullStorage(): void {
  watchFullStorage(async (error) => {
    watchFullStorage(() => {})
    addToLog('warning', pageTexts.notStored(pageTexts.small, await describeStorageError(error)))
  })
}

function takeEvent(event: WorkerEvent, tab: Tab): void {
  if (event.type === 'insight') return addInsight(event.run, event.insight)
  if (event.type === 'cores') return useLab.setState({ coresInUse: event.count })
  if (event.type === 'stored') return void storeRunUnderWay(event.run, event.step)
  if (event.type === 'unstored')
    return addToLog('warning', pastRunTexts.interrupted.roomRunNotStored(event.message))
  tab.onWorkerEvent(event)
  if (event.type !== 'tick') return
  showLinks(tab)
  // Only during a run does anything on screen depend on the time.
  if (isActive(useLab.getState().run)) useLab.setState({ nowMs: Date.now() })
}

/**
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
function followPage(room: Room): void {
  const sayHidden = () => room.updateOwnTab({ hidden: document.hidden })
  sayHidden()
  document.addEventListener('visibilitychange', sayHidden)
  window.addEventListener('pagehide', () => room.leave())
  // A page that the browser restores from its back/forward cache has left the room already.
  window.addEventListener('pageshow', ({ persisted }) => persisted && location.reload())
}
