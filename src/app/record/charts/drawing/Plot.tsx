/*
 * Composes the layers of a plot inside its axes. The screen and exported SVG files both use it.
 */

import type { ReactNode } from 'react'
import type { LineChart } from '../../../../library/index.ts'
import { formatAxisValue } from '../../../base/format.ts'
import { Axes } from './Axes.tsx'
import { ChartLines } from './ChartLines.tsx'
import type { ChartFrame } from './frame.ts'
import { listStyledLines } from './line-style.tsx'
import { ReferencePoints } from './ReferencePoints.tsx'
import { StackedLayers } from './StackedLayers.tsx'
import type { Zoom } from './shared-axis.ts'
import { VerticalMarks } from './VerticalMarks.tsx'

interface Props {
  chart: LineChart
  width: number
  height: number
  frame: ChartFrame
  zoom?: Zoom
  /** drawn in front of the lines */
  children?: ReactNode
}

/** Hides the parts of zoomed lines that lie to the left and right of the plot. */
const clipToPlotWidth = ({ width }: ChartFrame) => ({
  clipPath: `polygon(0 -4px, ${width}px -4px, ${width}px 100%, 0 100%) view-box`,
})

export function Plot({ chart, width, height, frame, zoom, children }: Props) {
  const { x, y, marks = [], references = [] } = chart
  const lines = listStyledLines(chart)
  const earlierLines = lines.filter(({ letter }) => letter)
  const currentLines = lines.filter(({ letter, isLayer }) => !letter && !isLayer)
  return (
    <Axes
      width={width}
      height={height}
      x={frame.x}
      y={frame.y}
      formatY={y.formatTick ?? y.format ?? formatAxisValue}
      xLabel={x.label}
    >
      <g style={zoom && clipToPlotWidth(frame)}>
        <StackedLayers layers={lines.filter(({ isLayer }) => isLayer)} frame={frame} />
        <ChartLines lines={earlierLines} frame={frame} />
        <ChartLines lines={currentLines} frame={frame} />
        <VerticalMarks marks={marks} frame={frame} />
      </g>
      {children}
      <ReferencePoints
        points={references.filter(({ x }) => !zoom || (x >= zoom[0] && x <= zoom[1]))}
        chart={chart}
        frame={frame}
      />
    </Axes>
  )
}
