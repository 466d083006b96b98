/*
 * The card of the screen "Learn from a table" on which users choose the target column (`label`) and
 * the feature columns. The choice holds for all tabs of the room. It is based on each tab's schema
 * (column names and kinds), and `match` says which columns the tables have in common. A column that
 * is left out has a `cause`, and a used one has a `kind`.
 */

import { Checkbox, Group, NativeSelect, Stack } from '@mantine/core'
import { useMemo, useState } from 'react'
import { isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { Card, Choice } from '../../../../app/api/widgets.ts'
import { auditSpellings, auditTable } from '../../tables/audit.ts'
import type { ColumnChoice } from '../../tables/column-choice.ts'
import type {
  ColumnSelection,
  LeftOutColumn,
  NamedOutline,
  SelectedColumn,
  TableMatch,
} from '../../tables/match-tables.ts'
import { type Column, createNameLookup, type Table, toNameKey } from '../../tables/table.ts'
import { useDataActions } from '../actions.ts'
import { useOwnTable } from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

const columnTexts = tableTexts.columns

/** Further columns are shown only after a click. */
const INITIALLY_SHOWN_COLUMNS = 15

export function Columns() {
  const { chooseColumns } = useDataActions()
  const { tabs, choice, match, isAgreeing } = useNextTables()
  const isDisabled =
    useLab(({ run, room }) => isActive(run) || isLockedByOtherTab(room)) || isAgreeing
  if (!choice || !match) return <Card title={columnTexts.title} empty={columnTexts.nothing} />
  const allColumns = tabs.flatMap(({ outline }) => outline.columns)
  const possibleTargetColumns = allColumns.filter(
    ({ kind }) => kind === 'number' || kind === 'category',
  )
  const findColumn = createNameLookup(possibleTargetColumns)
  const targetColumnInEachTable = possibleTargetColumns.filter(
    ({ name }) => toNameKey(name) === toNameKey(choice.label),
  )
  const canBeClassOrNumber = targetColumnInEachTable.every(
    ({ kind, categories }) => kind === 'number' && categories,
  )
  const isRegression = choice.isNumber ?? match.selection?.label.kind === 'number'
  // columns that some tables lack, or in which the tables have different kinds
  const mismatchedColumns = match.leftOut.filter(
    ({ cause }) => cause === 'lacking' || cause === 'differs',
  )
  return (
    <Card title={columnTexts.title} help={columnTexts.help} gap={10}>
      <fieldset disabled={isDisabled}>
        <Group gap={8} align="end">
          <NativeSelect
            flex={1}
            label={columnTexts.label}
            value={findColumn(choice.label)?.name}
            onChange={({ currentTarget }) =>
              chooseColumns({ ...choice, label: currentTarget.value, isNumber: undefined })
            }
            data={possibleTargetColumns.flatMap((column) =>
              findColumn(column.name) === column ? [column.name] : [],
            )}
          />
          {canBeClassOrNumber && (
            <Choice
              label={columnTexts.targetKindLabel}
              options={columnTexts.kinds}
              value={isRegression ? 'number' : 'class'}
              onChange={(kind) => chooseColumns({ ...choice, isNumber: kind === 'number' })}
            />
          )}
        </Group>
        {mismatchedColumns.length > 0 && (
          <div className="note warn">
            {columnTexts.mismatchedColumns}
            <ul>
              {mismatchedColumns.map(({ name, reason }) => (
                <li key={name}>
                  <strong dir="auto">{name}</strong> {reason}.
                </li>
              ))}
            </ul>
          </div>
        )}
        {match.selection && <DataWarnings tabs={tabs} selection={match.selection} />}
        <FeatureColumnList choice={choice} match={match} order={allColumns} />
      </fieldset>
    </Card>
  )
}

/** Warnings about this tab's own rows, which nobody else gets. */
function DataWarnings({
  tabs,
  selection,
}: {
  tabs: readonly NamedOutline[]
  selection: ColumnSelection
}) {
  const { fileTables, tabTable } = useOwnTable()
  // The selection is memoized as JSON, because every change in the room creates a new object, and
  // an audit reads every cell.
  const selectionJson = JSON.stringify(selection)
  const ownNotes = useMemo(() => {
    const audit = (table: Table) =>
      auditTable(table, JSON.parse(selectionJson), tableTexts.controls)
    if (fileTables.length > 1)
      return fileTables.flatMap((table) => audit(table).map((note) => `${table.name}: ${note}`))
    return tabTable ? audit(tabTable) : []
  }, [fileTables, tabTable, selectionJson])
  const notes = [...auditSpellings(tabs, selection), ...ownNotes]
  if (notes.length === 0) return null
  return (
    <div className="note">
      <h3>{columnTexts.audit}</h3>
      <Stack component="ul" gap={4} aria-label={columnTexts.audit}>
        {notes.map((note) => (
          <li key={note}>{note}</li>
        ))}
      </Stack>
    </div>
  )
}

function FeatureColumnList({
  choice,
  match,
  order: columnsInOrder,
}: {
  choice: ColumnChoice
  match: TableMatch
  order: readonly { name: string }[]
}) {
  const { chooseColumns } = useDataActions()
  const [showsAll, setShowsAll] = useState(false)
  const tabTable = useOwnTable((state) => state.tabTable)
  const rangeByKey = useMemo(
    () =>
      new Map(tabTable?.columns.map((column) => [toNameKey(column.name), describeRange(column)])),
    [tabTable],
  )
  const findColumn = createNameLookup<SelectedColumn | LeftOutColumn>([
    ...match.usedColumns,
    ...match.leftOut.filter(({ cause }) => cause !== 'lacking' && cause !== 'differs'),
  ])
  const columns = [...new Set(columnsInOrder.flatMap(({ name }) => findColumn(name) ?? []))]
  const setColumnUsed = (name: string, isUsed: boolean) => {
    const [otherIgnoredNames, otherKeptNames] = [choice.ignored, choice.kept].map((names = []) =>
      names.filter((other) => toNameKey(other) !== toNameKey(name)),
    )
    chooseColumns({
      ...choice,
      ignored: isUsed ? otherIgnoredNames : [...otherIgnoredNames, name],
      kept: isUsed ? [...otherKeptNames, name] : otherKeptNames,
    })
  }
  const describeColumn = (column: SelectedColumn | LeftOutColumn) => {
    if ('cause' in column) return column.reason
    // The categories of other tabs are unknown until a run starts.
    return column.kind === 'category' && column.categories.length > 0
      ? columnTexts.categories(column.categories)
      : (rangeByKey.get(toNameKey(column.name)) ?? columnTexts.kindNames[column.kind])
  }
  return (
    <>
      <Stack
        className="table-columns"
        role="group"
        aria-label={columnTexts.featuresHeading}
        gap={6}
      >
        <h3>{columnTexts.featuresHeading}</h3>
        {columns.slice(0, showsAll ? undefined : INITIALLY_SHOWN_COLUMNS).map((column) => (
          <Checkbox
            key={column.name}
            label={
              <>
                <bdi>{column.name}</bdi>{' '}
                <span style={{ marginInlineStart: 6 }} className="dim">
                  {describeColumn(column)}
                </span>
              </>
            }
            checked={'kind' in column}
            disabled={'cause' in column && column.cause !== 'ignored' && column.cause !== 'id'}
            onChange={({ currentTarget }) => setColumnUsed(column.name, currentTarget.checked)}
          />
        ))}
      </Stack>
      {!showsAll && columns.length > INITIALLY_SHOWN_COLUMNS && (
        <button type="button" className="plain more" onClick={() => setShowsAll(true)}>
          {columnTexts.showAll(columns.length)}
        </button>
      )}
    </>
  )
}

/** Formats a number of days since 1970 as YYYY-MM-DD. */
const formatDay = (days: number) => new Date(days * 86_400_000).toISOString().slice(0, 10)

/**
 * Describes the range of a numeric or date column, from which users see whether their file was read
 * correctly. It is not sent to other tabs.
 */
function describeRange(column: Column): string | undefined {
  if (!('values' in column)) return undefined
  let min = Number.POSITIVE_INFINITY
  let max = Number.NEGATIVE_INFINITY
  let missingCount = 0
  for (const value of column.values) {
    if (Number.isNaN(value)) missingCount++
    if (value < min) min = value
    if (value > max) max = value
  }
  if (min > max) return undefined
  const range =
    column.kind === 'date'
      ? columnTexts.dates(formatDay(min), formatDay(max))
      : columnTexts.numbers(min, max)
  return missingCount > 0 ? `${range}, ${columnTexts.missingCount(missingCount)}` : range
}
