/*
 * The tables of the next run, as this page shows them: those of the room's tabs, or the parts of
 * its own one while no other tab brings any.
 */

import { create } from 'zustand'
import { addToLog, showScreen, useLab } from '../../../../app/api/lab.ts'
import { RunRefused, type Tab } from '../../../../cluster/index.ts'
import {
  getErrorMessage,
  MIN_SECURE_AGGREGATION_WORKERS,
  type RunConfig,
  type RunConfigInput,
  type TableLayout,
} from '../../../../engine/index.ts'
import { prepareUserDataRun } from '../../pipeline/prepare.ts'
import { agreeOnLayoutLocally, createTableSource } from '../../pipeline/table-source.ts'
import { getTableSums, type RoomTables } from '../../room/table-sums.ts'
import { type ColumnChoice, matchTables } from '../../tables/match-tables.ts'
import { getTableOutline } from '../../tables/outline.ts'
import type { Table } from '../../tables/table.ts'
import { mayBeTakenAlong } from '../taken-along.ts'
import { refuse, useOwnTable } from './own-table.ts'
import { tableTexts } from './texts.ts'

export interface NextTables extends RoomTables {
  isSimulated: boolean
  /** whether a tab is asking for the sums, after which the run begins */
  isAgreeing: boolean
  /** about the last run that this tab has started */
  notes: readonly string[]
}

export const useNextTables = create<NextTables>()(() => ({
  tabs: [],
  choice: null,
  match: null,
  isMasked: false,
  isSimulated: false,
  isAgreeing: false,
  notes: [],
}))

/**
 * Tells the room the outline of this tab's table, and keeps `useNextTables` up to date. When
 * another tab brings the room's first table, this one follows.
 */
export function keepNextTables(tab: Tab): void {
  const { coordinator, room } = tab
  const tables = getTableSums(tab)
  let parts: RoomTables['tabs'] = []
  /** everything that the tables follow from, because most changes of a room concern other things */
  let known = ''
  const show = () => {
    const { tabs: abouts, columns, assignment } = coordinator.getState()
    const { requester: asker } = tables
    const names = room.getState().tabs.map(({ name }) => name)
    const now = JSON.stringify([
      columns,
      assignment,
      asker,
      names,
      [...abouts.values()].map(({ table, busy, keepsTo }) => [table, busy, keepsTo]),
    ])
    if (now === known) return
    known = now
    const ofRoom = tables.tables
    const other = ofRoom.tabs.find(({ id }) => id !== room.selfId)
    const before = useNextTables.getState()
    const isSimulated = !other && parts.length > 1
    const next = isSimulated ? simulatedTables(parts, ofRoom.choice) : ofRoom
    useNextTables.setState({ ...next, isSimulated, isAgreeing: asker !== undefined })
    if (!other || before.tabs.length > 0 || !mayBeTakenAlong(useLab.getState())) return
    showScreen('table')
    addToLog('info', tableTexts.begun(other.name))
  }
  coordinator.subscribe(show)
  const bring = ({ held, brought } = useOwnTable.getState()) => {
    parts =
      held.length > 1
        ? held.map((table) => ({ id: '', name: table.name, outline: getTableOutline(table) }))
        : []
    known = ''
    useNextTables.setState({ notes: [] })
    try {
      tables.setTable(brought)
    } catch (error) {
      refuse(getErrorMessage(error))
    }
    show()
  }
  useOwnTable.subscribe((own, before) => own.held !== before.held && bring(own))
  bring()
}

function simulatedTables(tabs: RoomTables['tabs'], choice: ColumnChoice | null): RoomTables {
  const fit = choice && matchTables(tabs, choice)
  return {
    tabs,
    choice,
    match: fit,
    isMasked:
      (fit?.members.length ?? 0) >= MIN_SECURE_AGGREGATION_WORKERS && crypto.subtle !== undefined,
  }
}

/**
 * Agrees on the layout for a run: with the other tabs, or for this many simulated workers.
 * @throws RunRefused, LabError `dataset`
 */
export async function layoutFor(tab: Tab, simulated: number | null): Promise<TableLayout> {
  if (simulated === null) return getTableSums(tab).agree()
  const { brought } = useOwnTable.getState()
  const { choice } = useNextTables.getState()
  if (!brought || !choice) throw new RunRefused(tableTexts.noTable)
  return agreeOnLayoutLocally(tablesIn(simulated) ?? [brought], choice).layout
}

/** The settings with which the next tables are learned. @throws RunRefused, LabError `dataset` */
export async function configureTables(
  tab: Tab,
  { model, isPrivate }: { model?: RunConfigInput['model']; isPrivate: boolean },
): Promise<RunConfig> {
  const tables = getTableSums(tab)
  const { match: fit, choice, isMasked, isSimulated } = useNextTables.getState()
  const given: RunConfigInput = {
    ...(model && { model }),
    ...(isPrivate && { privacy: { id: isMasked ? 'masks-and-noise' : 'noise' } }),
  }
  const here = isSimulated && fit && tablesIn(fit.members.length)
  useNextTables.setState({ isAgreeing: true, notes: [] })
  try {
    // The notes of the source are on the screen already.
    const { config, notes } = await (here && choice
      ? prepareUserDataRun(
          { ...createTableSource(here, choice, { areOwned: true }), notes: [] },
          given,
        )
      : tables.configure(given))
    useNextTables.setState({ notes })
    return config
  } finally {
    useNextTables.setState({ isAgreeing: tables.requester !== undefined })
  }
}

/**
 * The tables of a run's workers in this tab. Null for simulated workers that are not the owners, to
 * whom the rows are dealt like images.
 */
export function tablesIn(simulated: number | null): readonly Table[] | null {
  const { held, brought } = useOwnTable.getState()
  const { choice } = useNextTables.getState()
  const fit =
    choice && held.length > 1
      ? matchTables(
          held.map((table) => ({ name: table.name, outline: getTableOutline(table) })),
          choice,
        )
      : null
  if (fit && simulated === fit.members.length) return fit.members.map((position) => held[position])
  return brought && (simulated ?? 1) === 1 ? [brought] : null
}
