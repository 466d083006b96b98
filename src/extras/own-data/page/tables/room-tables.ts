/*
 * Keeps track of the tables of the next run: those of the room's tabs, or, while no other tab has
 * one, the parts of this tab's table as simulated owners. Tabs share only schemas (column names
 * and kinds), and agree on a layout (the columns with their scales) just before a run. `choice`
 * says which columns are used and which is the label, and `match.members` are the positions of the
 * tables that fit it.
 */

import { create } from 'zustand'
import { addToLog, showScreen, useLab } from '../../../../app/api/lab.ts'
import {
  addDifferentialPrivacy,
  asksForSecureAggregation,
  RunRefused,
  type Tab,
} from '../../../../cluster/index.ts'
import {
  getErrorMessage,
  type RunConfig,
  type RunConfigInput,
  type TableLayout,
} from '../../../../engine/index.ts'
import { prepareUserDataRun } from '../../pipeline/prepare.ts'
import { agreeOnLayoutLocally, createTableSource } from '../../pipeline/table-source.ts'
import { proposeForSimulation } from '../../room/owners.ts'
import { getTableSums, type RoomTables } from '../../room/table-sums.ts'
import { matchTables } from '../../tables/match-tables.ts'
import { getTableOutline } from '../../tables/outline.ts'
import type { Table } from '../../tables/table.ts'
import { canFollowOtherTab } from '../follow-other-tab.ts'
import { reportTableProblem, useOwnTable } from './own-table.ts'
import { tableTexts } from './texts.ts'

export interface NextTables extends Pick<RoomTables, 'tabs' | 'choice' | 'match'> {
  isSimulated: boolean
  /** whether the tabs are adding up their column statistics, after which the run begins */
  isAgreeing: boolean
  /** notes on the last run that this tab has started */
  notes: readonly string[]
}

export const useNextTables = create<NextTables>()(() => ({
  tabs: [],
  choice: null,
  match: null,
  isSimulated: false,
  isAgreeing: false,
  notes: [],
}))

/**
 * Publishes the schema of this tab's table, and keeps `useNextTables` up to date. When another tab
 * adds the room's first table, this tab opens the screen for tables too.
 */
export function syncNextTables(tab: Tab): void {
  const { coordinator, room } = tab
  const tableSums = getTableSums(tab)
  let simulatedOwners: RoomTables['tabs'] = []
  /**
   * The inputs of the last update as JSON, to skip the many changes of a room that do not affect
   * tables.
   */
  let lastInputs = ''
  const update = () => {
    const { tabs: presenceByTab, columns, assignment } = coordinator.getState()
    // the tab that has asked for the sums of column statistics, while they are being added up
    const { requester } = tableSums
    const names = room.getState().tabs.map(({ name }) => name)
    const inputs = JSON.stringify([
      columns,
      assignment,
      requester,
      names,
      [...presenceByTab.values()].map(({ table, busy, keepsTo }) => [table, busy, keepsTo]),
    ])
    if (inputs === lastInputs) return
    lastInputs = inputs
    const roomTables = tableSums.tables
    const otherTab = roomTables.tabs.find(({ id }) => id !== room.selfId)
    const previous = useNextTables.getState()
    const isSimulated = !otherTab && simulatedOwners.length > 1
    const { choice } = roomTables
    const tabs = isSimulated ? simulatedOwners : addOwnOutline(roomTables, room.selfId)
    const match = choice && matchTables(tabs, choice)
    useNextTables.setState({
      tabs,
      choice,
      match,
      isSimulated,
      isAgreeing: requester !== undefined,
    })
    if (!otherTab || previous.tabs.length > 0 || !canFollowOtherTab(useLab.getState())) return
    showScreen('table')
    addToLog('info', tableTexts.otherTabAddedTable(otherTab.name))
  }
  coordinator.subscribe(update)
  const publishOwnTable = ({ activeTables, tabTable } = useOwnTable.getState()) => {
    simulatedOwners =
      activeTables.length > 1
        ? activeTables.map((table) => ({
            id: '',
            name: table.name,
            outline: getTableOutline(table),
          }))
        : []
    lastInputs = ''
    useNextTables.setState({ notes: [] })
    try {
      tableSums.setTable(tabTable)
    } catch (error) {
      reportTableProblem(getErrorMessage(error))
    }
    update()
  }
  useOwnTable.subscribe(
    (ownTable, previous) =>
      ownTable.activeTables !== previous.activeTables && publishOwnTable(ownTable),
  )
  publishOwnTable()
}

