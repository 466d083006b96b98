/*
 * The state of the record that the dashboard shows above its views. A record is an entry of the
 * leaderboard. The first visit loads only this file; the code that reads and checks records is
 * loaded when one is shown.
 */

import { create } from 'zustand'
import { leaveStartPage, revealViews } from '../../../../app/api/lab.ts'
import type { MetricsStore, StoredRun } from '../../../../app/api/records.ts'
import { summarizeRun } from '../../../../cluster/index.ts'
import { quoteValue } from '../../../../engine/index.ts'
import type { FinishedRun, RunRecord, Verdict } from '../../leaderboard/outcome.ts'

/** A record that somebody has opened, and how its check goes. */
export interface OpenedRecord {
  kind: 'opened'
  record: RunRecord
  /**
   * The stage of the check, which repeats the record's run, or its verdict. The stage `running`
   * begins with hashing the data set, and ends with the run.
   */
  check: 'waiting' | 'running' | 'stopped' | Verdict
}

/** A finished run that the user is about to save as a record. */
export interface RecordInProgress extends FinishedRun {
  kind: 'wanted'
  /** the name of the file to save, without its extension */
  name: string
}

export const useRecord = create<{ shown: OpenedRecord | RecordInProgress | null }>()(() => ({
  shown: null,
}))

useRecord.subscribe(
  ({ shown }, previousState) => shown && shown !== previousState.shown && revealViews(),
)

export const closeRecord = (): void => useRecord.setState({ shown: null })

/** Shows the form with which the user saves a finished run as a record. */
export function askForRecord(
  { id, simulated, config, backends, end, from }: StoredRun,
  metrics: MetricsStore,
  name: string,
): void {
  const summary = summarizeRun({ run: id, simulated, config, backends }, end, metrics.lastEvents())
  useRecord.setState({ shown: { kind: 'wanted', name, summary, from } })
}

/** Whether this JSON says that it is a record, of whatever version. */
export const isRecord = (json: unknown): boolean =>
  /^"tabswarm\/record\//.test(quoteValue(Object(json).schema))

/**
 * Shows a record. Nothing is trained before the user asks for it.
 * @throws ConfigError
 */
export async function openRecord(json: unknown): Promise<void> {
  const [{ readRecord }, { checkRecordSettings }] = await Promise.all([
    import('../../leaderboard/record.ts'),
    import('../../leaderboard/outcome.ts'),
  ])
  const record = readRecord(json)
  useRecord.setState({
    shown: { kind: 'opened', record, check: checkRecordSettings(record) ?? 'waiting' },
  })
  leaveStartPage()
}
