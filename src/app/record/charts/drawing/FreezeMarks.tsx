import { chartTexts } from '../texts.ts'
import type { ChartFrame } from './frame.ts'
import type { FreezeMark } from './props.ts'

/**
 * A dotted line where BatchNorm freezes, because accuracy can jump there. Runs that freeze at the
 * same place share one line, and only the last line is labeled.
 */
export function FreezeMarks({
  freezes,
  frame,
}: {
  freezes: readonly FreezeMark[]
  frame: ChartFrame
}) {
  const marks = freezes.map(({ x, color }) => ({ at: Math.round(frame.placeOf(x)), color }))
  const places = [...new Set(marks.map(({ at }) => at))]
    .filter((at) => at >= 0 && at <= frame.width)
    .sort((a, b) => a - b)
  return places.map((at) => {
    const here = marks.filter((mark) => mark.at === at)
    const color = (here.length === 1 && here[0].color) || 'var(--dim)'
    const isLabelLeft = at > frame.width / 2
    return (
      <g key={at} className="freeze">
        <path d={`M${at} 0V${frame.height}`} stroke={color} strokeDasharray="2 3" />
        {at === places.at(-1) && (
          <text
            x={at}
            dx={isLabelLeft ? -4 : 4}
            y={frame.height - 5}
            textAnchor={isLabelLeft ? 'end' : 'start'}
          >
            {chartTexts.freeze.label}
          </text>
        )}
      </g>
    )
  })
}
