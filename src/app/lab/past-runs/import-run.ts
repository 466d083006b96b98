import { NotMetricsError } from '../../../cluster/index.ts'
import { messageOf } from '../../../engine/index.ts'
import { importedRun } from '../../record/past-runs/kept-run.ts'
import { readMetrics } from '../../record/past-runs/metrics-file.ts'
import { showOpening } from '../../record/past-runs/opening.ts'
import { addToLog } from '../store.ts'
import { insightOf, keepRun, listRuns, useKeptRuns } from './kept-runs.ts'
import { watchReplay } from './replay.ts'
import { pastRunTexts } from './texts.ts'

export const isMetricsFile = ({ name }: File) => /\.jsonl(\.gz)?$/i.test(name)

/** Stores the run of a metrics file, unless it is stored already, and shows it as a recording. Errors are logged for the user. */
export async function importRun(file: File): Promise<void> {
  try {
    const read = await showOpening(file.name, (watch) => readMetrics(file, watch))
    if (!read) return
    const { header, metrics, cutOff } = read
    await listRuns()
    const known = useKeptRuns.getState().runs?.find(({ id }) => id === header.run)
    const run = known ?? importedRun(header, metrics, file.lastModified)
    // Metrics files have no predictions, but a run that is stored already may have some.
    const insight = known ? await insightOf(known) : null
    if (cutOff) addToLog('warning', pastRunTexts.keptRuns.cutOff(file.name))
    // Packing a long run takes seconds, so the recording opens before that is done.
    const keeping = known ? null : keepRun(run, metrics, null)
    try {
      watchReplay(run, metrics, insight)
    } finally {
      await keeping
      addToLog('info', pastRunTexts.keptRuns.imported(run.name))
    }
  } catch (error) {
    const { notImported, notMetrics } = pastRunTexts.keptRuns
    if (error instanceof NotMetricsError) addToLog('error', notMetrics(file.name))
    else addToLog('error', notImported(file.name, messageOf(error)))
  }
}
