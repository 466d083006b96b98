/*
 * The store of this tab's table: it reads the user's files, and divides their rows among simulated
 * owners (federated clients). No row leaves the tab.
 */

import { proxy } from 'comlink'
import { create } from 'zustand'
import { isActive } from '../../../../app/api/base.ts'
import { changeWithUndo, showScreen, useLab } from '../../../../app/api/lab.ts'
import {
  compareNames,
  type Examples,
  getErrorMessage,
  parseTableLayout,
  type RunConfig,
} from '../../../../engine/index.ts'
import { encodeTable } from '../../tables/encode.ts'
import type { ExampleTable } from '../../tables/examples.ts'
import { getTableOutline } from '../../tables/outline.ts'
import type { CellOptions } from '../../tables/read/cell-options.ts'
import {
  createNameLookup,
  splitTableByOwner,
  splitTableRoundRobin,
  type Table,
} from '../../tables/table.ts'
import { inThread } from '../threads.ts'
import { tableTexts } from './texts.ts'

const fileTexts = tableTexts.file

const MAX_OWNERS = 32

/**
 * A value of `owners` that divides the rows round-robin into three parts. It cannot be mistaken for
 * the name of a column, which is never blank.
 */
export const ROUND_ROBIN = ' '

/**
 * The user's files and options, from which the tables are derived. These keys are stored in the
 * browser.
 */
export interface ChosenFiles {
  /** one, or one for each simulated owner */
  files: readonly File[]
  /** the name of the example table; null for the user's own files */
  example: string | null
  /** more spellings of "missing", with semicolons between them */
  missing: string
  /**
   * Words that never count as missing, with semicolons between them. Release 0.1.0 did not store
   * `notMissing`, `types` and `version`; files that it has stored are read by that release's rules.
   */
  notMissing?: string
  types?: CellOptions['types']
  version?: 2
  sheet: string
  /** the column that names each row's owner, or ROUND_ROBIN; empty if the rows are not divided */
  owners: string
  /** the only owner whose rows this tab has; empty if it has all */
  only: string
}

export interface OwnTable {
  source: ChosenFiles | null
  /** one for each file */
  fileTables: readonly Table[]
  /** one for each owner; a single one if the rows are not divided */
  ownerTables: readonly Table[]
  /** the owners' tables that this tab uses: all of them, or only the chosen one */
  activeTables: readonly Table[]
  /** the single table that this tab contributes to a run of the room */
  tabTable: Table | null
}

const noTable: OwnTable = {
  source: null,
  fileTables: [],
  ownerTables: [],
  activeTables: [],
  tabTable: null,
}

interface ReadingStatus {
  /** from 0 to 1; null unless a file is being read */
  progress: number | null
  /** why the last file could not be read */
  problem: string | null
}

export const useOwnTable = create<OwnTable & ReadingStatus>()(() => ({
  ...noTable,
  progress: null,
  problem: null,
}))

/** Ends the reading of a file when another one is chosen. */
let readingAbortController: AbortController | null = null

/**
 * Reads the chosen files, which replace this tab's table. If that fails, the table stays, `problem`
 * says why, and the result is false.
 */
export async function readChosenFiles(chosenFiles: ChosenFiles): Promise<boolean> {
  const { files, sheet, types, version } = chosenFiles
  if (files.length > MAX_OWNERS)
    return reportTableProblem(fileTexts.tooMany(files.length, MAX_OWNERS))
  readingAbortController?.abort()
  readingAbortController = new AbortController()
  const { signal } = readingAbortController
  const [missing, notMissing] = [chosenFiles.missing, chosenFiles.notMissing].map((text = '') =>
    text.split(';').flatMap((word) => word.trim() || []),
  )
  const cellOptions = {
    missing,
    notMissing,
    types,
    optionNames: tableTexts.controls,
    isLegacy: !version,
  }
  useOwnTable.setState({ progress: 0, problem: null })
  try {
    const reportProgress = (progress: number) =>
      void (signal.aborted || useOwnTable.setState({ progress }))
    const fileTables = await inThread(
      (jobs) =>
        jobs.readTables(
          files,
          { ...cellOptions, sheet: sheet.trim() || undefined },
          proxy(reportProgress),
        ),
      signal,
    )
    useOwnTable.setState({ ...deriveTables(chosenFiles, fileTables), progress: null })
    return true
  } catch (error) {
    return reportTableProblem(getErrorMessage(error))
  }
}

