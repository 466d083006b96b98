/*
 * An assignment is a lesson with questions. Its table has one *row* for each run that the lesson
 * compares.
 */

import { getFieldLabel } from '../../../app/api/base.ts'
import { chartTexts } from '../../../app/api/charts.ts'
import { checkRunDraft } from '../../../app/api/lab.ts'
import type { Lesson } from '../../../app/api/lessons.ts'
import { type LessonTrial, listLessonTrials } from '../../../app/api/lessons.ts'
import type { ArchivedRun } from '../../../app/api/records.ts'
import { type ComparedField, hasDiverged, listDifferingFields } from '../../../app/api/records.ts'
import { parseChoices, type RunConfig, usesClientSampling } from '../../../engine/index.ts'
import { handInTexts } from './texts.ts'

export interface AssignmentRow extends Pick<LessonTrial, 'step' | 'trial' | 'label'> {
  /** its place in the table */
  index: number
  /** the settings as text, which are the same in every tab and in every file */
  key: string
  config: RunConfig
}

/** Only the settings count, so a run of an earlier trainer belongs to its row too. */
export const toRowKey = (config: RunConfig): string => JSON.stringify(parseChoices(config))

const rowCache = new WeakMap<Lesson, readonly AssignmentRow[]>()

/** Returns the runs of a lesson. Each appears once, even if several steps begin with it. */
export function listAssignmentRows(lesson: Lesson): readonly AssignmentRow[] {
  const cachedRows = rowCache.get(lesson)
  if (cachedRows) return cachedRows
  const rows = new Map<string, AssignmentRow>()
  // A trial is one of the runs that a step offers. A draft is only a starting point for editing.
  for (const { step, trial, label, draft, isDraft } of listLessonTrials(lesson)) {
    const { config } = checkRunDraft(draft, null)
    if (!config || isDraft) continue
    const key = toRowKey(config)
    if (!rows.has(key)) rows.set(key, { step, trial, label, index: rows.size, key, config })
  }
  const rowList = [...rows.values()]
  rowCache.set(lesson, rowList)
  return rowList
}

/** The labels of settings that have no effect with a single worker. */
const multiWorkerLabels = new Set(['alpha', 'participation'].map((path) => getFieldLabel(path)))

/**
 * Returns the settings in which the rows differ, those with the most distinct values first. A
 * setting that only some algorithms have is left out if it is equal in all of them.
 */
export const listVaryingSettings = (
  rows: readonly Pick<AssignmentRow, 'config'>[],
): ComparedField[] =>
  listDifferingFields(rows.map(({ config }) => config))
    .map(({ label, values }) => ({
      label,
      values: values.map((value, i) =>
        rows[i].config.workers === 1 && multiWorkerLabels.has(label) ? null : value,
      ),
    }))
    .filter((field) => countDistinctValues(field) > 1)
    .sort((a, b) => countDistinctValues(b) - countDistinctValues(a))

/** Returns the heading of the column of sent bytes. */
export const getSentBytesHeading = (rows: readonly Pick<AssignmentRow, 'config'>[]): string =>
  rows.every(({ config }) => usesClientSampling(config))
    ? chartTexts.sentByClients
    : handInTexts.table.sent

const countDistinctValues = ({ values }: ComparedField) =>
  new Set(values.filter((value) => value !== null)).size

/**
 * Finds the newest complete run with exactly the row's settings: it has finished or diverged, from
 * its first step and without losing a worker.
 */
export const findRunForRow = (
  { key }: Pick<AssignmentRow, 'key'>,
  storedRuns: readonly ArchivedRun[],
): ArchivedRun | undefined =>
  storedRuns.find((run) => {
    const { end, config, from: startingModel, seats: workers } = run
    return (
      (end === 'finished' || hasDiverged(run)) &&
      !startingModel &&
      workers.every(({ lost }) => !lost) &&
      toRowKey(config) === key
    )
  })
