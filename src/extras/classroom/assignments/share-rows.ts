import { isActive } from '../../../app/api/base.ts'
import type { LabActions } from '../../../app/api/lab.ts'
import {
  hasOwnData,
  leaveStartPage,
  loadStoredRuns,
  storeRun,
  useLab,
} from '../../../app/api/lab.ts'
import { findShownPosition, openLesson } from '../../../app/api/lessons.ts'
import {
  MetricsStore,
  packMetrics,
  readMetrics,
  toImportedRun,
  toMetricHeader,
  toStoredRun,
} from '../../../app/api/records.ts'
import type { Tab } from '../../../cluster/index.ts'
import { keyOf, rowsOf, runOf } from './rows.ts'
import { runMissingRows, stopRows, useRowsUnderWay } from './run-rows.ts'
import { MAX_RECORDING_BYTES, shareRecordings } from './share-recordings.ts'

/*
 * The tabs of a room can share the rows of an assignment: each trains one after the other that no
 * other tab has, and gets the recordings of the rest. The host begins and ends this for all. Which
 * row a tab trains, it says about itself.
 */

/** The last recordings may arrive after the host has ended this. */
const LATE_MS = 10_000
/** Most bytes of a recording from another tab, once unpacked. */
const MAX_UNPACKED = 20_000_000

type Actions = Pick<LabActions, 'start' | 'stop' | 'changePlan'>

/** Takes part when the room shares the rows of an assignment. */
export function keepSharedRows({ room, coordinator }: Tab, actions: Actions): void {
  let endedAtMs = Number.NEGATIVE_INFINITY
  const send = shareRecordings(room, async (file) => {
    const isWanted =
      useLab.getState().room.sharedRows !== null || performance.now() - endedAtMs < LATE_MS
    return !isWanted || takeRecording(file)
  })
  useRowsUnderWay.subscribe(({ row }, before) => {
    if (row !== before.row)
      coordinator.updateAbout({ row: useLab.getState().room.sharedRows && row })
  })
  useLab.subscribe(({ room, run }, before) => {
    const { sharedRows } = room
    if (
      room !== before.room &&
      JSON.stringify(sharedRows) !== JSON.stringify(before.room.sharedRows)
    ) {
      if (sharedRows) void takePart(sharedRows, actions)
      else {
        endedAtMs = performance.now()
        stopRows(actions)
      }
    }
    const isRow = useRowsUnderWay.getState().row !== null
    if (sharedRows && isRow && run?.phase === 'finished' && before.run?.phase !== 'finished')
      void share(send)
  })
  const { sharedRows } = useLab.getState().room
  if (sharedRows) void takePart(sharedRows, actions)
}

async function takePart(
  shared: { id: string; code: string | null },
  actions: Actions,
): Promise<void> {
  const place = findShownPosition({ ...shared, step: 0, trial: 0 })
  const { lesson, run, screen, room, replay } = useLab.getState()
  const isElsewhere =
    isActive(run) ||
    hasOwnData(screen) ||
    (!lesson && replay?.isAutoOpened === false) ||
    (lesson !== null && lesson.lesson.id !== place?.lesson.id)
  // Whoever is busy with something else is left alone, and so is a tab that sits out.
  if (!place || isElsewhere || room.tabs.some(({ self, sitsOut }) => self && sitsOut)) return
  if (!lesson) openLesson(place.lesson, place.code)
  leaveStartPage()
  await runMissingRows(place.lesson, actions)
  const { tabs, sharedRows } = useLab.getState().room
  if (sharedRows && tabs.some(({ self, host }) => self && host))
    actions.changePlan({ sharedRows: null })
}

/** Sends the run that has just finished to the others. */
async function share(send: (file: Uint8Array) => void): Promise<void> {
  const { run, metrics, room } = useLab.getState()
  if (!run) return
  const header = toMetricHeader(toStoredRun(run, metrics, room, Date.now()))
  const whole = await packMetrics(header, metrics)
  if (whole.length <= MAX_RECORDING_BYTES) return send(whole)
  const file = await packMetrics(header, withLastSteps(metrics))
  if (file.length <= MAX_RECORDING_BYTES) send(file)
}

/**
 * The metrics with only the last step of each worker, which says how far it came and what it has
 * sent. Table and curves need no other.
 */
export function withLastSteps(metrics: MetricsStore): MetricsStore {
  const last = new Map(metrics.listWorkers().map(({ rank, steps }) => [rank, steps.last('step')]))
  const short = new MetricsStore()
  for (const event of metrics.sortedEvents())
    if (event.type !== 'step' || event.step === last.get(event.rank)) short.add(event)
  return short
}

/** Keeps a row that another tab has trained. Returns false for a file that no tab would send. */
async function takeRecording(file: Uint8Array<ArrayBuffer>): Promise<boolean> {
  try {
    const { header, metrics } = await readMetrics(new Blob([file]), {}, MAX_UNPACKED)
    const { lesson } = useLab.getState()
    const row = lesson && rowsOf(lesson.lesson).find(({ key }) => key === keyOf(header.config))
    // Another tab of this browser may have stored it already. Only runs that are missing are taken
    // from others.
    const kept = await loadStoredRuns()
    if (row && !runOf(row, kept) && kept.every(({ id }) => id !== header.run))
      await storeRun(toImportedRun(header, metrics, Date.now()), metrics, null)
    return true
  } catch {
    return false
  }
}
