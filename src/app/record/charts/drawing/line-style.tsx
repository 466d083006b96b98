import type { ChartLine, LineChart } from '../../../../library/index.ts'
import { getWorkerColor } from '../../../base/theme.ts'

/** A line with everything that a screen needs to draw it. */
export interface StyledLine extends ChartLine {
  /** React's key. Names can be equal. */
  key: number
  color: string
  width: number
}

export const listStyledLines = ({ lines }: LineChart): StyledLine[] =>
  lines.map((line, i) => ({
    ...line,
    key: i,
    color: line.color ?? getWorkerColor(line.rank ?? i),
    width: line.width ?? 2,
  }))

/** An aggregate, such as a mean, is a line of neither a worker nor an earlier run. */
export const isAggregate = ({ rank, letter }: ChartLine): boolean =>
  rank === undefined && letter === undefined

/** A short piece of a line, for a legend. */
export const LineSample = ({
  line: { color, width, dash, isDots },
  length = 18,
}: {
  line: Pick<StyledLine, 'color' | 'width' | 'dash' | 'isDots'>
  length?: number
}) => (
  <svg width={length} height="8" aria-hidden="true">
    {isDots ? (
      <circle cx={length / 2} cy={4} r={4} fill={color} />
    ) : (
      <path d={`M0 4H${length}`} stroke={color} strokeWidth={width} strokeDasharray={dash} />
    )}
  </svg>
)
