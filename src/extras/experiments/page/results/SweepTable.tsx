/*
 * The table of a comparison: a row for each combination of settings, with means over its seeds. Its
 * marks are the legend of the plots.
 */

import { formatBits, formatDuration, formatPercent } from '../../../../app/api/base.ts'
import { Marker } from '../../../../app/api/widgets.ts'
import { bitsPerCharacter, computeMean, isText } from '../../../../engine/index.ts'
import { axisLabelOf } from '../../figures/methods.ts'
import { settingNames, settingsText } from '../../sweep/table.ts'
import type { RunRecord } from '../../sweep/tuning.ts'
import { CopyCommand } from './CopyCommand.tsx'
import { type SortValue, type SweepCurve, scoreOf } from './curves.ts'
import { resultTexts as texts } from './texts.ts'
import './sweep-table.css'

interface Column {
  key: string
  title: string
  sortBy(curve: SweepCurve): SortValue
  cell(curve: SweepCurve): string
}

function column<Value extends SortValue>(
  key: string,
  title: string,
  sortBy: (curve: SweepCurve) => Value,
  format: (value: NonNullable<Value>) => string = String,
  missing = '–',
): Column {
  const cell = (curve: SweepCurve) => {
    const value = sortBy(curve)
    return value == null ? (curve.row.finished > 0 ? missing : '–') : format(value)
  }
  return { key, title, sortBy, cell }
}

const megabytes = (bytes: number) => (bytes / 1e6).toFixed(1)

/** The name, the results, and the settings that differ. @param target an accuracy in percent */
export function columnsOf(curves: readonly SweepCurve[], target: number): Column[] {
  const { columns } = texts
  const table = curves.map(({ row }) => row)
  const differing = settingNames(table).filter((name) => name !== 'control')
  const hasResults = table.some(({ finished }) => finished > 0)
  const reached = ({ points }: SweepCurve) => points.find(({ mean }) => 100 * mean >= target - 1e-9)
  const isOfText = ({ method: { config } }: SweepCurve) => config !== null && isText(config.dataset)
  const overRuns = ({ method: { runs } }: SweepCurve, of: (run: RunRecord) => number) =>
    runs.length > 0 ? computeMean(runs.map(of)) : null
  const bitsOf = ({ curve }: RunRecord) =>
    bitsPerCharacter(curve.at(-1)?.loss ?? Number.POSITIVE_INFINITY)
  return [
    {
      ...column('row', columns.row, ({ rank }) => rank),
      cell: ({ method }: SweepCurve) => method.name,
    },
    column(
      'accuracy',
      table.some(({ r2 }) => r2) ? columns.r2 : columns.accuracy,
      ({ row }) => scoreOf(row)?.mean,
      formatPercent,
    ),
    {
      ...column('interval', columns.interval, ({ row }) => scoreOf(row)?.interval?.[0]),
      cell: ({ row }: SweepCurve) =>
        scoreOf(row)
          ?.interval?.map((end) => (100 * end).toFixed(1))
          .join(' to ') ?? '–',
    },
    column(
      'local',
      columns.local,
      ({ row }) => (row.localR2 ?? row.localAccuracy)?.mean,
      formatPercent,
    ),
    curves.some(isOfText) &&
      column(
        'bits',
        columns.bits,
        (curve) => (isOfText(curve) ? overRuns(curve, bitsOf) : null),
        formatBits,
      ),
    column(
      'sent',
      axisLabelOf(
        'megabytes',
        curves.map(({ method }) => method),
      ),
      ({ row }) => row.sentBytes,
      megabytes,
    ),
    column(
      'time',
      columns.time,
      (curve) => overRuns(curve, ({ seconds }) => seconds),
      formatDuration,
    ),
    hasResults &&
      column(
        'bytes to',
        columns.bytesTo(target),
        (curve) => reached(curve)?.sentBytes,
        megabytes,
        texts.notReached,
      ),
    hasResults &&
      column(
        'time to',
        columns.timeTo(target),
        (curve) => reached(curve)?.seconds,
        formatDuration,
        texts.notReached,
      ),
    {
      ...column('runs', columns.runs, ({ row }) => row.finished),
      cell: ({ row }: SweepCurve) => texts.runs(row.finished, row.planned, row.failed),
    },
    table.some(({ tuned }) => tuned) &&
      column('tuned', columns.tuned, ({ row }) => row.tuned && settingsText(row.tuned)),
    ...differing.map((name) => column(`setting ${name}`, name, ({ row }) => row.settings[name])),
  ].filter((one) => one !== false)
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
  /** null for a table without buttons */
  onOrder: ((order: Order) => void) | null
}

export function SweepTable({ columns, curves, order, onOrder }: Props) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrolling area must be reachable by keyboard
    <section className="sweep-table scroll" tabIndex={0} aria-label={texts.rows}>
      <table>
        <thead>
          <tr>
            {columns.map(({ key, title }) => {
              const isSorted = key === order.column
              const direction = order.descending ? 'descending' : 'ascending'
              const descending = isSorted ? !order.descending : highestFirst.has(key)
              return (
                <th key={key} scope="col" aria-sort={isSorted ? direction : undefined}>
                  {onOrder ? (
                    <button type="button" onClick={() => onOrder({ column: key, descending })}>
                      {title}
                      <span aria-hidden="true">
                        {isSorted ? (order.descending ? ' ▼' : ' ▲') : ''}
                      </span>
                    </button>
                  ) : (
                    title
                  )}
                </th>
              )
            })}
            <th scope="col" className="sweep-command" hidden={!onOrder}>
              {texts.columns.command}
            </th>
          </tr>
        </thead>
        <tbody>
          {curves.map((curve) => (
            <tr key={curve.rank}>
              <th scope="row">
                <Marker rank={curve.rank} color={curve.color} /> <bdi>{curve.method.name}</bdi>
              </th>
              {columns.slice(1).map(({ key, cell }) => (
                <td key={key}>{cell(curve)}</td>
              ))}
              <td className="sweep-command" hidden={!onOrder}>
                <CopyCommand method={curve.method} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  )
}
