import { parseRunConfig } from '../../engine/index.ts'
import type { ShownRoom, ShownRun, ShownTab } from './state.ts'

/** A tab in the room. The tab with rank 0 is this one, and the host. */
export const createShownTab = (
  id: string,
  rank: number,
  overrides: Partial<ShownTab> = {},
): ShownTab => ({
  id,
  name: `Tab ${id}`,
  rank,
  self: rank === 0,
  host: rank === 0,
  link: 'open',
  hidden: false,
  busy: false,
  place: rank,
  sitsOut: false,
  backend: null,
  preparing: null,
  pictures: [],
  passages: null,
  device: null,
  terms: {},
  declined: null,
  table: null,
  asksSums: null,
  largePicturesSeconds: null,
  backbone: 'missing',
  model: null,
  headless: false,
  row: null,
  browser: 'this',
  isOccupied: false,
  ...overrides,
})

export const createShownRoom = (tabs: ShownTab[]): ShownRoom => ({
  phase: 'open',
  name: 'lobby',
  secret: '',
  isHome: true,
  isUnopenedClass: false,
  message: '',
  locked: false,
  latecomers: true,
  classes: [],
  columns: null,
  lesson: null,
  sharedRows: null,
  tabs,
})

/** A run of the tabs with these ids, by rank. */
export const createShownRun = (
  ids: string[],
  phase: ShownRun['phase'],
  overrides: Partial<ShownRun> = {},
): ShownRun => ({
  id: 'r1',
  config: parseRunConfig({}),
  phase,
  workers: ids.map((id) => ({ id, name: `Tab ${id}`, lost: false })),
  shards: null,
  parameters: null,
  message: '',
  simulation: null,
  ...overrides,
})

/** The same run after these tabs were lost. */
export const markWorkersLost = (run: ShownRun, lost: string[]): ShownRun => ({
  ...run,
  workers: run.workers.map((worker) => ({ ...worker, lost: lost.includes(worker.id) })),
})
