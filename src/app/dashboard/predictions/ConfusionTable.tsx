import '../../base/widgets/heat-table.css'
import { useRef } from 'react'
import { ClassName } from '../../base/widgets/ClassName.tsx'
import {
  type ConfusionCell,
  type MatrixProps,
  movedCell,
  shareOf,
} from '../../record/predictions/confusion.ts'
import { predictionTexts as words } from './texts.ts'

/**
 * A confusion matrix with a number in each cell. Cells are darker the larger their share of the row
 * is. Arrow keys move from cell to cell.
 */
export function ConfusionTable({ confusion, classes, cell, onCell }: MatrixProps) {
  const table = useRef<HTMLTableElement>(null)
  const labels = Array.from({ length: confusion.classes }, (_, label) => label)
  const current = cell ?? confusion.at(0, 0)
  return (
    <table
      ref={table}
      className="heat-table confusion-table"
      // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: a table whose cells the arrow keys reach is a grid
      role="grid"
      aria-label={words.matrix}
      onKeyDown={(event) => {
        const next = movedCell(confusion, current, event.key)
        if (!next) return
        event.preventDefault()
        onCell(next)
        table.current
          ?.querySelector<HTMLElement>(`[data-at="${next.actual} ${next.predicted}"]`)
          ?.focus()
      }}
    >
      <thead>
        <tr>
          <th scope="col" className="axes">
            <div className="axis">{words.takenForAxis}</div>
            <div>{words.actualAxis}</div>
          </th>
          {labels.map((label) => (
            <th scope="col" key={label}>
              <span className="column-label">
                <ClassName name={classes[label]} />
              </span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {labels.map((actual) => (
          <tr key={actual}>
            <th scope="row">
              <ClassName name={classes[actual]} />
            </th>
            {labels.map((predicted) => (
              <Cell
                key={predicted}
                cell={confusion.at(actual, predicted)}
                isCurrent={current.actual === actual && current.predicted === predicted}
                onCell={onCell}
              />
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

interface CellProps {
  cell: ConfusionCell
  /** the arrow keys start from this cell */
  isCurrent: boolean
  onCell(cell: ConfusionCell): void
}

function Cell({ cell, isCurrent, onCell }: CellProps) {
  const { actual, predicted, count } = cell
  const strength = Math.round(100 * Math.sqrt(shareOf(cell)))
  return (
    <td
      // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the table is a grid, whose cells the arrow keys reach
      role="gridcell"
      tabIndex={isCurrent ? 0 : -1}
      data-at={`${actual} ${predicted}`}
      data-right={actual === predicted}
      style={{
        background: `color-mix(in oklab, var(--heat) ${strength}%, var(--card))`,
        color: strength > 55 ? 'var(--on-heat)' : undefined,
      }}
      onFocus={() => onCell(cell)}
      onPointerEnter={() => onCell(cell)}
    >
      {count === 0 ? <span className="zero">0</span> : count}
    </td>
  )
}
