import { type ChartRow, highKey, lowKey } from '../rows.ts'
import { type ChartFrame, linePath } from './frame.ts'
import type { ChartLine } from './props.ts'

/** The column fits into the margin to the right of the plot. */
const COLUMN = { gap: 3, width: 14 }

interface Props {
  rows: ChartRow[]
  layers: ChartLine[]
  frame: ChartFrame
}

/**
 * Areas on top of each other, and a column with their last values. A layer that only the last row
 * has is in the column alone.
 */
export function StackedLayers({ rows, layers, frame }: Props) {
  const last = rows.at(-1)
  if (!last) return null
  const listEdge = (key: string) =>
    rows.map((row) => frame.point(row.x, row[key])).filter((point) => point !== null)
  return layers.map(({ key, color }) => {
    const top = frame.point(last.x, last[highKey(key)])
    const bottom = frame.point(last.x, last[lowKey(key)])
    if (!top || !bottom) return null
    const outline = [...listEdge(highKey(key)), ...listEdge(lowKey(key)).reverse()]
    return (
      <g key={key} className="chart-layer" fill={color}>
        <path d={linePath(outline)} fillOpacity={0.8} />
        <rect x={top[0] + COLUMN.gap} y={top[1]} width={COLUMN.width} height={bottom[1] - top[1]} />
      </g>
    )
  })
}
