import type { LineChart, ReferencePoint } from '../../../../library/index.ts'
import { formatNumber } from '../../../base/format.ts'
import type { ChartFrame } from './frame.ts'
import { formatValue } from './readings.ts'

const LABEL = 'Leaderboard'

interface Props {
  chart: LineChart
  points: readonly ReferencePoint[]
  frame: ChartFrame
}

/**
 * Draws a diamond for each leaderboard entry, with one label below the last. Hovering over a
 * diamond shows its name.
 */
export function ReferencePoints({ chart, points, frame }: Props) {
  return points.map(({ name, x, y }, i) => {
    const center = frame.toPixels({ x, y })
    return (
      center && (
        <g
          key={`${x} ${y}`}
          className="reference-point"
          transform={`translate(${center[0]} ${center[1]})`}
        >
          <title>{`${LABEL}: ${name}, ${formatValue(chart, y)} for ${formatNumber(x)} ${chart.x.label}`}</title>
          <path d="M0 -5L5 0L0 5L-5 0Z" fill="var(--dim)" stroke="var(--card)" />
          {i === points.length - 1 && (
            <text x={6} y={20} textAnchor="end">
              {LABEL}
            </text>
          )}
        </g>
      )
    )
  })
}
