import { formatNumber } from '../../../base/format.ts'
import type { ChartFrame } from './frame.ts'
import type { ChartProps, ReferencePoint } from './props.ts'

const LABEL = 'Leaderboard'

interface Props extends Pick<ChartProps, 'xUnit' | 'format'> {
  points: readonly ReferencePoint[]
  frame: ChartFrame
}

/**
 * A diamond for each entry of the leaderboard, with one label below the last. Pointing at a diamond
 * names it.
 */
export function ReferencePoints({ points, frame, xUnit, format }: Props) {
  return points.map(({ name, x, y }, i) => {
    const at = frame.point(x, y)
    return (
      at && (
        <g key={`${x} ${y}`} className="reference-point" transform={`translate(${at[0]} ${at[1]})`}>
          <title>{`${LABEL}: ${name}, ${format(y)} for ${formatNumber(x)} ${xUnit}`}</title>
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
