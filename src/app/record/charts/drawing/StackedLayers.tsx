import { type ChartRow, highKey, lowKey } from '../rows.ts'
import { type ChartFrame, toPathData } from './frame.ts'
import type { ChartLine } from './props.ts'

/** The bar of the last values, in pixels. It fits into the margin to the right of the plot. */
const LAST_VALUES_BAR = { gap: 3, width: 14 }

interface Props {
  rows: ChartRow[]
  layers: ChartLine[]
  frame: ChartFrame
}

/**
 * Draws a stacked area chart, and to its right a stacked bar of the last row's values. A layer that
 * has a value only in the last row appears only in that bar.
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
    const [lastX, topY] = top
    const [, bottomY] = bottom
    const outline = [...listEdgePoints(highKey(key)), ...listEdgePoints(lowKey(key)).reverse()]
    return (
      <g key={key} className="chart-layer" fill={color}>
        <path d={toPathData(outline)} fillOpacity={0.8} />
        <rect
          x={lastX + LAST_VALUES_BAR.gap}
          y={topY}
          width={LAST_VALUES_BAR.width}
          height={bottomY - topY}
        />
      </g>
    )
  })
}