/** Shows this tab's table with its categories and its exact size, which the room does not know. */
function addOwnOutline({ tabs }: RoomTables, selfId: string): RoomTables['tabs'] {
  const { tabTable } = useOwnTable.getState()
  return tabs.map((tab) =>
    tab.id === selfId && tabTable ? { ...tab, outline: getTableOutline(tabTable) } : tab,
  )
}

/**
 * Agrees on the layout for a run.
 * @throws RunRefused, LabError `dataset`
 */
export async function agreeOnLayout(
  tab: Tab,
  config: RunConfig,
  isSimulated: boolean,
): Promise<TableLayout> {
  const { layout, notes } = isSimulated
    ? agreeOnSimulatedLayout(config, proposeForSimulation(tab, 'table').targetEpsilon)
    : await getTableSums(tab).agreeOnLayout(config)
  for (const note of notes) addToLog('warning', note)
  return layout
}

function agreeOnSimulatedLayout(config: RunConfig, targetEpsilon?: number) {
  const { tabTable } = useOwnTable.getState()
  const { choice } = useNextTables.getState()
  if (!tabTable || !choice) throw new RunRefused(tableTexts.noTable)
  return agreeOnLayoutLocally(getWorkerTables(config.workers) ?? [tabTable], choice, config, {
    targetEpsilon,
  })
}

/**
 * Returns the settings of the next run on tables.
 * @throws RunRefused, LabError `dataset`
 */
export async function configureTables(
  tab: Tab,
  { model }: { model?: RunConfigInput['model'] },
): Promise<RunConfig> {
  const tableSums = getTableSums(tab)
  const { match, choice, isSimulated } = useNextTables.getState()
  // Tables get secure aggregation by default, unless all their owners have turned it off.
  const devices = tab.coordinator.terms.listDevicesInRoom()
  const isMaskingWanted = asksForSecureAggregation(listOwnerTerms(tab), 'table', devices)
  const settings = {
    ...(model && { model }),
    ...(!isMaskingWanted && { secureAggregation: false }),
  }
  const { targetEpsilon } = proposeForSimulation(tab, 'table')
  const localTables = isSimulated && match && getWorkerTables(match.members.length)
  useNextTables.setState({ isAgreeing: true, notes: [] })
  try {
    // The data source's own notes are left out, because they are on the screen already.
    const { config, notes } = await (localTables && choice
      ? prepareUserDataRun(
          { ...createTableSource(localTables, choice, { areOwned: true }), notes: [] },
          addDifferentialPrivacy(settings, targetEpsilon),
          { targetEpsilon },
        )
      : tableSums.configure(settings))
    useNextTables.setState({ notes })
    return config
  } finally {
    useNextTables.setState({ isAgreeing: tableSums.requester !== undefined })
  }
}

/** Returns the terms of the next run's tables. Simulated owners have those of this tab. */
function listOwnerTerms({ room, coordinator }: Tab) {
  const { tabs, match, isSimulated } = useNextTables.getState()
  return (match?.members ?? []).flatMap((position) => {
    const { id } = tabs[position]
    return isSimulated || id === room.selfId
      ? coordinator.terms.getState()
      : (coordinator.getState().tabs.get(id) ?? [])
  })
}

/**
 * Returns the table of each of a run's workers in this tab. Returns null if the simulated workers
 * are not the owners, so that the run's partition divides the rows.
 * @param simulatedWorkers their number, or null for a run with the other tabs
 */
export function getWorkerTables(simulatedWorkers: number | null): readonly Table[] | null {
  const { activeTables, tabTable } = useOwnTable.getState()
  const { choice } = useNextTables.getState()
  const match =
    choice && activeTables.length > 1
      ? matchTables(
          activeTables.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
          choice,
        )
      : null
  if (match && simulatedWorkers === match.members.length)
    return match.members.map((position) => activeTables[position])
  return tabTable && (simulatedWorkers ?? 1) === 1 ? [tabTable] : null
}
