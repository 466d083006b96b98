import { listBandOutline } from '../../../../library/index.ts'
import type { ChartFrame } from './frame.ts'
import type { StyledLine } from './line-style.tsx'
import { toPathData } from './path.ts'

/** The bar of the last values, in pixels. It fits into the margin to the right of the plot. */
const LAST_VALUES_BAR = { gap: 3, width: 14 }

/**
 * Draws a stacked area chart, and to its right a stacked bar of the last values. A layer that has a
 * value only at the end appears only in that bar.
 */
export function StackedLayers({ layers, frame }: { layers: StyledLine[]; frame: ChartFrame }) {
  return layers.map((layer) => {
    const { x = 0, low = Number.NaN, high = Number.NaN } = layer.points.at(-1) ?? {}
    const top = frame.toPixels({ x, y: high })
    const bottom = frame.toPixels({ x, y: low })
    if (!top || !bottom) return null
    const [lastX, topY] = top
    const [, bottomY] = bottom
    return (
      <g key={layer.key} className="chart-layer" fill={layer.color}>
        <path d={toPathData(listBandOutline(layer).map(frame.toPixels))} fillOpacity={0.8} />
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