export function reportTableProblem(problem: string): false {
  useOwnTable.setState({ progress: null, problem })
  return false
}

const defaultOptions = {
  example: null,
  missing: '',
  sheet: '',
  owners: '',
  only: '',
  version: 2,
} as const

/** Opens files that the user has chosen, dropped or pasted. */
export async function openTables(files: readonly File[]): Promise<void> {
  showScreen('table')
  if (isActive(useLab.getState().run)) reportTableProblem(fileTexts.whileTraining)
  else if (files.length > 0)
    await readChosenFiles({
      ...defaultOptions,
      files: files.toSorted((a, b) => compareNames(a.name, b.name)),
    })
}

/** Opens an example table. In a room with several tabs, each gets a different part of it. */
export async function openExampleTable({
  name,
  owners = ROUND_ROBIN,
  loadFile,
}: ExampleTable): Promise<void> {
  const content = await loadFile().catch((error: unknown) =>
    reportTableProblem(getErrorMessage(error)),
  )
  if (!content) return
  const files = [new File([content], `${name}.csv`)]
  const isRead = await readChosenFiles({ ...defaultOptions, files, example: name, owners })
  if (!isRead) return
  const { tabs } = useLab.getState().room
  const { ownerTables } = useOwnTable.getState()
  if (tabs.length > 1)
    divideTable({
      only: ownerTables[(tabs.find(({ self }) => self)?.place ?? 0) % ownerTables.length].name,
    })
}

export function divideTable(changes: Partial<Pick<ChosenFiles, 'owners' | 'only'>>): void {
  const { source: chosenFiles, fileTables } = useOwnTable.getState()
  if (chosenFiles)
    useOwnTable.setState(deriveTables({ ...chosenFiles, only: '', ...changes }, fileTables))
}

export const removeTable = (): void =>
  changeWithUndo(useOwnTable, { ...noTable, problem: null }, fileTexts.removed)

/** Returns the columns by which a table can be divided, with the owners in each. */
export const listOwnerColumns = (table: Table): { name: string; owners: string[] }[] =>
  getTableOutline(table).columns.flatMap(({ name, categories: owners = [] }) =>
    owners.length > 1 && owners.length <= MAX_OWNERS ? [{ name, owners }] : [],
  )

function deriveTables(chosenFiles: ChosenFiles, fileTables: readonly Table[]): OwnTable {
  const [firstTable] = fileTables
  const ownerColumn =
    fileTables.length === 1 ? createNameLookup(firstTable.columns)(chosenFiles.owners) : undefined
  const ownerNames =
    ownerColumn &&
    listOwnerColumns(firstTable).find(({ name }) => name === chosenFiles.owners)?.owners
  const isRoundRobin = fileTables.length === 1 && chosenFiles.owners === ROUND_ROBIN
  let ownerTables = fileTables
  if (ownerNames) ownerTables = splitTableByOwner(firstTable, ownerColumn, ownerNames)
  else if (isRoundRobin)
    ownerTables = splitTableRoundRobin(firstTable, [1, 2, 3].map(fileTexts.part))
  const chosenTable = ownerTables.find(({ name }) => name === chosenFiles.only)
  const undividedTable = ownerNames
    ? { ...firstTable, columns: firstTable.columns.filter((other) => other !== ownerColumn) }
    : firstTable
  return {
    source: chosenFiles,
    fileTables,
    ownerTables,
    activeTables: chosenTable ? [chosenTable] : ownerTables,
    tabTable: chosenTable ?? undividedTable,
  }
}

/** Returns the examples from which this tab's worker learns; none without a table. */
export function buildOwnRowExamples(
  config: RunConfig,
  table = useOwnTable.getState().tabTable,
): Examples {
  const layout = parseTableLayout(config.table)
  return table && layout
    ? encodeTable(table, layout)
    : { images: new Uint8Array(), labels: new Uint8Array() }
}
