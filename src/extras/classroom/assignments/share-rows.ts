/*
 * The tabs of a room can share the *rows* of an assignment, which are its runs. Each tab trains
 * rows that no other tab has, announces which one it is training, and receives the *recordings*
 * (packed metrics) of the rest. The host starts and ends the sharing by setting `sharedRows` in the
 * room's state.
 */

import { isActive } from '../../../app/api/base.ts'
import type { LabActions } from '../../../app/api/lab.ts'
import {
  isUserDataScreen,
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
import { findRunForRow, listAssignmentRows, toRowKey } from './rows.ts'
import { runMissingRows, stopRows, useRowQueue } from './run-rows.ts'
import { MAX_RECORDING_BYTES, shareRecordings } from './share-recordings.ts'

/**
 * The last recordings may arrive after the host has ended the sharing. They are accepted for this
 * long.
 */
const LATE_RECORDING_MS = 10_000
/** The limit on the unpacked size of a recording from another tab. */
const MAX_UNPACKED_BYTES = 20_000_000

type Actions = Pick<LabActions, 'start' | 'stop' | 'changePlan'>

/** Takes part when the room shares the rows of an assignment. */
export function joinRowSharing({ room, coordinator }: Tab, actions: Actions): void {
  let sharingEndedAtMs = Number.NEGATIVE_INFINITY
  const sendRecording = shareRecordings(room, async (file) => {
    const acceptsRecordings =
      useLab.getState().room.sharedRows !== null ||
      performance.now() - sharingEndedAtMs < LATE_RECORDING_MS
    return !acceptsRecordings || storeReceivedRun(file)
  })
  useRowQueue.subscribe(({ row }, previous) => {
    if (row !== previous.row)
      coordinator.updateAbout({ row: useLab.getState().room.sharedRows && row })
  })
  useLab.subscribe(({ room, run }, previous) => {
    const { sharedRows } = room
    if (
      room !== previous.room &&
      JSON.stringify(sharedRows) !== JSON.stringify(previous.room.sharedRows)
    ) {
      if (sharedRows) void trainSharedRows(sharedRows, actions)
      else {
        sharingEndedAtMs = performance.now()
        stopRows(actions)
      }
    }
    const isTrainingRow = useRowQueue.getState().row !== null
    if (
      sharedRows &&
      isTrainingRow &&
      run?.phase === 'finished' &&
      previous.run?.phase !== 'finished'
    )
      void sendFinishedRun(sendRecording)
  })
  const { sharedRows } = useLab.getState().room
  if (sharedRows) void trainSharedRows(sharedRows, actions)
}

async function trainSharedRows(
  sharedLesson: { id: string; code: string | null },
  actions: Actions,
): Promise<void> {
  const position = findShownPosition({ ...sharedLesson, step: 0, trial: 0 })
  const { lesson, run, screen, room, replay } = useLab.getState()
  // The user is busy with a run, their own data, a replay that they opened, or another lesson.
  const isOccupied =
    isActive(run) ||
    isUserDataScreen(screen) ||
    (!lesson && replay?.isAutoOpened === false) ||
    (lesson !== null && lesson.lesson.id !== position?.lesson.id)
  // A tab takes no part if its user is doing something else, or if it is set to sit out runs.
  if (!position || isOccupied || room.tabs.some(({ self, sitsOut }) => self && sitsOut)) return
  if (!lesson) openLesson(position.lesson, position.code)
  leaveStartPage()
  await runMissingRows(position.lesson, actions)
  const { tabs, sharedRows } = useLab.getState().room
  if (sharedRows && tabs.some(({ self, host }) => self && host))
    actions.changePlan({ sharedRows: null })
}

/** Sends the run that has just finished to the others. */
async function sendFinishedRun(send: (file: Uint8Array) => void): Promise<void> {
  const { run, metrics, room } = useLab.getState()
  if (!run) return
  const header = toMetricHeader(toStoredRun(run, metrics, room, Date.now()))
  const fullFile = await packMetrics(header, metrics)
  if (fullFile.length <= MAX_RECORDING_BYTES) return send(fullFile)
  const file = await packMetrics(header, keepOnlyLastSteps(metrics))
  if (file.length <= MAX_RECORDING_BYTES) send(file)
}

/**
 * Drops all step events but each worker's last one, which says how many steps it did and what it
 * sent. The table and the curves need no other step events.
 */
export function keepOnlyLastSteps(metrics: MetricsStore): MetricsStore {
  const lastStepByRank = new Map(
    metrics.listWorkers().map(({ rank, steps }) => [rank, steps.last('step')]),
  )
  const trimmed = new MetricsStore()
  for (const event of metrics.sortedEvents())
    if (event.type !== 'step' || event.step === lastStepByRank.get(event.rank)) trimmed.add(event)
  return trimmed
}

/** Stores a row that another tab has trained. Resolves with false if the file is invalid. */
async function storeReceivedRun(file: Uint8Array<ArrayBuffer>): Promise<boolean> {
  try {
    const { header, metrics } = await readMetrics(new Blob([file]), {}, MAX_UNPACKED_BYTES)
    const { lesson } = useLab.getState()
    const row =
      lesson && listAssignmentRows(lesson.lesson).find(({ key }) => key === toRowKey(header.config))
    // Another tab of this browser may have stored it already. Only runs that are missing are taken
    // from others.
    const storedRuns = await loadStoredRuns()
    if (row && !findRunForRow(row, storedRuns) && storedRuns.every(({ id }) => id !== header.run))
      await storeRun(toImportedRun(header, metrics, Date.now()), metrics, null)
    return true
  } catch {
    return false
  }
}
