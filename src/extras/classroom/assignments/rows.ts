import { fieldLabel } from '../../../app/api/base.ts'
import { chartTexts } from '../../../app/api/charts.ts'
import type { Lesson } from '../../../app/api/lessons.ts'
import { findStepRuns, type Variant } from '../../../app/api/lessons.ts'
import type { ArchivedRun } from '../../../app/api/records.ts'
import { type ComparedField, hasDiverged, listDifferingFields } from '../../../app/api/records.ts'
import { hasClients, type RunConfig } from '../../../engine/index.ts'
import { handInTexts } from './texts.ts'

/** A row of an assignment's table: one of the runs that its lesson compares. */
export interface Row extends Variant {
  /** its place in the table */
  index: number
  /** the settings as text, which are the same in every tab and in every file */
  key: string
  config: RunConfig
}

export const keyOf = (config: RunConfig): string => JSON.stringify(config)

const known = new WeakMap<Lesson, readonly Row[]>()

/** All runs of a lesson. Each stands there once, even if several steps begin with it. */
export function rowsOf(lesson: Lesson): readonly Row[] {
  const before = known.get(lesson)
  if (before) return before
  const rows = new Map<string, Row>()
  for (const step of lesson.steps.keys())
    for (const { variant, config, isDraft } of findStepRuns({ lesson, step, code: null }))
      if (config && !isDraft && !rows.has(keyOf(config)))
        rows.set(keyOf(config), { ...variant, index: rows.size, key: keyOf(config), config })
  const all = [...rows.values()]
  known.set(lesson, all)
  return all
}

/** Settings that mean nothing for a single worker, which has everything and is always there. */
const ofSeveral = new Set(['alpha', 'participation'].map((path) => fieldLabel(path)))

/**
 * The settings in which the rows differ, those with the most different values first. One that only
 * some algorithms have says nothing if it is the same for all of these.
 */
export const settingsAmong = (rows: readonly Pick<Row, 'config'>[]): ComparedField[] =>
  listDifferingFields(rows.map(({ config }) => config))
    .map(({ label, values }) => ({
      label,
      values: values.map((value, i) =>
        rows[i].config.workers === 1 && ofSeveral.has(label) ? null : value,
      ),
    }))
    .filter((field) => differentIn(field) > 1)
    .sort((a, b) => differentIn(b) - differentIn(a))

/** What the table counts as sent. */
export const sentIn = (rows: readonly Pick<Row, 'config'>[]): string =>
  rows.every(({ config }) => hasClients(config)) ? chartTexts.sentByClients : handInTexts.table.sent

const differentIn = ({ values }: ComparedField) =>
  new Set(values.filter((value) => value !== null)).size

/** The newest run with exactly these settings that has a result of all its workers. */
export const runOf = (
  { key }: Pick<Row, 'key'>,
  kept: readonly ArchivedRun[],
): ArchivedRun | undefined =>
  kept.find((run) => {
    const { end, config, from, seats } = run
    return (
      (end === 'finished' || hasDiverged(run)) &&
      !from &&
      seats.every(({ lost }) => !lost) &&
      keyOf(config) === key
    )
  })
