import '../../base/widgets/heat-table.css'
import { useRef } from 'react'
import { ClassName } from '../../base/widgets/ClassName.tsx'
import {
  type ConfusionCell,
  type ConfusionViewProps,
  computeCellShare,
  findAdjacentCell,
} from '../../record/predictions/confusion.ts'
import { predictionTexts as texts } from './texts.ts'

/**
 * A confusion matrix with a number in each cell. Cells are darker the larger their share of the row
 * is. Arrow keys move from cell to cell.
 */
export function ConfusionTable({
  confusion,
  classes: classNames,
  cell,
  onCell,
}: ConfusionViewProps) {
  const tableRef = useRef<HTMLTableElement>(null)
  const labels = Array.from({ length: confusion.classCount }, (_, label) => label)
  const currentCell = cell ?? confusion.at(0, 0)
  return (
    <table
      ref={tableRef}
      className="heat-table confusion-table"
      // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: a table whose cells the arrow keys reach is a grid
      role="grid"
      aria-label={texts.matrix}
      onKeyDown={(event) => {
        const nextCell = findAdjacentCell(confusion, currentCell, event.key)
        if (!nextCell) return
        event.preventDefault()
        onCell(nextCell)
        tableRef.current
          ?.querySelector<HTMLElement>(`[data-at="${nextCell.actual} ${nextCell.predicted}"]`)
          ?.focus()
      }}
    >
      <thead>
        <tr>
          <th scope="col" className="axes">
            <div className="axis">{texts.predictedAxis}</div>
            <div>{texts.actualAxis}</div>
          </th>
          {labels.map((label) => (
            <th scope="col" key={label}>
              <span className="column-label">
                <ClassName name={classNames[label]} />
              </span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {labels.map((actual) => (
          <tr key={actual}>
            <th scope="row">
              <ClassName name={classNames[actual]} />
            </th>
            {labels.map((predicted) => (
              <Cell
                key={predicted}
                cell={confusion.at(actual, predicted)}
                isCurrent={currentCell.actual === actual && currentCell.predicted === predicted}
                onCell={onCell}
              />
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Above this heat, a cell's background needs a contrasting text color. */
const DARK_CELL_HEAT_PERCENT = 55

interface CellProps {
  cell: ConfusionCell
  /** the arrow keys start from this cell */
  isCurrent: boolean
  onCell(cell: ConfusionCell): void
}

function Cell({ cell, isCurrent, onCell }: CellProps) {
  const { actual, predicted, count } = cell
  const heatPercent = Math.round(100 * Math.sqrt(computeCellShare(cell)))
  return (
    <td
      // biome-ignore lint/a11y/noNoninteractiveElementToInteractiveRole: the table is a grid, whose cells the arrow keys reach
      role="gridcell"
      tabIndex={isCurrent ? 0 : -1}
      data-at={`${actual} ${predicted}`}
      data-right={actual === predicted}
      style={{
        background: `color-mix(in oklab, var(--heat) ${heatPercent}%, var(--card))`,
        color: heatPercent > DARK_CELL_HEAT_PERCENT ? 'var(--on-heat)' : undefined,
      }}
      onFocus={() => onCell(cell)}
      onPointerEnter={() => onCell(cell)}
    >
      {count === 0 ? <span className="zero">0</span> : count}
    </td>
  )
}
