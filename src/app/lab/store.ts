import { create, type StateCreator } from 'zustand'
import { type Faults, noFaults, type RoomExtra } from '../../cluster/index.ts'
import type { AlgorithmConfig, ConfigIssue } from '../../engine/index.ts'
import type { DatasetStatuses, Draft } from '../../library/index.ts'
import type { Company } from '../../p2p/index.ts'
import type { LinkBytes, LogEntry, Meeting, Notice, ReachView, ShownRoom, ShownRun, ShownTab, ViewName } from '../base/state.ts'
import type { XAxis } from '../record/charts/rows.ts'
import { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { Smoothing } from '../record/metrics/smoothing.ts'
import type { EarlierRun } from '../record/past-runs/earlier-runs.ts'
import type { Replay } from '../record/past-runs/recording.ts'
import type { ExtraScreen, PageExtra } from './extras.ts'
import type { LessonPlace } from './lessons/place.ts'

/** What can fill the page. Extras add their screens by declaration merging, and their fields of `LabState` too. */
export interface Screens {
  front: true
  dashboard: true
}

export type ScreenName = keyof Screens

export const screensOf = ({ extras }: LabState = useLab.getState()): ExtraScreen[] => extras.flatMap(({ screens = [] }) => screens)

/** Whether people work with their own data on this screen, which nothing else may take away. */
export const hasOwnData = (screen: ScreenName): boolean => screensOf().some(({ name, keepsTo }) => name === screen && keepsTo)

/** Whether the room has begun something of an extra. */
export const hasExtraBegun = (state: LabState): boolean => state.extras.some((extra) => extra.hasBegun?.(state))

/** Everything that the screen shows. Components read it, and change it only through actions: `page-actions.ts` and `actions.ts`. */
export interface LabState {
  extras: readonly PageExtra[]
  room: ShownRoom
  /** bytes over this tab's own links, refreshed once a second */
  links: LinkBytes[]
  /** how this tab reaches others, refreshed every few seconds */
  reach: ReachView
  /** “Why can’t we connect?” is on screen */
  asksWhy: boolean
  run: ShownRun | null
  /** the recording on screen, to which `run` and `metrics` then belong; null for a run of this page */
  replay: Replay | null
  /** earlier runs whose curves the charts still show, newest first */
  earlier: readonly EarlierRun[]
  /** id of the run that was on screen when the lesson was opened; a lesson compares only its own runs */
  beforeLesson: string | null
  draft: Draft
  /** the algorithm from which somebody's own rule was made; null if it was not made from one */
  changedFrom: AlgorithmConfig | null
  /** id of the run that was on screen when the form changed last; null if there was none */
  changedDuring: string | null
  /** Start trains simulated workers in this tab instead of the room's tabs */
  simulated: boolean
  /** number of cores that this tab may compute on */
  cores: number
  /** number of cores that its run computes on; null before the first run */
  coresInUse: number | null
  /** how other tabs and devices can reach this room */
  meeting: Meeting
  /** other people on this server, whose room this tab could join */
  company: Company | null
  /** how this tab's worker misbehaves on purpose */
  faults: Faults
  /** null outside of lessons */
  lesson: LessonPlace | null
  /** the form shows all settings, not only the first few or those of the lesson */
  allControls: boolean
  /** problems with the page's address */
  urlProblems: ConfigIssue[]
  /** what the resolver has said about the link, file or script from which the form has its settings */
  settingsNotes: string[]
  /** state of the data sets that the server or this browser prepares; empty if neither does */
  datasets: DatasetStatuses
  log: LogEntry[]
  /** the last warning, error or offer to undo something, until the user has dismissed it */
  notice: Notice | null
  screen: ScreenName
  /** what the middle of the dashboard shows */
  view: ViewName
  /** which half of the dashboard a narrow screen shows; null until anything has chosen one */
  area: 'run' | 'views' | null
  /** runs follow each other by themselves, so that their start does not change the area */
  isQueueRunning: boolean
  /** what has been typed into the search; null while nobody searches */
  search: string | null
  /** the training worker has a run that the dashboard does not show */
  trainsAside: boolean
  xAxis: XAxis
  /** how much the noisy lines in the charts are smoothed */
  smoothing: Smoothing
  /** metrics of the run on screen. They are changed in place, so components watch `metricsVersion` */
  metrics: MetricsStore
  metricsVersion: number
  /** time of the last metric or change of phase, in milliseconds since the Unix epoch */
  lastNewsMs: number
  /** the current time, refreshed once a second during a run, for what depends on it */
  nowMs: number
}

const LOG_LIMIT = 300

/** If a listener throws, the other listeners still run, and so does the code that changed the state. The error is reported afterwards. */
const withSeparateListeners =
  <T>(initial: StateCreator<T>): StateCreator<T> =>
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
    return initial(set, get, store)
  }

const initialState = (): LabState => ({
  extras: [],
  // The extras' fields come with `addExtras`.
  room: {
    phase: 'connecting',
    name: '',
    secret: '',
    isHome: true,
    message: '',
    locked: false,
    latecomers: true,
    lesson: null,
    tabs: [] as ShownTab[],
  } as ShownRoom,
  links: [],
  reach: {
    device: {
      server: 'connecting',
      reason: null,
      others: 0,
      hasRelay: false,
      online: true,
      localNetworkDenied: false,
      onlyHere: false,
      addresses: null,
    },
    peers: [],
  },
  asksWhy: false,
  run: null,
  replay: null,
  earlier: [],
  beforeLesson: null,
  draft: {},
  changedFrom: null,
  changedDuring: null,
  simulated: false,
  cores: 0,
  coresInUse: null,
  meeting: { through: null, address: undefined },
  company: null,
  faults: noFaults,
  lesson: null,
  allControls: false,
  urlProblems: [],
  settingsNotes: [],
  datasets: {},
  log: [],
  notice: null,
  screen: 'dashboard',
  view: 'charts',
  area: null,
  isQueueRunning: false,
  search: null,
  trainsAside: false,
  xAxis: 'steps',
  smoothing: 'off',
  metrics: new MetricsStore(),
  metricsVersion: 0,
  lastNewsMs: 0,
  nowMs: Date.now(),
})

export const useLab = create<LabState>()(withSeparateListeners(initialState))

useLab.subscribe(({ draft, run }, before) => {
  if (draft !== before.draft && run?.id === before.run?.id) useLab.setState({ changedDuring: run?.id ?? null })
})

/** Called once, before the page starts. The room shows the initial values of the extras' fields until it is open. */
export function addExtras(extras: readonly PageExtra[], inRoom: readonly RoomExtra[]): void {
  useLab.setState(({ room }) => ({ extras, room: Object.assign({}, ...inRoom.map(({ plan }) => plan?.initial), room) }))
}

/** @param way what the user can do about it with a button. With one, plain news appears as a notice too */
export function addToLog(level: LogEntry['level'], text: string, way?: Notice['way']): void {
  const entry = { atMs: Date.now(), level, text }
  useLab.setState(({ log, notice }) => ({
    log: [...log, entry].slice(-LOG_LIMIT),
    notice: level === 'info' && !way ? notice : { ...entry, way },
  }))
}

/** Resolves as soon as the state of the page is as wanted, or when the signal fires. */
export function untilLab(isWanted: (state: LabState) => boolean, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const check = () => {
      if (!signal?.aborted && !isWanted(useLab.getState())) return
      stop()
      signal?.removeEventListener('abort', check)
      resolve()
    }
    const stop = useLab.subscribe(check)
    signal?.addEventListener('abort', check)
    check()
  })
}
