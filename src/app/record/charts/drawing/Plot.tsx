import type { ReactNode } from 'react'
import { formatPlace } from '../../../base/format.ts'
import { Axes } from './Axes.tsx'
import { ChartLines, EarlierLines } from './ChartLines.tsx'
import type { ChartFrame } from './frame.ts'
import type { ChartProps, EarlierLine } from './props.ts'
import { ReferencePoints } from './ReferencePoints.tsx'

interface Props extends Pick<ChartProps, 'rows' | 'lines' | 'xUnit' | 'format' | 'references'> {
  width: number
  height: number
  frame: ChartFrame
  earlier: readonly EarlierLine[]
  formatTick: ChartProps['format']
  /** drawn in front of the lines */
  children?: ReactNode
}

/** Axes and lines of a chart, on the screen and in files. */
export const Plot = ({ width, height, frame, xUnit, formatTick, rows, lines, earlier, format, references = [], children }: Props) => (
  <Axes width={width} height={height} x={frame.x} formatX={formatPlace} y={frame.y} formatY={formatTick} xUnit={xUnit}>
    <EarlierLines earlier={earlier} frame={frame} />
    <ChartLines rows={rows} lines={lines} frame={frame} />
    {children}
    <ReferencePoints points={references} frame={frame} xUnit={xUnit} format={format} />
  </Axes>
)
