/*
 * The table that this tab brings: reading its file, and dividing its rows among simulated owners.
 * None of it leaves the tab.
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

const words = tableTexts.file

/** Most owners that a tab simulates. */
const MAX_OWNERS = 32

/**
 * Stands for three equal parts, in place of the name of a column with owners, which is never blank.
 */
export const IN_TURNS = ' '

/** What a person has chosen, from which the tables follow. */
export interface ChosenFiles {
  /** one, or one for each simulated owner */
  files: readonly File[]
  /** name of the example that it is; null for somebody's own */
  example: string | null
  /** more spellings of "missing", with semicolons between them */
  missing: string
  /**
   * words that are values, in the same way. This and the next two are absent in what release 0.1.0
   * has stored, which is read as it was then
   */
  notMissing?: string
  types?: CellOptions['types']
  version?: 2
  sheet: string
  /** the column that says whose each row is, or IN_TURNS; empty if the rows are not divided */
  owners: string
  /** the only owner whose rows this tab has; empty if it has all */
  only: string
}

export interface OwnTable {
  source: ChosenFiles | null
  /** one for each file */
  read: readonly Table[]
  /** one for each owner; a single one if the rows are not divided */
  parts: readonly Table[]
  /** what this tab has to itself: all parts, or only one of them */
  held: readonly Table[]
  /** what it brings to a run of the room */
  brought: Table | null
}

const nothing: OwnTable = { source: null, read: [], parts: [], held: [], brought: null }

interface Reading {
  /** from 0 to 1; null unless a file is being read */
  progress: number | null
  /** why the last file could not be taken */
  problem: string | null
}

export const useOwnTable = create<OwnTable & Reading>()(() => ({
  ...nothing,
  progress: null,
  problem: null,
}))

/** Ends the reading of a file when another one is chosen. */
let reading: AbortController | null = null

/**
 * Reads the files of a source in place of this tab's table. If that fails, the table stays, and
 * `problem` says why.
 */
export async function readSource(source: ChosenFiles): Promise<boolean> {
  const { files, sheet, types, version } = source
  if (files.length > MAX_OWNERS) return refuse(words.tooMany(files.length, MAX_OWNERS))
  reading?.abort()
  reading = new AbortController()
  const { signal } = reading
  const [missing, notMissing] = [source.missing, source.notMissing].map((typed = '') =>
    typed.split(';').flatMap((word) => word.trim() || []),
  )
  const wishes = { missing, notMissing, types, controls: tableTexts.controls, isLegacy: !version }
  useOwnTable.setState({ progress: 0, problem: null })
  try {
    const tell = (progress: number) => void (signal.aborted || useOwnTable.setState({ progress }))
    const read = await inThread(
      (jobs) =>
        jobs.readTables(files, { ...wishes, sheet: sheet.trim() || undefined }, proxy(tell)),
      signal,
    )
    useOwnTable.setState({ ...tablesOf(source, read), progress: null })
    return true
  } catch (error) {
    return refuse(getErrorMessage(error))
  }
}

export function refuse(problem: string): false {
  useOwnTable.setState({ progress: null, problem })
  return false
}

const plain = { example: null, missing: '', sheet: '', owners: '', only: '', version: 2 } as const

/** Takes files that somebody has chosen, dropped or pasted. */
export async function openTables(files: readonly File[]): Promise<void> {
  showScreen('table')
  if (isActive(useLab.getState().run)) refuse(words.whileTraining)
  else if (files.length > 0)
    await readSource({ ...plain, files: files.toSorted((a, b) => compareNames(a.name, b.name)) })
}

/** Takes an example. In company, each tab gets another part of it. */
export async function openExample({
  name,
  owners = IN_TURNS,
  loadFile: file,
}: ExampleTable): Promise<void> {
  const content = await file().catch((error: unknown) => refuse(getErrorMessage(error)))
  if (
    !content ||
    !(await readSource({
      ...plain,
      files: [new File([content], `${name}.csv`)],
      example: name,
      owners,
    }))
  )
    return
  const { tabs } = useLab.getState().room
  const { parts } = useOwnTable.getState()
  if (tabs.length > 1)
    divideTable({ only: parts[(tabs.find(({ self }) => self)?.place ?? 0) % parts.length].name })
}

export function divideTable(changes: Partial<Pick<ChosenFiles, 'owners' | 'only'>>): void {
  const { source, read } = useOwnTable.getState()
  if (source) useOwnTable.setState(tablesOf({ ...source, only: '', ...changes }, read))
}

export const removeTable = (): void =>
  changeWithUndo(useOwnTable, { ...nothing, problem: null }, words.removed)

/** The columns by which a table can be divided, with the owners in each. */
export const ownerColumns = (table: Table): { name: string; owners: string[] }[] =>
  getTableOutline(table).columns.flatMap(({ name, categories: owners = [] }) =>
    owners.length > 1 && owners.length <= MAX_OWNERS ? [{ name, owners }] : [],
  )

function tablesOf(source: ChosenFiles, read: readonly Table[]): OwnTable {
  const [first] = read
  const column = read.length === 1 ? createNameLookup(first.columns)(source.owners) : undefined
  const owners = column && ownerColumns(first).find(({ name }) => name === source.owners)?.owners
  const isInTurns = read.length === 1 && source.owners === IN_TURNS
  const parts = owners
    ? splitTableByOwner(first, column, owners)
    : isInTurns
      ? splitTableRoundRobin(first, [1, 2, 3].map(words.part))
      : read
  const only = parts.find(({ name }) => name === source.only)
  const whole = owners
    ? { ...first, columns: first.columns.filter((other) => other !== column) }
    : first
  return { source, read, parts, held: only ? [only] : parts, brought: only ?? whole }
}

/** The rows from which this tab's worker learns; none without a table. */
export function ownRowsFor(config: RunConfig, table = useOwnTable.getState().brought): Examples {
  const layout = parseTableLayout(config.table)
  return table && layout
    ? encodeTable(table, layout)
    : { images: new Uint8Array(), labels: new Uint8Array() }
}
