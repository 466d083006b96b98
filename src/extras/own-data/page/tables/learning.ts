/*
 * The background work for the screen "Learn from a table": it collects the model of a finished run,
 * compares it with training on each table alone, and stores the user's files for a reload.
 */

import { create } from 'zustand'
import { isActive } from '../../../../app/api/base.ts'
import { addToLog, buildShownModel, useInsight, useLab } from '../../../../app/api/lab.ts'
import type { Tab } from '../../../../cluster/index.ts'
import { getErrorMessage, logIgnored, sum } from '../../../../engine/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import type { TableFindings } from '../../tables/alone-and-together.ts'
import { isTableModel, type TableModel } from '../../tables/findings.ts'
import { databaseNames, TabStore } from '../tab-store.ts'
import { inThread } from '../threads.ts'
import { type ChosenFiles, readChosenFiles, useOwnTable } from './own-table.ts'
import { getWorkerTables, syncNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

interface TableResults {
  /** the model of the last finished run; null before */
  trained: TableModel | null
  /** the comparison with training alone; null if this tab did not train */
  findings: TableFindings | 'under way' | null
}

export const useTableResults = create<TableResults>()(() => ({ trained: null, findings: null }))

/** Shows the model of a run in which this tab did not train. */
export const receiveTableModel = (trainedModel: TableModel): void =>
  useTableResults.setState({ trained: trainedModel, findings: null })

export function startTableSync(tab: Tab): void {
  syncNextTables(tab)
  void persistChosenFiles()
  let comparisonAbort: AbortController | null = null
  useLab.subscribe(({ run }, previous) => {
    if (run?.phase !== 'finished' || !isActive(previous.run) || previous.run.id !== run.id) return
    // The insight store has what the workers send for display, including their last models.
    const insight = useInsight.getState()
    const [reportedModels] = insight.runId === run.id ? insight.models.values() : []
    const trainedModel = reportedModels && buildShownModel(run, reportedModels.averaged)
    if (!trainedModel || !isTableModel(trainedModel)) return
    if (!run.simulation) getModelRelay(tab).share(trainedModel)
    const tables = getWorkerTables(run.simulation ? run.config.workers : null)
    useTableResults.setState({ trained: trainedModel, findings: tables && 'under way' })
    comparisonAbort?.abort()
    comparisonAbort = new AbortController()
    if (!tables) return
    inThread(
      (jobs) => jobs.compareAloneAndTogether(trainedModel, run.config, tables),
      comparisonAbort.signal,
    ).then(
      (findings) =>
        useTableResults.setState((current) =>
          current.trained === trainedModel ? { findings } : {},
        ),
      (error: unknown) => {
        useTableResults.setState({ findings: null })
        addToLog('error', tableTexts.findings.failed(getErrorMessage(error)))
      },
    )
  })
}

/** Larger files would take long to store, and use up the browser's storage quota. */
const MAX_STORED_BYTES = 30_000_000

export const isSmallEnoughToStore = ({ files }: ChosenFiles): boolean =>
  sum(files.map(({ size }) => size)) <= MAX_STORED_BYTES

/** Files are stored as bytes, because Safari's private windows store no File. */
type StoredChosenFiles = Omit<ChosenFiles, 'files'> & {
  files: { name: string; bytes: ArrayBuffer }[]
}

/**
 * Stores the user's chosen files (the table's `source`) whenever they change, and restores those
 * from before a reload.
 */
async function persistChosenFiles(): Promise<void> {
  const tabStore = new TabStore<StoredChosenFiles>(databaseNames.table, tableTexts.storedDataName)
  let writeQueue = Promise.resolve()
  useOwnTable.subscribe(({ source }, previous) => {
    if (source === previous.source) return
    const storeFiles = async () => {
      if (!source || !isSmallEnoughToStore(source)) return tabStore.put(null)
      const files = await Promise.all(
        source.files.map(async (file) => ({ name: file.name, bytes: await file.arrayBuffer() })),
      )
      return tabStore.put({ ...source, files })
    }
    // A file that has changed on the disk cannot be read again, and an older table must not come
    // back in its place.
    writeQueue = writeQueue.then(storeFiles).catch(() => tabStore.put(null))
  })
  const storedFiles = await tabStore.get().catch(logIgnored('storage', 'reading a stored table'))
  const { source, progress } = useOwnTable.getState()
  if (storedFiles && !source && progress === null)
    await readChosenFiles({
      ...storedFiles,
      files: storedFiles.files.map(({ name, bytes }) => new File([bytes], name)),
    })
}
