import { Marks } from '../../../base/widgets/Marker.tsx'
import { type ChartRow, highKey, lowKey, rawKey } from '../rows.ts'
import { type ChartFrame, type ChartPoint, linePath } from './frame.ts'
import {
  BAND_OPACITY,
  isLettered,
  isMarked,
  LETTER_PX,
  MARK_SCALE,
  RAW_OPACITY,
  rawLinesOf,
} from './marks.ts'
import type { ChartLine, EarlierLine } from './props.ts'

interface Props {
  rows: ChartRow[]
  lines: ChartLine[]
  frame: ChartFrame
}

/** All lines of a chart, one path each, with the marks of the workers. */
export function ChartLines({ rows, lines, frame }: Props) {
  const raw = rawLinesOf(lines).filter(({ key }) =>
    rows.some((row) => row[rawKey(key)] !== undefined),
  )
  const pointsOf = (key: string) => rows.map((row) => frame.point(row.x, row[key]))
  const points = lines.map(({ key, ofSeeds, sparse, mayLeavePlot }) => {
    if (!ofSeeds && !sparse && !mayLeavePlot) return pointsOf(key)
    const known = pointsOf(key).filter((point) => point !== null)
    return mayLeavePlot ? cutAtTop(known, frame) : known
  })
  const bandOf = (key: string) =>
    [...pointsOf(highKey(key)), ...pointsOf(lowKey(key)).reverse()].filter(
      (point) => point !== null,
    )
  return (
    <g className="chart-lines" fill="none" strokeLinejoin="round">
      {lines.map(
        ({ key, color, ofSeeds, hasInterval }) =>
          (ofSeeds || hasInterval) && (
            <path key={key} d={linePath(bandOf(key))} fill={color} fillOpacity={BAND_OPACITY} />
          ),
      )}
      {raw.map(({ key, color }) => (
        <path
          key={key}
          d={linePath(rows.map((row) => frame.point(row.x, row[rawKey(key)])))}
          stroke={color}
          strokeOpacity={RAW_OPACITY}
        />
      ))}
      {lines.map(({ key, color, width, dash, faint }, i) => (
        <path
          key={key}
          d={linePath(points[i])}
          stroke={color}
          strokeWidth={width}
          strokeDasharray={dash}
          strokeOpacity={faint ? 0.5 : undefined}
        />
      ))}
      {lines.map((line, i) =>
        line.rank === null ? single(line, points[i]) : marks(line.rank, line.color, points[i]),
      )}
    </g>
  )
}

/** The part of a line from the origin that rises up to the top of the plot. */
function cutAtTop(points: ChartPoint[], frame: ChartFrame): ChartPoint[] {
  const line: ChartPoint[] = [[frame.placeOf(0), frame.height], ...points]
  const firstAbove = line.findIndex(([, y]) => y < 0)
  if (firstAbove < 0) return points
  const [[fromX, fromY], [toX, toY]] = line.slice(firstAbove - 1)
  return [...line.slice(0, firstAbove), [fromX + ((toX - fromX) * fromY) / (fromY - toY), 0]]
}

/** Workers have marks here and there along their lines, at a different offset for each worker. */
function marks(rank: number, color: string, points: (ChartPoint | null)[]) {
  const marked = isMarked(points.length, rank)
  const places = points.filter((point, i): point is ChartPoint => point !== null && marked(i))
  return (
    <Marks key={`marks of ${rank}`} rank={rank} color={color} points={places} scale={MARK_SCALE} />
  )
}

/**
 * A line over all workers that has a single value shows it as a dot, because one point draws no
 * line.
 */
function single({ key, color }: ChartLine, points: (ChartPoint | null)[]) {
  const [first, second] = points.filter((point) => point !== null)
  return first && !second && <circle key={key} cx={first[0]} cy={first[1]} r={3} fill={color} />
}

/**
 * The lines of compared runs, with the run's letter here and there. Behind a smoothed line, a faint
 * one shows the measured values.
 */
export function EarlierLines({
  earlier,
  frame,
}: {
  earlier: readonly EarlierLine[]
  frame: ChartFrame
}) {
  return (
    <g className="chart-lines" fill="none" strokeLinejoin="round">
      {earlier.map(({ id, look, points }) => {
        const line = points.map(({ x, y }) => frame.point(x, y))
        const lettered = isLettered(line.length, look)
        const letters = line.filter(
          (point, i): point is ChartPoint => point !== null && lettered(i),
        )
        return (
          <g key={id}>
            {points.some(({ raw }) => raw !== undefined) && (
              <path
                d={linePath(points.map(({ x, raw }) => frame.point(x, raw)))}
                stroke={look.color}
                strokeOpacity={RAW_OPACITY}
              />
            )}
            <path
              d={linePath(line)}
              stroke={look.color}
              strokeWidth={1.75}
              strokeDasharray={look.dash}
            />
            {/* A single text element with a position for each letter. */}
            <text
              className="run-letter"
              x={letters.map(([x]) => x).join(' ')}
              y={letters.map(([, y]) => y).join(' ')}
              fontSize={LETTER_PX}
              fill={look.color}
            >
              {look.letter.repeat(letters.length)}
            </text>
          </g>
        )
      })}
    </g>
  )
}
