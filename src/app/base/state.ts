/*
 * The types of what the page shows about its room and its run. A room is a group of browser tabs
 * that can train together, and its host is the tab that coordinates them. Lessons are guided
 * sequences of runs, and extras are optional features that plug into the page.
 */

import type {
  About,
  ExtraAbout,
  ExtraPlan,
  RunPhase,
  RunState,
  ShownLesson,
} from '../../cluster/index.ts'
import type { BackendChoice } from '../../engine/index.ts'
import type { ByteCount, PeerId, TabInRoom } from '../../p2p/index.ts'
import type { DeviceFacts, PeerFacts } from './reach.ts'

/**
 * 'offline': the signaling server is lost, but the tabs are still connected. 'removed': the host
 * has removed this tab.
 */
export type RoomPhase = 'connecting' | 'open' | 'offline' | 'failed' | 'removed'

/** A tab in the room, as this page knows it. */
export interface ShownTab
  extends Omit<TabInRoom, 'about'>,
    Pick<About, 'device' | 'terms' | 'declined'>,
    ExtraAbout {
  /** its training thread is busy with simulated workers, so runs of the room start without it */
  busy: boolean
  /** its position in the host's order for the next run, counting the tabs that sit out */
  place: number
  /** it will only watch the next run */
  sitsOut: boolean
  backend: BackendChoice | null
  /** what the tab is doing before training: loading data, compiling, ready */
  preparing: { stage: string; fraction: number } | null
  /** it runs in Node, without a browser */
  headless: boolean
  /**
   * whether the tab is in this browser or in another one; null if it runs without a browser, or has
   * not said so yet
   */
  browser: 'this' | 'other' | null
  /** its user is doing something else, so runs that others start leave it out */
  isOccupied: boolean
}

/** Bytes between this tab and another one since their channel opened, as counted here. */
export interface LinkBytes {
  peer: PeerId
  sent: ByteCount
  received: ByteCount
  /**
   * both tabs are in the same browser and the same run, so vectors can go directly between their
   * workers
   */
  isInSameBrowserRun: boolean
}

/**
 * How this tab reaches another one, or why it cannot. Includes tabs that are trying to enter the
 * room.
 */
export interface PeerView extends PeerFacts {
  peer: PeerId
  /** sent and received together, at the last measurement */
  bytesPerSecond: number
}

/** How this tab reaches others. */
export interface ConnectivityView {
  device: DeviceFacts
  peers: PeerView[]
}

/** The room as this page knows it. */
export interface ShownRoom extends ExtraPlan {
  phase: RoomPhase
  name: string
  secret: string
  /** this is the browser's default room, which it joins if the URL names none */
  isHome: boolean
  /** why the room is not open, or what happened last */
  message: string
  /** whether only the host can change what all tabs see and train */
  locked: boolean
  /** whether this tab is the first in a class whose teacher has not come */
  isUnopenedClass: boolean
  /** whether tabs that enter the room during a run join that run */
  latecomers: boolean
  /** the host's position in a lesson that it presents to all tabs */
  lesson: ShownLesson | null
  tabs: ShownTab[]
}

/** `replay`: a recording, shown up to a chosen moment */
export type ShownPhase = RunPhase | 'replay'

/** Everything but the metrics of a run or a recording on screen. */
export interface ShownRun extends Omit<RunState, 'phase'> {
  phase: ShownPhase
  /** remarks on the run's settings, made when it started */
  notes?: string[]
}

/** How other tabs and devices can reach this page's room. */
export interface SignalingInfo {
  /** host of the signaling server; null if the pages come from the same server */
  serverHost: string | null
  /** the server's address for other devices, if it has named one */
  address: string | undefined
  /** command that starts that server, if it is not npm */
  command?: string
}

/** Something that happened. Warnings and errors also appear as a notice. */
export interface LogEntry {
  atMs: number
  level: 'info' | 'warning' | 'error'
  text: string
}

/** The message that is on screen. */
export interface Notice extends LogEntry {
  /** a button in the notice, such as “Undo” */
  action?: { label: string; onClick(): void }
}

/** Whether there is a run that has not ended. */
export const isActive = (run: ShownRun | null): run is ShownRun =>
  run !== null && (run.phase === 'preparing' || run.phase === 'running' || run.phase === 'paused')

export const isOwnTabHost = ({ tabs }: Pick<ShownRoom, 'tabs'>): boolean =>
  tabs.some(({ self, host }) => self && host)

/**
 * Whether this tab is in a room that another one has locked. Then only the other one can change
 * what all tabs see and train.
 */
export const isLockedByOtherTab = ({ locked, tabs }: Pick<ShownRoom, 'locked' | 'tabs'>): boolean =>
  locked && tabs.some(({ self, host }) => self && !host)

/**
 * The views in the middle of the dashboard, in the order of their tabs. Lessons store these names;
 * some of the views come from extras.
 */
export const viewNames = [
  'assignment',
  'charts',
  'compare',
  'predictions',
  'workers',
  'class',
  'runs',
  'method',
] as const

export type ViewName = (typeof viewNames)[number]
