/*
 * The table of a comparison: a row for each combination of settings, with means over its seeds. Its
 * marks are the legend of the plots.
 */

import { Marker } from '../../../../app/api/widgets.ts'
import type { Column } from '../../table/columns.ts'
import { METHOD_TITLE } from '../../table/text.ts'
import { CopyCommand } from './CopyCommand.tsx'
import type { SweepCurve } from './curves.ts'
import { resultTexts as texts } from './texts.ts'
import './sweep-table.css'

/** For these columns, higher is better, so they are sorted in descending order first. */
const highestFirstColumnKeys = new Set(['accuracy', 'difference', 'local', 'personalized'])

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
            {[{ key: 'row', title: METHOD_TITLE }, ...columns].map(({ key, title }) => {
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
              {texts.command.title}
            </th>
          </tr>
        </thead>
        <tbody>
          {curves.map((curve) => (
            <tr key={curve.rank}>
              <th scope="row">
                <Marker rank={curve.rank} color={curve.color} /> <bdi>{curve.method.name}</bdi>
              </th>
              {columns.map(({ key, format }) => (
                <td key={key}>{format(curve.method)}</td>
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
