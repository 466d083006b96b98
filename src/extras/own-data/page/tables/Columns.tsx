import { Checkbox, Group, NativeSelect, Stack } from '@mantine/core'
import { useMemo, useState } from 'react'
import { isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { Card, Choice } from '../../../../app/api/widgets.ts'
import { auditSpellings, auditTable } from '../../tables/audit.ts'
import type {
  ColumnChoice,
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

const words = tableTexts.columns

/** More columns are behind a button. */
const FIRST_SHOWN = 15

/** What is predicted, and from which columns. The choice is the room's. */
export function Columns() {
  const { chooseColumns } = useDataActions()
  const { tabs, choice, match: fit, isAgreeing } = useNextTables()
  const disabled =
    useLab(({ run, room }) => isActive(run) || isLockedByOtherTab(room)) || isAgreeing
  if (!choice || !fit) return <Card title={words.title} empty={words.nothing} />
  const all = tabs.flatMap(({ outline }) => outline.columns)
  const labels = all.filter(({ kind }) => kind === 'number' || kind === 'category')
  const find = createNameLookup(labels)
  const copies = labels.filter(({ name }) => toNameKey(name) === toNameKey(choice.label))
  const canBeEither = copies.every(({ kind, categories }) => kind === 'number' && categories)
  const isNumber = choice.isNumber ?? fit.wanted?.label.kind === 'number'
  const misfits = fit.leftOut.filter(({ why }) => why === 'lacking' || why === 'differs')
  return (
    <Card title={words.title} help={words.help} gap={10}>
      <fieldset disabled={disabled}>
        <Group gap={8} align="end">
          <NativeSelect
            flex={1}
            label={words.label}
            value={find(choice.label)?.name}
            onChange={({ currentTarget }) =>
              chooseColumns({ ...choice, label: currentTarget.value, isNumber: undefined })
            }
            data={labels.flatMap((column) => (find(column.name) === column ? [column.name] : []))}
          />
          {canBeEither && (
            <Choice
              label={words.as}
              options={words.kinds}
              value={isNumber ? 'number' : 'class'}
              onChange={(kind) => chooseColumns({ ...choice, isNumber: kind === 'number' })}
            />
          )}
        </Group>
        {misfits.length > 0 && (
          <div className="note warn">
            {words.misfits}
            <ul>
              {misfits.map(({ name, reason }) => (
                <li key={name}>
                  <strong dir="auto">{name}</strong> {reason}.
                </li>
              ))}
            </ul>
          </div>
        )}
        {fit.wanted && <Audit tabs={tabs} wanted={fit.wanted} />}
        <From choice={choice} fit={fit} order={all} />
      </fieldset>
    </Card>
  )
}

/** Warnings about this tab's own rows, which nobody else gets. */
function Audit({ tabs, wanted }: { tabs: readonly NamedOutline[]; wanted: ColumnSelection }) {
  const { read, brought } = useOwnTable()
  // Every change in the room gives another object, and an audit looks at every cell.
  const columns = JSON.stringify(wanted)
  const own = useMemo(() => {
    const audit = (table: Table) => auditTable(table, JSON.parse(columns), tableTexts.controls)
    return read.length > 1
      ? read.flatMap((table) => audit(table).map((note) => `${table.name}: ${note}`))
      : brought
        ? audit(brought)
        : []
  }, [read, brought, columns])
  const notes = [...auditSpellings(tabs, wanted), ...own]
  if (notes.length === 0) return null
  return (
    <div className="note">
      <h3>{words.audit}</h3>
      <Stack component="ul" gap={4} aria-label={words.audit}>
        {notes.map((note) => (
          <li key={note}>{note}</li>
        ))}
      </Stack>
    </div>
  )
}

function From({
  choice,
  fit,
  order,
}: {
  choice: ColumnChoice
  fit: TableMatch
  order: readonly { name: string }[]
}) {
  const { chooseColumns } = useDataActions()
  const [showsAll, showAll] = useState(false)
  const brought = useOwnTable((state) => state.brought)
  const own = useMemo(
    () => new Map(brought?.columns.map((column) => [toNameKey(column.name), cellsIn(column)])),
    [brought],
  )
  const find = createNameLookup<SelectedColumn | LeftOutColumn>([
    ...fit.used,
    ...fit.leftOut.filter(({ why }) => why !== 'lacking' && why !== 'differs'),
  ])
  const columns = [...new Set(order.flatMap(({ name }) => find(name) ?? []))]
  const use = (name: string, isUsed: boolean) => {
    const [ignored, kept] = [choice.ignored, choice.kept].map((names = []) =>
      names.filter((other) => toNameKey(other) !== toNameKey(name)),
    )
    chooseColumns({
      ...choice,
      ignored: isUsed ? ignored : [...ignored, name],
      kept: isUsed ? [...kept, name] : kept,
    })
  }
  const describe = (column: SelectedColumn | LeftOutColumn) => {
    if ('why' in column) return column.reason
    return column.kind === 'category'
      ? words.categories(column.categories)
      : (own.get(toNameKey(column.name)) ?? words.kindOf[column.kind])
  }
  return (
    <>
      <Stack className="table-columns" role="group" aria-label={words.from} gap={6}>
        <h3>{words.from}</h3>
        {columns.slice(0, showsAll ? undefined : FIRST_SHOWN).map((column) => (
          <Checkbox
            key={column.name}
            label={
              <>
                <bdi>{column.name}</bdi>{' '}
                <span style={{ marginInlineStart: 6 }} className="dim">
                  {describe(column)}
                </span>
              </>
            }
            checked={'kind' in column}
            disabled={'why' in column && column.why !== 'ignored' && column.why !== 'id'}
            onChange={({ currentTarget }) => use(column.name, currentTarget.checked)}
          />
        ))}
      </Stack>
      {!showsAll && columns.length > FIRST_SHOWN && (
        <button type="button" className="plain more" onClick={() => showAll(true)}>
          {words.showAll(columns.length)}
        </button>
      )}
    </>
  )
}

const dayOf = (days: number) => new Date(days * 86_400_000).toISOString().slice(0, 10)

/**
 * The range of this tab's own numbers or dates, by which people see whether their file was
 * understood. Others never get it.
 */
function cellsIn(column: Column): string | undefined {
  if (!('values' in column)) return undefined
  let [least, most, gaps] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, 0]
  for (const value of column.values) {
    if (Number.isNaN(value)) gaps++
    if (value < least) least = value
    if (value > most) most = value
  }
  if (least > most) return undefined
  const range =
    column.kind === 'date' ? words.dates(dayOf(least), dayOf(most)) : words.numbers(least, most)
  return gaps > 0 ? `${range}, ${words.gaps(gaps)}` : range
}
