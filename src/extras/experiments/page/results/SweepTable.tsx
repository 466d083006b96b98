/*
 * The table of a comparison: a row for each combination of settings, with means over its seeds. Its
 * marks are the legend of the plots. Each row comes from a `SweepCurve`, whose `row` has the
 * summary of the results, and whose `method` has the name, the configuration and the runs.
 */

import { formatBits, formatDuration, formatPercent } from '../../../../app/api/base.ts'
import { Marker } from '../../../../app/api/widgets.ts'
import { bitsPerCharacter, computeMean, isText } from '../../../../engine/index.ts'
import { getAxisLabel } from '../../figures/methods.ts'
import { formatRowSettings, listSettingNames } from '../../sweep/table.ts'
import type { RunRecord } from '../../sweep/tuning.ts'
import { CopyCommand } from './CopyCommand.tsx'
import { getRowScore, type SortValue, type SweepCurve } from './curves.ts'
import { resultTexts as texts } from './texts.ts'
import './sweep-table.css'

interface Column {
  key: string
  title: string
  sortBy(curve: SweepCurve): SortValue
  cell(curve: SweepCurve): string
}

function defineColumn<Value extends SortValue>(
  key: string,
  title: string,
  sortBy: (curve: SweepCurve) => Value,
  format: (value: NonNullable<Value>) => string = String,
  missingText = '–',
): Column {
  const cell = (curve: SweepCurve) => {
    const value = sortBy(curve)
    if (value !== null && value !== undefined) return format(value)
    return curve.row.finished > 0 ? missingText : '–'
  }
  return { key, title, sortBy, cell }
}

const formatMegabytes = (bytes: number) => (bytes / 1e6).toFixed(1)

/**
 * Lists the columns: the row's name, its results, and the settings that differ.
 * @param targetPercent an accuracy in percent; columns say what it took to reach it
 */
export function listColumns(curves: readonly SweepCurve[], targetPercent: number): Column[] {
  const { columns } = texts
  const rows = curves.map(({ row }) => row)
  const differingSettings = listSettingNames(rows).filter((name) => name !== 'control')
  const hasResults = rows.some(({ finished }) => finished > 0)
  const findTargetPoint = ({ points }: SweepCurve) =>
    points.find(({ mean }) => 100 * mean >= targetPercent - 1e-9)
  const learnsText = ({ method: { config } }: SweepCurve) =>
    config !== null && isText(config.dataset)
  const averageOverRuns = (
    { method: { runs } }: SweepCurve,
    getValue: (run: RunRecord) => number,
  ) => (runs.length > 0 ? computeMean(runs.map(getValue)) : null)
  const getFinalBits = ({ curve }: RunRecord) =>
    bitsPerCharacter(curve.at(-1)?.loss ?? Number.POSITIVE_INFINITY)
  return [
    {
      ...defineColumn('row', columns.row, ({ rank }) => rank),
      cell: ({ method }: SweepCurve) => method.name,
    },
    defineColumn(
      'accuracy',
      rows.some(({ r2 }) => r2) ? columns.r2 : columns.accuracy,
      ({ row }) => getRowScore(row)?.mean,
      formatPercent,
    ),
    {
      ...defineColumn('interval', columns.interval, ({ row }) => getRowScore(row)?.interval?.[0]),
      cell: ({ row }: SweepCurve) =>
        getRowScore(row)
          ?.interval?.map((end) => (100 * end).toFixed(1))
          .join(' to ') ?? '–',
    },
    defineColumn(
      'local',
      columns.local,
      ({ row }) => (row.localR2 ?? row.localAccuracy)?.mean,
      formatPercent,
    ),
    curves.some(learnsText) &&
      defineColumn(
        'bits',
        columns.bits,
        (curve) => (learnsText(curve) ? averageOverRuns(curve, getFinalBits) : null),
        formatBits,
      ),
    defineColumn(
      'sent',
      getAxisLabel(
        'megabytes',
        curves.map(({ method }) => method),
      ),
      ({ row }) => row.sentBytes,
      formatMegabytes,
    ),
    defineColumn(
      'time',
      columns.time,
      (curve) => averageOverRuns(curve, ({ seconds }) => seconds),
      formatDuration,
    ),
    hasResults &&
      defineColumn(
        'bytes to',
        columns.bytesTo(targetPercent),
        (curve) => findTargetPoint(curve)?.sentBytes,
        formatMegabytes,
        texts.notReached,
      ),
    hasResults &&
      defineColumn(
        'time to',
        columns.timeTo(targetPercent),
        (curve) => findTargetPoint(curve)?.seconds,
        formatDuration,
        texts.notReached,
      ),
    {
      ...defineColumn('runs', columns.runs, ({ row }) => row.finished),
      cell: ({ row }: SweepCurve) => texts.runs(row.finished, row.planned, row.failed),
    },
    rows.some(({ tuned }) => tuned) &&
      defineColumn('tuned', columns.tuned, ({ row }) => row.tuned && formatRowSettings(row.tuned)),
    ...differingSettings.map((name) =>
      defineColumn(`setting ${name}`, name, ({ row }) => row.settings[name]),
    ),
  ].filter((candidate) => candidate !== false)
}

/** For these columns, higher is better, so they are sorted in descending order first. */
const highestFirstColumnKeys = new Set(['accuracy', 'interval', 'local'])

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
              const arrow = order.descending ? ' ▼' : ' ▲'
              const isDescendingAfterClick = isSorted
                ? !order.descending
                : highestFirstColumnKeys.has(key)
              return (
                <th key={key} scope="col" aria-sort={isSorted ? direction : undefined}>
                  {onOrder ? (
                    <button
                      type="button"
                      onClick={() => onOrder({ column: key, descending: isDescendingAfterClick })}
                    >
                      {title}
                      <span aria-hidden="true">{isSorted ? arrow : ''}</span>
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
