/*
 * The seam through which extras join the page. main.tsx puts their list into the store, and nothing
 * else here imports an extra. An extra lists what it has, and loads the code with `lazy` or
 * `import()` when it is first used; extras/experiments/page/index.tsx is a short example.
 */

import type { ComponentType } from 'react'
import type { Tab } from '../../cluster/index.ts'
import type { RunConfig, TrainedModel } from '../../engine/index.ts'
import type { ViewName } from '../base/state.ts'
import type { MetricsStore } from '../record/metrics/metrics-store.ts'
import type { StoredRun } from '../record/past-runs/stored-run.ts'
import type { LabActions, Launch, SimulationControls } from './action-types.ts'
import type { LessonPosition } from './lessons/schema.ts'
import type { PageState, ScreenName } from './page-state.ts'

export interface PageExtra {
  screens?: readonly ExtraScreen[]
  views?: readonly ExtraView[]
  /** What it adds to screens of the core, by slot. */
  parts?: { [Name in keyof SlotProps]?: ExtraPart<SlotProps[Name]> }
  fileTypes?: readonly FileType[]
  /**
   * Called once, before the page chooses its screen and enters its room. An embedded page does
   * neither.
   */
  beforeRoom?(): void
  /** Called once, when the page has a tab. */
  start?(session: Session): void
  /** Adds what a run needs of this extra. Returns undefined for a run that needs nothing. */
  beforeRun?(launch: Launch, tab: Tab): Promise<Launch> | undefined
  /** Whether the user is doing something here that strangers must not interrupt. */
  isOccupied?(state: PageState): boolean
  /**
   * Whether the room has begun something of this extra, so that the page offers nothing else by
   * itself.
   */
  hasBegun?(state: PageState): boolean
}

export interface Session {
  actions: LabActions
  tab: Tab
  /** Makes a simulated run that the dashboard does not show. */
  createBackgroundRun(): SimulationControls
}

/** Fills the page between header and dialogs. */
export interface ExtraScreen {
  name: ScreenName
  title: string
  Content: ComponentType
  /**
   * Set if people work with their own data here, which nothing else may take away. It is what the
   * tab tells its room.
   */
  keepsTo?: string
  /** Whether such a run is followed here. */
  follows?(config: RunConfig): boolean
  /** Whether it chooses the settings of its runs, which then stay out of the form. */
  hasOwnSettings?: boolean
  /** Whether people with other devices are still to come. */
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
  /** Without it, the part is always there. */
  when?(state: PageState, props: Props): boolean
}

/** The slots in the core's screens that extras can fill, each with the props that it passes. */
export interface SlotProps {
  belowHeader: object
  headerButtons: object
  doors: object
  dialogs: object
  aboveForm: object
  belowForm: object
  /** in place of the field with the layers of an imported model, which are nothing to type in */
  importedModel: { layers: string }
  /** in place of the estimate of a run's duration */
  runLength: { config: RunConfig }
  aboveViews: object
  belowCharts: object
  runButtons: { run: StoredRun }
  lessonMenu: object
  lessonStep: { place: LessonPosition }
  /** in place of the button that ends a lesson */
  lessonEnd: { place: LessonPosition; variant: string }
  /** `model` is null where this page does not have it. */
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

/** Files that somebody has dropped or chosen. Errors appear in the log. */
export interface FileType {
  /** The type with the highest one is asked first. Those of the core are in shell/open-files.ts. */
  priority: number
  takes(files: File[], state: PageState): boolean | Promise<boolean>
  open(files: File[]): unknown
}
