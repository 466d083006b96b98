import { memo, type ReactNode } from 'react'
import { CartesianGrid, Label, LineChart, XAxis, YAxis } from 'recharts'
import type { ChartAxis } from './frame.ts'

/** Space for the axes around the lines, in pixels. */
export const EDGE = { left: 46, top: 6, right: 22, bottom: 34 }
const margin = { ...EDGE, left: 0, bottom: 0 }

/**
 * The size that the axes leave for the lines. Null in a hidden column, where a chart has no size
 * and is not drawn.
 */
export function lineArea(chart: {
  width: number
  height: number
}): { width: number; height: number } | null {
  const [width, height] = [
    chart.width - EDGE.left - EDGE.right,
    chart.height - EDGE.top - EDGE.bottom,
  ]
  return width > 0 && height > 0 ? { width, height } : null
}

interface YProps {
  y: ChartAxis
  formatY(value: number): string
  xUnit: string
}

interface Props extends YProps {
  width: number
  height: number
  x: ChartAxis
  formatX(value: number): string
  /** drawn between the axes, from the upper left corner of `lineArea` */
  children: ReactNode
}

/**
 * A chart of Recharts with axes and a grid, around lines of our own: its lines for 32 workers would
 * keep the page busy for tenths of a second.
 */
export const Axes = ({ width, height, x, formatX, children, ...rest }: Props) => (
  <LineChart width={width} height={height} margin={margin} accessibilityLayer={false}>
    <YAxisAndGrid {...rest} />
    <XAxis
      {...propsOf(x)}
      dataKey="x"
      tickFormatter={formatX}
      height={EDGE.bottom}
      axisLine={{ stroke: 'var(--axis)' }}
    />
    <g transform={`translate(${EDGE.left} ${EDGE.top})`}>{children}</g>
  </LineChart>
)

/**
 * These rarely change during a run. Without the comparison, Recharts would render them again at
 * each update, because the list of ticks is new.
 */
const YAxisAndGrid = memo(
  ({ y, formatY, xUnit }: YProps) => (
    <>
      <CartesianGrid vertical={false} stroke="var(--grid)" />
      <YAxis
        {...propsOf(y)}
        tickFormatter={(tick) => formatY(tick === y.zeroAt ? 0 : tick)}
        width={EDGE.left}
        axisLine={false}
      />
      <Label value={xUnit} position="bottom" offset={21} fill="var(--dim)" />
    </>
  ),
  (a, b) =>
    a.formatY === b.formatY && a.xUnit === b.xUnit && JSON.stringify(a.y) === JSON.stringify(b.y),
)

const propsOf = ({ domain, ticks, log }: ChartAxis) =>
  ({
    type: 'number',
    scale: log ? 'log' : 'linear',
    domain,
    ticks,
    allowDataOverflow: true,
    niceTicks: 'none',
    interval: 0,
    tickLine: false,
    // With a width, Recharts would measure the words of each number, to break lines.
    tick: { width: undefined, fill: 'var(--dim)' },
  }) as const
