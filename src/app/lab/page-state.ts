/*
 * The fields of the page's store. A *room* is a group of browser tabs that can train together, and
 * *extras* are optional features that plug into the page.
 */

import type { Faults } from '../../cluster/index.ts'
import type { AlgorithmConfig, ConfigIssue } from '../../engine/index.ts'
import type { DatasetStatuses, Draft } from '../../library/index.ts'
import type { PaperId } from '../base/papers.ts'
import type {
  ConnectivityView,
  LinkBytes,
  LogEntry,
  Notice,
  ShownRoom,
  ShownRun,
  SignalingInfo,
  ViewName,
} from '../base/state.ts'
import type { XAxis } from '../record/charts/rows.ts'
import type { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { Smoothing } from '../record/metrics/smoothing.ts'
import type { EarlierRun } from '../record/past-runs/earlier-runs.ts'
import type { Replay } from '../record/past-runs/recording.ts'
import type { LessonPosition, LessonRunId } from './lessons/schema.ts'

/**
 * The screens that can fill the page; `front` is the start page. Extras add their screens, and
 * their fields of `PageState`, by declaration merging.
 */
export interface Screens {
  front: true
  dashboard: true
  papers: true
}

export type ScreenName = keyof Screens

/** The number of tabs of a run, which links name so that they repeat it. */
export interface RunTabs {
  count: number
  /**
   * True for a link that was opened: Start waits for exactly this many tabs. False for the page's
   * own last run, after which the user may add or close tabs and train again.
   */
  isRequired: boolean
}

/**
 * Everything that the screen shows. Components read it, and change it only through actions:
 * `page-actions.ts` and `actions.ts`.
 */
export interface PageState {
  room: ShownRoom
  /** the bytes sent and received over each connection to another tab, refreshed once a second */
  links: LinkBytes[]
  /** how this tab reaches others, refreshed every few seconds */
  connectivity: ConnectivityView
  /** whether the dialog “Why can’t we connect?” is open */
  isConnectionHelpOpen: boolean
  run: ShownRun | null
  /**
   * the recording on screen, to which `run` and `metrics` then belong; null for a run of this page
   */
  replay: Replay | null
  /** earlier runs whose curves the charts still show, newest first */
  earlierRuns: readonly EarlierRun[]
  /** the runs that began in the open lesson, oldest first */
  lessonRunIds: readonly LessonRunId[]
  /** the form's values for the next run, as the user has typed them */
  draft: Draft
  /** the built-in algorithm that the user has copied into a custom update rule, if any */
  baseAlgorithm: AlgorithmConfig | null
  /** id of the run that was on screen when the form changed last; null if there was none */
  runIdAtLastEdit: string | null
  /** whether the Start button trains simulated workers in this tab instead of the room's tabs */
  simulated: boolean
  /** null unless the form's settings are those of a run in tabs */
  runTabs: RunTabs | null
  /** number of cores that this tab may compute on */
  cores: number
  /** number of cores that this tab's run computes on; null before the first run */
  coresInUse: number | null
  /** how other tabs and devices can reach this room */
  signaling: SignalingInfo
  /** the faults that are injected into this tab's worker */
  faults: Faults
  /** null outside of lessons */
  lesson: LessonPosition | null
  /** the form shows all settings, not only the first few or those of the lesson */
  showsAllControls: boolean
  /** problems with the page's address */
  urlProblems: ConfigIssue[]
  /** remarks on how the link, file or script that filled the form was interpreted */
  settingsNotes: string[]
  /** state of the data sets that the server or this browser prepares; empty if neither does */
  datasets: DatasetStatuses
  log: LogEntry[]
  /** the last warning, error or offer to undo something, until the user has dismissed it */
  notice: Notice | null
  screen: ScreenName
  /** the paper to which the page “Papers” scrolls */
  paper: PaperId
  /** what the middle of the dashboard shows */
  view: ViewName
  /** which half of the dashboard a narrow screen shows; null until anything has chosen one */
  area: 'run' | 'views' | null
  /** a queue is starting runs automatically, so their start must not change `area` */
  isQueueRunning: boolean
  /** what has been typed into the search; null while nobody searches */
  search: string | null
  /** the training thread has a run that the dashboard does not show */
  hasBackgroundRun: boolean
  /** this tab has asked for a run, which has neither begun nor been refused yet */
  isLaunching: boolean
  xAxis: XAxis
  /** how much the noisy lines in the charts are smoothed */
  smoothing: Smoothing
  /**
   * metrics of the run on screen. They are changed in place, so components watch `metricsVersion`
   */
  metrics: MetricsStore
  metricsVersion: number
  /** time of the last metric or change of phase, in milliseconds since the Unix epoch */
  lastActivityAtMs: number
  /**
   * the current time, refreshed once a second during a run, so that components which show durations
   * re-render
   */
  nowMs: number
}
