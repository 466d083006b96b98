/*
 * The axes and the grid of a chart. They are the only parts that Recharts draws.
 */

import { memo, type ReactNode } from 'react'
import { CartesianGrid, Label, LineChart, XAxis, YAxis } from 'recharts'
import type { Scale } from '../../../../library/index.ts'
import { formatAxisValue } from '../../../base/format.ts'
import type { YScale } from './frame.ts'

/** Space for the axes around the lines, in pixels. */
export const AXIS_MARGIN_PX = { left: 46, top: 6, right: 22, bottom: 34 }
const rechartsMargin = { ...AXIS_MARGIN_PX, left: 0, bottom: 0 }

/**
 * Returns the size of the area between the axes, or null if the chart is too small to be drawn.
 * That is so when its part of the page is hidden.
 */
export function computePlotArea(chart: {
  width: number
  height: number
}): { width: number; height: number } | null {
  const width = chart.width - AXIS_MARGIN_PX.left - AXIS_MARGIN_PX.right
  const height = chart.height - AXIS_MARGIN_PX.top - AXIS_MARGIN_PX.bottom
  return width > 0 && height > 0 ? { width, height } : null
}

interface YAxisProps {
  y: YScale
  formatY(value: number): string
  xLabel: string
}

interface Props extends YAxisProps {
  width: number
  height: number
  x: Scale
  /** drawn between the axes, with the origin at the upper left corner of that area */
  children: ReactNode
}

/**
 * Draws axes and a grid around its children. The data lines are not drawn by Recharts, which would
 * block the page for tenths of a second with 32 workers.
 */
export const Axes = ({ width, height, x, children, ...yAxisProps }: Props) => (
  <LineChart width={width} height={height} margin={rechartsMargin} accessibilityLayer={false}>
    <YAxisAndGrid {...yAxisProps} />
    <MemoizedXAxis x={x} />
    <g transform={`translate(${AXIS_MARGIN_PX.left} ${AXIS_MARGIN_PX.top})`}>{children}</g>
  </LineChart>
)

/**
 * The axes rarely change during a run. They are compared by value, because each update brings a new
 * array of ticks, and Recharts would render them again.
 */
const isSameScale = (a: Scale, b: Scale) => JSON.stringify(a) === JSON.stringify(b)

const MemoizedXAxis = memo(
  ({ x }: { x: Scale }) => (
    <XAxis
      {...toRechartsAxisProps(x)}
      dataKey="x"
      tickFormatter={formatAxisValue}
      height={AXIS_MARGIN_PX.bottom}
      axisLine={{ stroke: 'var(--axis)' }}
    />
  ),
  (previous, next) => isSameScale(previous.x, next.x),
)

const YAxisAndGrid = memo(
  ({ y, formatY, xLabel }: YAxisProps) => (
    <>
      <CartesianGrid vertical={false} stroke="var(--grid)" />
      <YAxis
        {...toRechartsAxisProps(y)}
        /** A log axis draws zeros at the position `zeroAt`, whose tick is therefore labeled 0. */
        tickFormatter={(tick) => formatY(tick === y.zeroAt ? 0 : tick)}
        width={AXIS_MARGIN_PX.left}
        axisLine={false}
      />
      <Label value={xLabel} position="bottom" offset={21} fill="var(--dim)" />
    </>
  ),
  (previous, next) =>
    previous.formatY === next.formatY &&
    previous.xLabel === next.xLabel &&
    isSameScale(previous.y, next.y),
)

const toRechartsAxisProps = ({ domain, ticks, log }: Scale) =>
  ({
    type: 'number',
    scale: log ? 'log' : 'linear',
    domain,
    ticks,
    allowDataOverflow: true,
    niceTicks: 'none',
    interval: 0,
    tickLine: false,
    // If the labels had a width, Recharts would measure their text in order to wrap it.
    tick: { width: undefined, fill: 'var(--dim)' },
  }) as const
