/*
 * The page's zustand store, and its log. page-state.ts describes the fields. Extras are optional
 * features that plug into the page (extras.ts).
 */

import { createStore, type StateCreator, useStore } from 'zustand'
import { noFaults, type RoomExtra } from '../../cluster/index.ts'
import type { LogEntry, Notice, ShownRoom, ShownTab } from '../base/state.ts'
import { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { ExtraScreen, PageExtra } from './extras.ts'
import type { PageState, ScreenName } from './page-state.ts'

/**
 * The page's state with the list of extras. That list is not in `PageState`, because the extras'
 * types refer to `PageState`.
 */
export interface LabState extends PageState {
  extras: readonly PageExtra[]
}

export const listExtraScreens = ({ extras }: LabState = useLab.getState()): ExtraScreen[] =>
  extras.flatMap(({ screens = [] }) => screens)

/** Whether users work with their own data on this screen, so that nothing else may replace it. */
export const isUserDataScreen = (screen: ScreenName): boolean =>
  listExtraScreens().some(({ name, protectedActivity }) => name === screen && protectedActivity)

/** Whether the room has begun an activity of an extra. */
export const hasExtraBegun = (state: LabState): boolean =>
  state.extras.some((extra) => extra.hasActivityBegun?.(state))

const MAX_LOG_ENTRIES = 300

/**
 * If a listener throws, the other listeners still run, and so does the code that changed the state.
 * The error is reported afterwards.
 */
const isolateListeners =
  <T>(createState: StateCreator<T>): StateCreator<T> =>
  (set, get, store) => {
    const { subscribe } = store
    store.subscribe = (listener) =>
      subscribe((...states) => {
        try {
          listener(...states)
        } catch (error) {
          queueMicrotask(() => {
            throw error
          })
        }
      })
    return createState(set, get, store)
  }

const createInitialState = (): LabState => ({
  extras: [],
  // The cast is needed because extras declare further fields of the room, which `addExtras` fills
  // in.
  room: {
    phase: 'connecting',
    name: '',
    secret: '',
    isHome: true,
    message: '',
    locked: false,
    isUnopenedClass: false,
    latecomers: true,
    lesson: null,
    tabs: [] as ShownTab[],
  } as ShownRoom,
  links: [],
  connectivity: {
    device: {
      server: 'connecting',
      reason: null,
      otherTabCount: 0,
      hasRelay: false,
      online: true,
      localNetworkDenied: false,
      isLocalhostUrl: false,
      addresses: null,
    },
    peers: [],
  },
  isConnectionHelpOpen: false,
  run: null,
  replay: null,
  earlierRuns: [],
  lessonRunIds: [],
  draft: {},
  baseAlgorithm: null,
  runIdAtLastEdit: null,
  simulated: false,
  runTabs: null,
  cores: 0,
  coresInUse: null,
  signaling: { serverHost: null, address: undefined },
  faults: noFaults,
  lesson: null,
  showsAllControls: false,
  urlProblems: [],
  settingsNotes: [],
  datasets: {},
  log: [],
  notice: null,
  screen: 'dashboard',
  paper: 'pr-sgd',
  view: 'charts',
  area: null,
  isQueueRunning: false,
  search: null,
  hasBackgroundRun: false,
  isLaunching: false,
  xAxis: 'steps',
  smoothing: 'off',
  metrics: new MetricsStore(),
  metricsVersion: 0,
  lastActivityAtMs: 0,
  nowMs: Date.now(),
})

const store = createStore<LabState>()(isolateListeners(createInitialState))

/**
 * The store as components see it. A hidden page is not rendered while a run is prepared or trains,
 * because that would take the CPU from the workers. It catches up when it becomes visible, or when
 * the run pauses or ends.
 */
const storeForRendering = {
  ...store,
  subscribe(render: (state: LabState, previousState: LabState) => void) {
    const renderNow = () => render(store.getState(), store.getState())
    const renderUnlessWorking = () => {
      const phase = store.getState().run?.phase
      if (phase !== 'preparing' && phase !== 'running') renderNow()
    }
    const unsubscribe = store.subscribe((state, previousState) => {
      // A run begins with several changes in a row, so a hidden page decides after the last one.
      if (document.hidden) queueMicrotask(renderUnlessWorking)
      else render(state, previousState)
    })
    document.addEventListener('visibilitychange', renderNow)
    return () => {
      unsubscribe()
      document.removeEventListener('visibilitychange', renderNow)
    }
  },
}

const useSelection = <T>(select: (state: LabState) => T): T => useStore(storeForRendering, select)

/**
 * The hook that selects from the page's state. It also has the store's `getState`, `setState` and
 * `subscribe`.
 */
export const useLab = Object.assign(useSelection, store)

/** Remembers which run was on screen when the form's values (`draft`) were last edited. */
useLab.subscribe(({ draft, run }, previousState) => {
  if (draft !== previousState.draft && run?.id === previousState.run?.id)
    useLab.setState({ runIdAtLastEdit: run?.id ?? null })
})

/**
 * Registers the extras, and adds the initial values of the fields that they declare on the room.
 * Called once, before the page starts.
 */
export function addExtras(extras: readonly PageExtra[], roomExtras: readonly RoomExtra[]): void {
  useLab.setState(({ room }) => ({
    extras,
    room: Object.assign({}, ...roomExtras.map(({ plan }) => plan?.initial), room),
  }))
}

/**
 * Adds an entry to the log. Warnings and errors also appear as a notice.
 * @param action a button for the notice. With one, an 'info' entry appears as a notice too
 */
export function addToLog(level: LogEntry['level'], text: string, action?: Notice['action']): void {
  const entry = { atMs: Date.now(), level, text }
  useLab.setState(({ log, notice }) => ({
    log: [...log, entry].slice(-MAX_LOG_ENTRIES),
    notice: level === 'info' && !action ? notice : { ...entry, action },
  }))
}

/** Resolves as soon as the state of the page is as wanted, or when the signal fires. */
export function waitForState(
  isWanted: (state: LabState) => boolean,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise((resolve) => {
    const check = () => {
      if (!signal?.aborted && !isWanted(useLab.getState())) return
      unsubscribe()
      signal?.removeEventListener('abort', check)
      resolve()
    }
    const unsubscribe = useLab.subscribe(check)
    signal?.addEventListener('abort', check)
    check()
  })
}
