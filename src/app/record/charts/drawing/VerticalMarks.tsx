import type { ChartMark } from '../../../../library/index.ts'
import type { ChartFrame } from './frame.ts'

const MAX_LABELS = 3
const CHARACTER_WIDTH_PX = 7
const LABEL_LINE_HEIGHT_PX = 15
const LABEL_MARGIN_PX = 5

/**
 * Draws a dotted line for each mark. The last few different labels are stacked at the bottom, each
 * at the last mark that has it.
 */
export function VerticalMarks({
  marks,
  frame,
}: {
  marks: readonly ChartMark[]
  frame: ChartFrame
}) {
  const visibleMarks = marks
    .map((mark, key) => ({ ...mark, key, xPx: Math.round(frame.xToPixel(mark.x)) }))
    .filter(({ xPx }) => xPx >= 0 && xPx <= frame.width)
    .sort((a, b) => a.x - b.x)
  const lastMarkByLabel = new Map(visibleMarks.map((mark) => [mark.label, mark]))
  lastMarkByLabel.delete(undefined)
  const labeledMarks = [...lastMarkByLabel.values()].reverse().slice(0, MAX_LABELS)
  return visibleMarks.map((mark) => {
    const { key, kind, xPx, label = '', color = 'var(--dim)' } = mark
    const labelRow = labeledMarks.indexOf(mark)
    const isLabelLeft =
      xPx + CHARACTER_WIDTH_PX * label.length > frame.width && xPx > frame.width / 2
    return (
      <g key={key} className={kind}>
        <path d={`M${xPx} 0V${frame.height}`} stroke={color} strokeDasharray="2 3" />
        {labelRow >= 0 && (
          <text
            x={isLabelLeft ? xPx - LABEL_MARGIN_PX : xPx + LABEL_MARGIN_PX}
            y={frame.height - LABEL_MARGIN_PX - LABEL_LINE_HEIGHT_PX * labelRow}
            textAnchor={isLabelLeft ? 'end' : 'start'}
          >
            {label}
          </text>
        )}
      </g>
    )
  })
}
