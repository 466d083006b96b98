import type { ReactNode } from 'react'
import { formatPlace } from '../../../base/format.ts'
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
  earlier: readonly EarlierLine[]
  formatTick: ChartProps['format']
  /** drawn in front of the lines */
  children?: ReactNode
  zoom?: Zoom
}

const MAX_LABELED = 3
const LETTER_PX = 7

/** Axes and lines of a chart, on the screen and in files. */
export const Plot = ({
  width,
  height,
  frame,
  xUnit,
  formatTick,
  rows,
  lines,
  earlier,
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
    formatX={formatPlace}
    y={frame.y}
    formatY={formatTick}
    xUnit={xUnit}
  >
    <g
      style={
        zoom && {
          clipPath: `polygon(0 -4px, ${frame.width}px -4px, ${frame.width}px 100%, 0 100%) view-box`,
        }
      }
    >
      <FreezeMarks freezes={freezes} frame={frame} />
      <StackedLayers rows={rows} layers={lines.filter(({ isLayer }) => isLayer)} frame={frame} />
      <EarlierLines earlier={earlier} frame={frame} />
      <ChartLines rows={rows} lines={lines.filter(({ isLayer }) => !isLayer)} frame={frame} />
      {incidents.map(({ x, text }, i) => {
        const [at, line] = [frame.placeOf(x), incidents.length - i]
        return (
          <g key={text} className="incident">
            <path d={`M${at} 0V${frame.height}`} stroke="var(--bad)" strokeDasharray="4 3" />
            {line <= MAX_LABELED && (
              <text
                x={Math.max(2, Math.min(at + 4, frame.width - LETTER_PX * text.length))}
                y={frame.height + 9 - 15 * line}
              >
                {text}
              </text>
            )}
          </g>
        )
      })}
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
