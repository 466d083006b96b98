/*
 * The background work for the screen "Learn from a table": it collects the model of a finished run,
 * compares it with training on each table alone, and stores the user's files.
 */

import { create } from 'zustand'
import { isActive } from '../../../../app/api/base.ts'
import {
  addToLog,
  buildShownModel,
  loadStoredRun,
  loadTrainedModel,
  showScreen,
  useInsight,
  useLab,
  waitForState,
} from '../../../../app/api/lab.ts'
import { hashWeights, type Tab } from '../../../../cluster/index.ts'
import { formatNameList, getErrorMessage, logIgnored, sum } from '../../../../engine/index.ts'
import { chooseColumns } from '../../room/index.ts'
import { getModelRelay } from '../../room/model-relay.ts'
import type { TableFindings } from '../../tables/alone-and-together.ts'
import type { ColumnChoice } from '../../tables/column-choice.ts'
import { isTableModel, type TableModel } from '../../tables/findings.ts'
import { OpenItem } from '../stored/open-item.ts'
import { inThread } from '../threads.ts'
import { type ChosenFiles, readChosenFiles, useOwnTable } from './own-table.ts'
import { getWorkerTables, syncNextTables, useNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

interface TableResults {
  /** the model of the last finished run; null before */
  trained: TableModel | null
  /** says which data the model has learned from */
  origin: string
  /** the run that has trained it, if this tab has followed that */
  runId: string | null
  /** the comparison with training alone; null if this tab did not train */
  findings: TableFindings | 'under way' | null
}

const NO_RESULTS: TableResults = { trained: null, origin: '', findings: null, runId: null }

export const useTableResults = create<TableResults>()(() => NO_RESULTS)

/** Shows a model from a file, or of a run in which this tab did not train. */
export function receiveTableModel(trained: TableModel, origin: string): void {
  // A reloaded tab gets the model that it has, and keeps what it knows about it.
  const knownWeights = useTableResults.getState().trained?.weights
  if (knownWeights && hashWeights(knownWeights) === hashWeights(trained.weights)) return
  useTableResults.setState({ ...NO_RESULTS, trained, origin })
}

export function startTableSync(tab: Tab): void {
  syncNextTables(tab)
  void persistTable(tab)
  // The results are about the table that was replaced. Their model is kept with its run.
  useOwnTable.subscribe(({ source }, { source: previousSource }) => {
    if (source && previousSource && source.files !== previousSource.files)
      useTableResults.setState(NO_RESULTS)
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
    const ownFiles = tables || run.simulation ? useOwnTable.getState().source?.files : []
    const otherNames = run.simulation
      ? []
      : run.workers
          .filter(({ id }) => id !== tab.room.selfId)
          .map(({ name }) => `the table of ${name}`)
    useTableResults.setState({
      trained: trainedModel,
      origin: tableTexts.origin.tables(
        formatNameList([...(ownFiles ?? []).map(({ name }) => name), ...otherNames]),
      ),
      runId: run.id,
      findings: tables && 'under way',
    })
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
type StoredTable = Omit<ChosenFiles, 'files'> & {
  files: { name: string; bytes: ArrayBuffer }[]
  columns?: ColumnChoice | null
  /** The model is stored with its run. */
  results?: Omit<TableResults, 'trained'>
}

/**
 * Stores the user's files with the chosen columns and the results, whenever they change, and
 * restores those from before a reload. A table that is replaced or removed goes to the trash.
 */
async function persistTable(tab: Tab): Promise<void> {
  const { coordinator } = tab
  /** the files of the item that this tab has open */
  let itemFiles: ChosenFiles['files'] | undefined
  let isRestoring = false
  const showStoredTable = async ({ files, columns, results, ...options }: StoredTable) => {
    itemFiles = files.map(({ name, bytes }) => new File([bytes], name))
    isRestoring = true
    try {
      if (!(await readChosenFiles({ ...options, files: itemFiles }))) return
      if (results) await restoreResults(results)
      await waitForState(({ room }) => room.phase !== 'connecting')
      // What others in the room have chosen holds.
      const mayChoose = !coordinator.getState().columns || useLab.getState().room.tabs.length <= 1
      if (columns && mayChoose) await chooseColumns(coordinator, columns)
    } catch (error) {
      logIgnored('storage', 'restoring the columns and results of a table')(error)
    } finally {
      isRestoring = false
    }
  }
  const openItem = new OpenItem<StoredTable>('table', tab, {
    name: ({ files }) => formatNameList(files.map(({ name }) => name)),
    show(storedTable) {
      showScreen('table')
      return showStoredTable(storedTable)
    },
    clear: () => useOwnTable.setState(useOwnTable.getInitialState()),
  })
  const store = async () => {
    const { source } = useOwnTable.getState()
    if (source?.files !== itemFiles) openItem.save(null)
    itemFiles = source?.files
    if (!source || !isSmallEnoughToStore(source)) return
    const files = await Promise.all(
      source.files.map(async (file) => ({ name: file.name, bytes: await file.arrayBuffer() })),
    )
    const { runId, origin, findings } = useTableResults.getState()
    const results = { runId, origin, findings: findings === 'under way' ? null : findings }
    openItem.save({ ...source, files, columns: coordinator.getState().columns, results })
  }
  let writeQueue = Promise.resolve()
  const queueStore = () => {
    // A file that has changed on the disk cannot be read again.
    if (!isRestoring)
      writeQueue = writeQueue.then(store).catch(logIgnored('storage', 'storing a table'))
  }
  const storeChange = () => useOwnTable.getState().source && queueStore()
  useOwnTable.subscribe(({ source }, previous) => source !== previous.source && queueStore())
  useTableResults.subscribe(storeChange)
  useNextTables.subscribe(
    ({ choice }, previous) =>
      JSON.stringify(choice) !== JSON.stringify(previous.choice) && storeChange(),
  )
  const storedTable = await openItem.restore()
  const { source, progress } = useOwnTable.getState()
  if (storedTable && !source && progress === null) await showStoredTable(storedTable)
}

async function restoreResults(results: Omit<TableResults, 'trained'>): Promise<void> {
  const run = results.runId && (await loadStoredRun(results.runId))
  const trained = run && (await loadTrainedModel(run))
  if (trained && isTableModel(trained)) useTableResults.setState({ ...results, trained })
}
