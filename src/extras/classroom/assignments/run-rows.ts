import { create } from 'zustand'
import { isActive, type ShownRoom, type ShownRun } from '../../../app/api/base.ts'
import type { LabActions } from '../../../app/api/lab.ts'
import { loadStoredRuns, useKeptRuns, useLab, waitForState } from '../../../app/api/lab.ts'
import type { Lesson } from '../../../app/api/lessons.ts'
import { chooseTrial } from '../../../app/api/lessons.ts'
import { logIgnored } from '../../../engine/index.ts'
import { type Row, rowsOf, runOf } from './rows.ts'

interface RowsUnderWay {
  /**
   * id of the assignment whose missing rows this tab trains, one after the other; null while it
   * does not
   */
  of: string | null
  /** index of the row that it trains now */
  row: number | null
}

const idle: RowsUnderWay = { of: null, row: null }
export const useRowsUnderWay = create<RowsUnderWay>()(() => idle)

/**
 * Trains a row with simulated workers in this tab. Rejects if this tab cannot train now, which is
 * in the log.
 */
export const runRow = ({ config }: Row, { start }: Pick<LabActions, 'start'>): Promise<void> =>
  start(config, true)

/** Ends `runMissingRows`, and the run that it has begun. */
export function stopRows({ stop }: Pick<LabActions, 'stop'>): void {
  const { row } = useRowsUnderWay.getState()
  useRowsUnderWay.setState(idle)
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
  if (useRowsUnderWay.getState().of !== null) return
  useRowsUnderWay.setState({ of: lesson.id })
  const tried = new Set<string>()
  const isWanted = () =>
    useRowsUnderWay.getState().of === lesson.id && useLab.getState().lesson?.lesson.id === lesson.id
  try {
    await endOfRun()
    for (;;) {
      const kept = await loadStoredRuns()
      const missing = rowsOf(lesson).filter((row) => !tried.has(row.key) && !runOf(row, kept))
      if (missing.length === 0 || !isWanted()) return
      const row = freeRow(missing, useLab.getState().room)
      if (!row) {
        await newsOfOthers()
        continue
      }
      tried.add(row.key)
      useRowsUnderWay.setState({ row: row.index })
      await runRow(row, actions)
      if ((await endOfRun()) === 'stopped') return
      useRowsUnderWay.setState({ row: null })
    }
  } catch (error) {
    // The reason is in the log.
    logIgnored('run', 'running an assignment')(error)
  } finally {
    useRowsUnderWay.setState(idle)
    // The lesson's buttons are about the form, in which the last row would be left.
    const place = useLab.getState().lesson
    if (place?.lesson.id === lesson.id) chooseTrial(place, 0)
  }
}

/**
 * A row that no other tab trains. Tabs that begin at the same time take different ones. Should two
 * take the same after all, they get the same result.
 */
export function freeRow(
  missing: readonly Row[],
  { tabs, sharedRows }: Pick<ShownRoom, 'tabs' | 'sharedRows'>,
): Row | undefined {
  if (!sharedRows) return missing[0]
  const free = missing.filter(({ index }) => tabs.every(({ self, row }) => self || row !== index))
  return free[tabs.findIndex(({ self }) => self) % free.length]
}

/** Resolves with the phase in which the run on screen has ended, or will end. */
async function endOfRun(): Promise<ShownRun['phase']> {
  await waitForState(({ run }) => !isActive(run))
  return useLab.getState().run?.phase ?? 'stopped'
}

/**
 * Resolves when another tab has begun or finished a row, or has left, and when this one is not to
 * go on.
 */
function newsOfOthers(): Promise<void> {
  return new Promise((resolve) => {
    const stops = [
      useLab.subscribe(
        ({ room, lesson }, before) => (room !== before.room || lesson !== before.lesson) && end(),
      ),
      useKeptRuns.subscribe(({ runs }, before) => runs?.length !== before.runs?.length && end()),
      useRowsUnderWay.subscribe(() => end()),
    ]
    const end = () => {
      for (const stop of stops) stop()
      resolve()
    }
  })
}

// Somebody may read on while the runs of an assignment follow each other.
useRowsUnderWay.subscribe(({ of }) => useLab.setState({ isQueueRunning: of !== null }))
