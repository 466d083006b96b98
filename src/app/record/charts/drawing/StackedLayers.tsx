import { type ChartRow, highKey, lowKey } from '../rows.ts'
import { type ChartFrame, toPathData } from './frame.ts'
import type { ChartLine } from './props.ts'

/** The column of last values, in pixels. It fits into the margin to the right of the plot. */
const LAST_VALUES_COLUMN = { gap: 3, width: 14 }

interface Props {
  rows: ChartRow[]
  layers: ChartLine[]
  frame: ChartFrame
}

/**
 * Draws a stacked area chart, and beside it a column with the last values. A layer that only the
 * last row has appears only in that column.
 */
export function StackedLayers({ rows, layers, frame }: Props) {
  const lastRow = rows.at(-1)
  if (!lastRow) return null
  const listEdgePoints = (key: string) =>
    rows.map((row) => frame.toPixels(row.x, row[key])).filter((point) => point !== null)
  return layers.map(({ key, color }) => {
    const top = frame.toPixels(lastRow.x, lastRow[highKey(key)])
    const bottom = frame.toPixels(lastRow.x, lastRow[lowKey(key)])
    if (!top || !bottom) return null
    const outline = [...listEdgePoints(highKey(key)), ...listEdgePoints(lowKey(key)).reverse()]
    return (
      <g key={key} className="chart-layer" fill={color}>
        <path d={toPathData(outline)} fillOpacity={0.8} />
        <rect
          x={top[0] + LAST_VALUES_COLUMN.gap}
          y={top[1]}
          width={LAST_VALUES_COLUMN.width}
          height={bottom[1] - top[1]}
        />
      </g>
    )
  })
}
