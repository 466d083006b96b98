/*
 * A queue that trains the missing *rows* of an assignment, which are runs with fixed settings, one
 * after the other with simulated workers. If the room shares the rows, each tab takes different
 * ones.
 */

import { create } from 'zustand'
import { isActive, type ShownRoom, type ShownRun } from '../../../app/api/base.ts'
import type { LabActions } from '../../../app/api/lab.ts'
import {
  loadStoredRuns,
  setQueueRunning,
  useLab,
  useStoredRuns,
  waitForState,
} from '../../../app/api/lab.ts'
import type { Lesson } from '../../../app/api/lessons.ts'
import { chooseTrial } from '../../../app/api/lessons.ts'
import { logIgnored } from '../../../engine/index.ts'
import { type AssignmentRow, findRunForRow, listAssignmentRows } from './rows.ts'

interface RowQueueState {
  /**
   * id of the assignment whose missing rows this tab trains, one after the other; null while it
   * does not
   */
  assignmentId: string | null
  /** index of the row that it trains now */
  row: number | null
}

const IDLE_QUEUE: RowQueueState = { assignmentId: null, row: null }
export const useRowQueue = create<RowQueueState>()(() => IDLE_QUEUE)

/**
 * Trains a row with simulated workers in this tab. Rejects if this tab cannot train now; the page's
 * log then shows why.
 */
export const runRow = (
  { config }: AssignmentRow,
  { start }: Pick<LabActions, 'start'>,
): Promise<void> => start(config, /* simulated */ true)

/** Ends `runMissingRows`, and the run that it has begun. */
export function stopRows({ stop }: Pick<LabActions, 'stop'>): void {
  const { row } = useRowQueue.getState()
  useRowQueue.setState(IDLE_QUEUE)
  if (row !== null && isActive(useLab.getState().run)) stop()
}

/**
 * Trains all rows that have no result yet, except those that other tabs train. Ends early when the
 * user stops a run or leaves the lesson. A run that fails is passed over, because the others may do
 * better.
 */
export async function runMissingRows(
  lesson: Lesson,
  actions: Pick<LabActions, 'start'>,
): Promise<void> {
  if (useRowQueue.getState().assignmentId !== null) return
  useRowQueue.setState({ assignmentId: lesson.id })
  const attemptedKeys = new Set<string>()
  const shouldContinue = () =>
    useRowQueue.getState().assignmentId === lesson.id &&
    useLab.getState().lesson?.lesson.id === lesson.id
  try {
    await waitForRunEnd()
    for (;;) {
      const storedRuns = await loadStoredRuns()
      const missingRows = listAssignmentRows(lesson).filter(
        (row) => !attemptedKeys.has(row.key) && !findRunForRow(row, storedRuns),
      )
      if (missingRows.length === 0 || !shouldContinue()) return
      const row = chooseFreeRow(missingRows, useLab.getState().room)
      if (!row) {
        await waitForQueueChange()
        continue
      }
      attemptedKeys.add(row.key)
      useRowQueue.setState({ row: row.index })
      await runRow(row, actions)
      if ((await waitForRunEnd()) === 'stopped') return
      useRowQueue.setState({ row: null })
    }
  } catch (error) {
    // `runRow` has already shown the reason in the page's log.
    logIgnored('run', 'running an assignment')(error)
  } finally {
    useRowQueue.setState(IDLE_QUEUE)
    // Puts the first run of the lesson's current step back into the form, which would otherwise
    // keep the last row's settings.
    const position = useLab.getState().lesson
    if (position?.lesson.id === lesson.id) chooseTrial(position, 0)
  }
}

/**
 * Chooses a row that no other tab trains. Tabs that begin at the same time take different ones. If
 * two take the same after all, they get the same result.
 */
export function chooseFreeRow(
  missingRows: readonly AssignmentRow[],
  { tabs, sharedRows }: Pick<ShownRoom, 'tabs' | 'sharedRows'>,
): AssignmentRow | undefined {
  if (!sharedRows) return missingRows[0]
  const takenRowIndices = tabs.filter((tab) => !tab.self).map((tab) => tab.row)
  const freeRows = missingRows.filter(({ index }) => !takenRowIndices.includes(index))
  const ownTabIndex = tabs.findIndex((tab) => tab.self)
  return freeRows[ownTabIndex % freeRows.length]
}

/** Resolves with the phase in which the run on screen has ended, or will end. */
async function waitForRunEnd(): Promise<ShownRun['phase']> {
  await waitForState(({ run }) => !isActive(run))
  return useLab.getState().run?.phase ?? 'stopped'
}

/**
 * Resolves when another tab has begun or finished a row or has left, or when this tab's queue or
 * lesson has changed.
 */
function waitForQueueChange(): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribers = [
      useLab.subscribe(
        ({ room, lesson }, previous) =>
          (room !== previous.room || lesson !== previous.lesson) && finish(),
      ),
      useStoredRuns.subscribe(
        ({ runs }, previous) => runs?.length !== previous.runs?.length && finish(),
      ),
      useRowQueue.subscribe(() => finish()),
    ]
    const finish = () => {
      for (const unsubscribe of unsubscribers) unsubscribe()
      resolve()
    }
  })
}

// Tells the page about the queue, so that its runs do not change the screen while the student
// reads.
useRowQueue.subscribe(({ assignmentId }) => setQueueRunning(assignmentId !== null))
