/*
 * The plug-in interface for *extras*: optional features that add screens, views and UI parts to the
 * core of the page. main.tsx puts their list into the store, and nothing else here imports an
 * extra. An extra declares what it adds, and loads the code with `lazy` or `import()` on first use.
 * extras/experiments/page/index.tsx is a short example.
 */

import type { ComponentType } from 'react'
import type { Tab } from '../../cluster/index.ts'
import type { RunConfig, TrainedModel } from '../../engine/index.ts'
import type { ViewName } from '../base/state.ts'
import type { ItemRecord } from '../record/database/schema.ts'
import type { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { StoredRun } from '../record/past-runs/stored-run.ts'
import type { LabActions, LaunchRequest, SimulationControls } from './action-types.ts'
import type { LessonPosition } from './lessons/schema.ts'
import type { PageState, ScreenName } from './page-state.ts'

export interface PageExtra {
  screens?: readonly ExtraScreen[]
  views?: readonly ExtraView[]
  /** The components that it adds to screens of the core, by slot. */
  parts?: { [Name in keyof SlotProps]?: ExtraPart<SlotProps[Name]> }
  fileTypes?: readonly FileType[]
  /**
   * Called once, before the page chooses its screen and enters its room (the group of tabs that
   * train together). A page that is embedded in another site does neither.
   */
  beforeRoom?(): void
  /** Called once, when the page has created its `Tab`, which connects it to the room. */
  start?(session: Session): void
  /**
   * Returns the request with what this extra adds, such as user data. Returns undefined if it adds
   * nothing.
   */
  beforeRun?(launch: LaunchRequest, tab: Tab): Promise<LaunchRequest> | undefined
  /**
   * Whether the user is busy with this extra, so that runs started by other people must leave this
   * tab out.
   */
  isOccupied?(state: PageState): boolean
  /**
   * Whether the room has begun an activity of this extra. If so, the page does not suggest other
   * activities.
   */
  hasActivityBegun?(state: PageState): boolean
}

export interface Session {
  actions: LabActions
  tab: Tab
  /** Makes a simulated run that the dashboard does not show. */
  createBackgroundRun(): SimulationControls
}

/** A screen of an extra. It fills the page below the header. */
export interface ExtraScreen {
  name: ScreenName
  title: string
  Content: ComponentType
  /**
   * The name of the activity, if users work with their own data on this screen. The tab announces
   * the name to its room, so that other people's runs do not take over the screen.
   */
  protectedActivity?: string
  /** Whether this screen, instead of the dashboard, shows a run with this configuration. */
  showsRun?(config: RunConfig): boolean
  /**
   * Whether the screen chooses the settings of its runs itself. They are then not copied into the
   * form.
   */
  hasOwnSettings?: boolean
  /** Whether the screen expects people with other devices to join. */
  waitsForOthers?: boolean
}

/** A view in the middle of the dashboard. It takes the place of the core's view with its name. */
export interface ExtraView {
  name: ViewName
  label: string
  Content: ComponentType
  when?(state: PageState): boolean
}

export interface ExtraPart<Props> {
  Content: ComponentType<Props>
  /** Whether the part is shown. Without this function, it always is. */
  when?(state: PageState, props: Props): boolean
}

/** The slots in the core's screens that extras can fill, each with the props that it passes. */
export interface SlotProps {
  belowHeader: object
  headerButtons: object
  /** buttons on the start page that lead to other parts of the lab */
  doors: object
  dialogs: object
  aboveForm: object
  belowForm: object
  /** replaces the field for the layers of an imported model, which cannot be edited as text */
  importedModel: { layers: string }
  /** in place of the estimate of a run's duration */
  runLength: { config: RunConfig }
  aboveViews: object
  belowCharts: object
  runButtons: { run: StoredRun }
  /** beside an item in the list of what this browser stores */
  itemButtons: { item: ItemRecord }
  lessonMenu: object
  lessonStep: { position: LessonPosition }
  /** in place of the button that ends a lesson */
  lessonEnd: { position: LessonPosition; variant: string }
  /**
   * buttons that export the trained model; `model` is null if this page does not have its weights
   */
  modelExports: { config: RunConfig; model: { name: string; trained: TrainedModel } | null }
  dataExports: RunExports
  reportExports: RunExports
}

/** A run to export, with all its metrics. */
export interface Exportable {
  run: StoredRun
  metrics: MetricsStore
}

export interface RunExports {
  /** Loads the run, and passes it on with the name for its file. Errors appear in the log. */
  save(write: (exported: Exportable, name: string) => void | Promise<void>): Promise<void>
}

/** A handler for files that the user has dropped or chosen. Its errors appear in the log. */
export interface FileType {
  /**
   * The handler with the highest priority is asked first. The core's handlers are in
   * shell/open-files.ts.
   */
  priority: number
  accepts(files: File[], state: PageState): boolean | Promise<boolean>
  open(files: File[]): unknown
}
