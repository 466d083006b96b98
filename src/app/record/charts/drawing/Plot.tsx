/*
 * Composes the layers of a plot inside its axes. The screen and exported SVG files both use it.
 * `earlierLines` are the curves of earlier runs, and `freezes` mark where BatchNorm freezes.
 */

import type { ReactNode } from 'react'
import { formatAxisValue } from '../../../base/format.ts'
import { Axes } from './Axes.tsx'
import { ChartLines, EarlierLines } from './ChartLines.tsx'
import { FreezeMarks } from './FreezeMarks.tsx'
import type { ChartFrame } from './frame.ts'
import type { ChartProps, EarlierLine } from './props.ts'
import { ReferencePoints } from './ReferencePoints.tsx'
import { StackedLayers } from './StackedLayers.tsx'
import type { Zoom } from './shared-axis.ts'

interface Props
  extends Pick<
    ChartProps,
    'rows' | 'lines' | 'xUnit' | 'format' | 'references' | 'incidents' | 'freezes'
  > {
  width: number
  height: number
  frame: ChartFrame
  earlierLines: readonly EarlierLine[]
  formatTick: ChartProps['format']
  /** drawn in front of the lines */
  children?: ReactNode
  zoom?: Zoom
}

const MAX_LABELED_INCIDENTS = 3
const CHARACTER_WIDTH_PX = 7
const LABEL_LINE_HEIGHT_PX = 15
const LABEL_BOTTOM_MARGIN_PX = 6

/** Hides the parts of zoomed lines that lie to the left and right of the plot. */
const clipToPlotWidth = ({ width }: ChartFrame) => ({
  clipPath: `polygon(0 -4px, ${width}px -4px, ${width}px 100%, 0 100%) view-box`,
})

export const Plot = ({
  width,
  height,
  frame,
  xUnit,
  formatTick,
  rows,
  lines,
  earlierLines,
  format,
  references = [],
  incidents = [],
  freezes = [],
  children,
  zoom,
}: Props) => (
  <Axes
    width={width}
    height={height}
    x={frame.x}
    formatX={formatAxisValue}
    y={frame.y}
    formatY={formatTick}
    xUnit={xUnit}
  >
    <g style={zoom && clipToPlotWidth(frame)}>
      <FreezeMarks freezes={freezes} frame={frame} />
      <StackedLayers rows={rows} layers={lines.filter(({ isLayer }) => isLayer)} frame={frame} />
      <EarlierLines earlierLines={earlierLines} frame={frame} />
      <ChartLines rows={rows} lines={lines.filter(({ isLayer }) => !isLayer)} frame={frame} />
      <IncidentMarks incidents={incidents} frame={frame} />
    </g>
    {children}
    <ReferencePoints
      points={references.filter(({ x }) => !zoom || (x >= zoom[0] && x <= zoom[1]))}
      frame={frame}
      xUnit={xUnit}
      format={format}
    />
  </Axes>
)

/** Draws a dashed line for each incident, such as a worker that left, and labels the last few. */
function IncidentMarks({
  incidents,
  frame,
}: {
  incidents: NonNullable<ChartProps['incidents']>
  frame: ChartFrame
}) {
  return incidents.map(({ x, text }, i) => {
    const xPx = frame.xToPixel(x)
    // The labels are stacked, with the last incident in row 1 at the bottom.
    const labelRow = incidents.length - i
    return (
      <g key={text} className="incident">
        <path d={`M${xPx} 0V${frame.height}`} stroke="var(--bad)" strokeDasharray="4 3" />
        {labelRow <= MAX_LABELED_INCIDENTS && (
          <text
            x={Math.max(2, Math.min(xPx + 4, frame.width - CHARACTER_WIDTH_PX * text.length))}
            y={frame.height - LABEL_BOTTOM_MARGIN_PX - LABEL_LINE_HEIGHT_PX * (labelRow - 1)}
          >
            {text}
          </text>
        )}
      </g>
    )
  })
}
