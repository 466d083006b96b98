import type { ReactNode } from 'react'
import { formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Marker } from '../../base/widgets/Marker.tsx'
import { CopyCommand } from './CopyCommand.tsx'
import type { SortValue, SweepCurve, SweepRow } from './curves.ts'
import { texts } from './texts.ts'

interface Column {
  key: string
  title: string
  /** the value by which the column is sorted */
  sortBy(curve: SweepCurve): SortValue
  cell(row: SweepRow): ReactNode
}

const settingsText = (settings: SweepRow['settings'] | null) =>
  settings &&
  Object.entries(settings)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ')

const scoreOf = ({ r2, accuracy }: SweepRow) => r2 ?? accuracy
const localScoreOf = ({ localR2, localAccuracy }: SweepRow) => localR2 ?? localAccuracy
const percentOf = (estimate: SweepRow['accuracy']) => (estimate ? formatPercent(estimate.mean) : '–')

/** The columns of the table: the row's position in the file, then all settings that any row has, then the results. */
export function columnsOf(table: SweepRow[]): Column[] {
  const { columns } = texts
  const names = [...new Set(table.flatMap(({ settings }) => Object.keys(settings)))]
  const column = (key: string, title: string, sortBy: (row: SweepRow) => SortValue, cell: (row: SweepRow) => ReactNode): Column => ({
    key,
    title,
    cell,
    sortBy: ({ row }) => sortBy(row),
  })
  return [
    { key: 'row', title: columns.row, sortBy: ({ rank }) => rank, cell: () => null },
    ...names.map((name) =>
      column(
        `setting ${name}`,
        name,
        ({ settings }) => settings[name],
        ({ settings }) => String(settings[name] ?? '–'),
      ),
    ),
    ...(table.some(({ tuned }) => tuned)
      ? [
          column(
            'tuned',
            columns.tuned,
            ({ tuned }) => settingsText(tuned),
            ({ tuned }) => settingsText(tuned) ?? '–',
          ),
        ]
      : []),
    column(
      'accuracy',
      table.some(({ r2 }) => r2) ? columns.r2 : columns.accuracy,
      (row) => scoreOf(row)?.mean,
      (row) => percentOf(scoreOf(row)),
    ),
    column(
      'interval',
      columns.interval,
      (row) => scoreOf(row)?.interval?.[0],
      (row) =>
        scoreOf(row)
          ?.interval?.map((end) => (100 * end).toFixed(1))
          .join(' to ') ?? '–',
    ),
    column(
      'local',
      columns.local,
      (row) => localScoreOf(row)?.mean,
      (row) => percentOf(localScoreOf(row)),
    ),
    column(
      'sent',
      columns.sent,
      ({ sentBytes }) => sentBytes,
      ({ sentBytes }) => (sentBytes === null ? '–' : (sentBytes / 1e6).toFixed(1)),
    ),
    column(
      'runs',
      columns.runs,
      ({ finished }) => finished,
      ({ finished, planned, failed }) => texts.runs(finished, planned, failed),
    ),
  ]
}

/** For these columns, higher is better, so they are sorted in descending order first. */
const highestFirst = new Set(['accuracy', 'interval', 'local'])

interface Order {
  column: string
  descending: boolean
}

interface Props {
  columns: Column[]
  curves: SweepCurve[]
  order: Order
  onOrder(order: Order): void
}

/** The table of the sweep, whose marks are also the legend of its charts. */
export function SweepTable({ columns, curves, order, onOrder }: Props) {
  return (
    <Card title={texts.table} help={texts.tableHelp}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard */}
      <section className="sweep-table scroll" tabIndex={0} aria-label={texts.table}>
        <table>
          <thead>
            <tr>
              {columns.map(({ key, title }) => {
                const isSorted = key === order.column
                const direction = order.descending ? 'descending' : 'ascending'
                const descending = isSorted ? !order.descending : highestFirst.has(key)
                return (
                  <th key={key} scope="col" aria-sort={isSorted ? direction : undefined}>
                    <button type="button" onClick={() => onOrder({ column: key, descending })}>
                      {title}
                      <span aria-hidden="true">{isSorted ? (order.descending ? ' ▼' : ' ▲') : ''}</span>
                    </button>
                  </th>
                )
              })}
              <th scope="col" className="sweep-command">
                {texts.columns.command}
              </th>
            </tr>
          </thead>
          <tbody>
            {curves.map(({ rank, row, method }) => (
              <tr key={rank}>
                <th scope="row">
                  <Marker rank={rank} />
                  {rank + 1}
                </th>
                {columns.slice(1).map(({ key, cell }) => (
                  <td key={key}>{cell(row)}</td>
                ))}
                <td className="sweep-command">
                  <CopyCommand method={method} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </section>
    </Card>
  )
}
