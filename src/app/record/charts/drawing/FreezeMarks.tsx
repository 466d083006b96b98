import { chartTexts } from '../texts.ts'
import type { ChartFrame } from './frame.ts'
import type { FreezeMark } from './props.ts'

/**
 * Draws a dotted line at the step from which BatchNorm uses fixed statistics, because accuracy can
 * jump there. Runs that freeze at the same position share one line, and only the last line is
 * labeled.
 */
export function FreezeMarks({
  freezes,
  frame,
}: {
  freezes: readonly FreezeMark[]
  frame: ChartFrame
}) {
  const marks = freezes.map(({ x, color }) => ({ xPx: Math.round(frame.xToPixel(x)), color }))
  const positionsPx = [...new Set(marks.map((mark) => mark.xPx))]
    .filter((xPx) => xPx >= 0 && xPx <= frame.width)
    .sort((a, b) => a - b)
  return positionsPx.map((xPx) => {
    const marksHere = marks.filter((mark) => mark.xPx === xPx)
    const color = (marksHere.length === 1 && marksHere[0].color) || 'var(--dim)'
    const isLabelLeft = xPx > frame.width / 2
    return (
      <g key={xPx} className="freeze">
        <path d={`M${xPx} 0V${frame.height}`} stroke={color} strokeDasharray="2 3" />
        {xPx === positionsPx.at(-1) && (
          <text
            x={xPx}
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
