/*
 * The background work for the screen "Learn from a table": it collects the model of a finished run,
 * compares it with training on each table alone, and stores the user's files.
 */

import { create } from 'zustand'
import { isActive } from '../../../../app/api/base.ts'
import {
  addToLog,
  buildShownModel,
  showScreen,
  useInsight,
  useLab,
} from '../../../../app/api/lab.ts'
import type { Tab } from '../../../../cluster/index.ts'
import { formatNameList, getErrorMessage, logIgnored, sum } from '../../../../engine/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import type { TableFindings } from '../../tables/alone-and-together.ts'
import { isTableModel, type TableModel } from '../../tables/findings.ts'
import { OpenItem } from '../stored/open-item.ts'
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

/** Shows a model from a file, or of a run in which this tab did not train. */
export const receiveTableModel = (trainedModel: TableModel): void =>
  useTableResults.setState({ trained: trainedModel, findings: null })

export function startTableSync(tab: Tab): void {
  syncNextTables(tab)
  void persistChosenFiles(tab)
  // The results are about the table that was replaced. Their model is kept with its run.
  useOwnTable.subscribe(({ source }, { source: previousSource }) => {
    if (source && previousSource && source.files !== previousSource.files)
      useTableResults.setState({ trained: null, findings: null })
  })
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

const restoreFiles = ({ files, ...options }: StoredChosenFiles): ChosenFiles => ({
  ...options,
  files: files.map(({ name, bytes }) => new File([bytes], name)),
})

/**
 * Stores the user's chosen files (the table's `source`) whenever they change, and restores those
 * from before a reload. A table that is replaced or removed goes to the trash.
 */
async function persistChosenFiles(tab: Tab): Promise<void> {
  /** the files of the item that this tab has open */
  let itemFiles: ChosenFiles['files'] | undefined
  const readStoredFiles = (storedFiles: StoredChosenFiles) => {
    const chosenFiles = restoreFiles(storedFiles)
    itemFiles = chosenFiles.files
    return readChosenFiles(chosenFiles)
  }
  const openItem = new OpenItem<StoredChosenFiles>('table', tab, {
    name: ({ files }) => formatNameList(files.map(({ name }) => name)),
    show(storedFiles) {
      showScreen('table')
      return readStoredFiles(storedFiles)
    },
    clear: () => useOwnTable.setState(useOwnTable.getInitialState()),
  })
  const storeFiles = async (source: ChosenFiles | null) => {
    if (source?.files !== itemFiles) openItem.save(null)
    itemFiles = source?.files
    if (!source || !isSmallEnoughToStore(source)) return
    const files = await Promise.all(
      source.files.map(async (file) => ({ name: file.name, bytes: await file.arrayBuffer() })),
    )
    openItem.save({ ...source, files })
  }
  let writeQueue = Promise.resolve()
  useOwnTable.subscribe(({ source }, previous) => {
    if (source === previous.source) return
    // A file that has changed on the disk cannot be read again.
    writeQueue = writeQueue
      .then(() => storeFiles(source))
      .catch(logIgnored('storage', 'storing a table'))
  })
  const storedFiles = await openItem.restore()
  const { source, progress } = useOwnTable.getState()
  if (storedFiles && !source && progress === null) await readStoredFiles(storedFiles)
}
