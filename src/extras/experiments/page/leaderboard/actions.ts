/*
 * Saves and checks the record that the dashboard shows. A record is an entry of the leaderboard: a
 * run's settings and results, with which anybody can repeat it.
 */

import { downloadFile, isActive } from '../../../../app/api/base.ts'
import type { LabActions } from '../../../../app/api/lab.ts'
import { addToLog, showView, useLab } from '../../../../app/api/lab.ts'
import { connectJobGroup } from '../../../../app/api/threads.ts'
import { type RunSummary, summarizeRun } from '../../../../cluster/index.ts'
import { getErrorMessage } from '../../../../engine/index.ts'
import { compareWithRecord, computeOutcome } from '../../leaderboard/outcome.ts'
import { createRecord, formatRecord } from '../../leaderboard/record.ts'
import type { jobs } from './jobs.ts'
import { closeRecord, type OpenedRecord, type RecordInProgress, useRecord } from './shown-record.ts'

const hashDatasetInThread = (dataset: string) =>
  connectJobGroup<typeof jobs>('experiments').inThread((jobs) =>
    jobs.dataSha256(dataset, new URL('datasets/', location.href).href),
  )

/** Downloads the record of a run. Rejects with a message for the user. */
export async function saveRecord(run: RecordInProgress, authorName: string): Promise<void> {
  const unhashedRecord = createRecord(run, { by: authorName, dataSha256: null })
  const text = formatRecord({
    ...unhashedRecord,
    dataSha256: await hashDatasetInThread(unhashedRecord.config.dataset),
  })
  downloadFile(`${run.name} record.json`, new Blob([text], { type: 'application/json' }))
  closeRecord()
}

/**
 * Runs a record again with simulated workers, as an ordinary run of this page, and shows the
 * verdict. Problems appear in the log.
 */
export async function checkRecord(
  { record }: OpenedRecord,
  { start }: Pick<LabActions, 'start'>,
  backend = record.config.backend,
): Promise<void> {
  const isShown = () => {
    const { shown: shownRecord } = useRecord.getState()
    return shownRecord?.kind === 'opened' && shownRecord.record === record
  }
  const showCheckState = (check: OpenedRecord['check']) =>
    isShown() && useRecord.setState({ shown: { kind: 'opened', record, check } })
  showCheckState('running')
  try {
    const dataSha256 = await hashDatasetInThread(record.config.dataset)
    if (!isShown()) return
    const isSimulated = true
    await start({ ...record.config, backend }, isSimulated)
    showView('charts')
    const summary = await waitForRunSummary()
    showCheckState(
      summary
        ? compareWithRecord(record, {
            dataSha256,
            result: computeOutcome(summary),
            backend: summary.workers[0].backend ?? backend,
          })
        : 'stopped',
    )
  } catch (error) {
    addToLog('error', getErrorMessage(error))
    showCheckState('waiting')
  }
}

/** Resolves with the summary of the run that has just begun, or with null if it does not finish. */
function waitForRunSummary(): Promise<RunSummary | null> {
  const runId = useLab.getState().run?.id
  return new Promise((resolve) => {
    const unsubscribe = useLab.subscribe((state) => {
      // While a recording is replayed on screen, the live run is kept in `previousView`.
      const { run, metrics } = state.replay?.previousView ?? state
      const isUnderWay: boolean = isActive(run)
      if (run?.id === runId && isUnderWay) return
      unsubscribe()
      if (!run || run.id !== runId || run.phase !== 'finished') return resolve(null)
      const backends = run.workers.map(() => run.simulation?.backend ?? null)
      resolve(
        summarizeRun(
          { run: run.id, simulated: true, config: run.config, backends },
          'finished',
          metrics.lastEvents(),
        ),
      )
    })
  })
}
