/*
 * Draws the lines of a chart as SVG paths: those of the run on screen, and those of earlier runs
 * that it is compared with. A "raw" line shows the measured values behind a smoothed one.
 */

import { WorkerMarkers } from '../../../base/widgets/Marker.tsx'
import { type ChartRow, highKey, lowKey, rawKey } from '../rows.ts'
import { type ChartFrame, type ChartPoint, toPathData } from './frame.ts'
import {
  BAND_OPACITY,
  createLetterFilter,
  createMarkerFilter,
  LINE_MARKER_SCALE,
  listRawLines,
  RAW_LINE_OPACITY,
  RUN_LETTER_SIZE_PX,
} from './marks.ts'
import type { ChartLine, EarlierLine } from './props.ts'

interface Props {
  rows: ChartRow[]
  lines: ChartLine[]
  frame: ChartFrame
}

/** Draws each line as one path, together with its band, its raw values and its markers. */
export function ChartLines({ rows, lines, frame }: Props) {
  const rawLines = listRawLines(lines).filter(({ key }) =>
    rows.some((row) => row[rawKey(key)] !== undefined),
  )
  const listPoints = (key: string) => rows.map((row) => frame.toPixels(row.x, row[key]))
  const pointsByLine = lines.map(({ key, hasSeedBand, sparse, mayLeavePlot }) => {
    if (!hasSeedBand && !sparse && !mayLeavePlot) return listPoints(key)
    // Means over seeds, sparse lines and lines that may leave the plot connect the values that they
    // have, instead of showing gaps.
    const definedPoints = listPoints(key).filter((point) => point !== null)
    return mayLeavePlot ? cutAtTop(definedPoints, frame) : definedPoints
  })
  const listBandOutline = (key: string) =>
    [...listPoints(highKey(key)), ...listPoints(lowKey(key)).reverse()].filter(
      (point) => point !== null,
    )
  return (
    <g className="chart-lines" fill="none" strokeLinejoin="round">
      {lines.map(
        ({ key, color, hasSeedBand, hasInterval }) =>
          (hasSeedBand || hasInterval) && (
            <path
              key={key}
              d={toPathData(listBandOutline(key))}
              fill={color}
              fillOpacity={BAND_OPACITY}
            />
          ),
      )}
      {rawLines.map(({ key, color }) => (
        <path
          key={key}
          d={toPathData(rows.map((row) => frame.toPixels(row.x, row[rawKey(key)])))}
          stroke={color}
          strokeOpacity={RAW_LINE_OPACITY}
        />
      ))}
      {lines.map(({ key, color, width, dash, faint }, i) => (
        <path
          key={key}
          d={toPathData(pointsByLine[i])}
          stroke={color}
          strokeWidth={width}
          strokeDasharray={dash}
          strokeOpacity={faint ? 0.5 : undefined}
        />
      ))}
      {lines.map((line, i) =>
        line.rank === null
          ? drawLonePoint(line, pointsByLine[i])
          : drawMarkers(line.rank, line.color, pointsByLine[i]),
      )}
    </g>
  )
}

/**
 * Cuts a rising line where it crosses the top of the plot, which is at y = 0 in pixels. A line that
 * is cut is drawn from the chart's origin, because even its first point may lie above the plot.
 */
function cutAtTop(points: ChartPoint[], frame: ChartFrame): ChartPoint[] {
  const pointsFromOrigin: ChartPoint[] = [[frame.xToPixel(0), frame.height], ...points]
  const firstIndexAbove = pointsFromOrigin.findIndex(([, y]) => y < 0)
  if (firstIndexAbove < 0) return points
  const [fromX, fromY] = pointsFromOrigin[firstIndexAbove - 1]
  const [toX, toY] = pointsFromOrigin[firstIndexAbove]
  const crossingX = fromX + ((toX - fromX) * fromY) / (fromY - toY)
  return [...pointsFromOrigin.slice(0, firstIndexAbove), [crossingX, 0]]
}

/** Draws a few markers along a worker's line, at a different offset for each worker. */
function drawMarkers(rank: number, color: string, points: (ChartPoint | null)[]) {
  const hasMarker = createMarkerFilter(points.length, rank)
  const markerPoints = points.filter(
    (point, i): point is ChartPoint => point !== null && hasMarker(i),
  )
  return (
    <WorkerMarkers
      key={`marks of ${rank}`}
      rank={rank}
      color={color}
      points={markerPoints}
      scale={LINE_MARKER_SCALE}
    />
  )
}

/** Draws a dot if a line has only one value, because a path with one point is invisible. */
function drawLonePoint({ key, color }: ChartLine, points: (ChartPoint | null)[]) {
  const definedPoints = points.filter((point) => point !== null)
  if (definedPoints.length !== 1) return null
  const [x, y] = definedPoints[0]
  return <circle key={key} cx={x} cy={y} r={3} fill={color} />
}

/** Draws the lines of earlier runs, each with the run's letter at a few points. */
export function EarlierLines({
  earlierLines,
  frame,
}: {
  earlierLines: readonly EarlierLine[]
  frame: ChartFrame
}) {
  return (
    <g className="chart-lines" fill="none" strokeLinejoin="round">
      {earlierLines.map(({ id, lineStyle, points }) => {
        const pixelPoints = points.map(({ x, y }) => frame.toPixels(x, y))
        const hasLetter = createLetterFilter(pixelPoints.length, lineStyle)
        const letterPoints = pixelPoints.filter(
          (point, i): point is ChartPoint => point !== null && hasLetter(i),
        )
        return (
          <g key={id}>
            {points.some(({ raw }) => raw !== undefined) && (
              <path
                d={toPathData(points.map(({ x, raw }) => frame.toPixels(x, raw)))}
                stroke={lineStyle.color}
                strokeOpacity={RAW_LINE_OPACITY}
              />
            )}
            <path
              d={toPathData(pixelPoints)}
              stroke={lineStyle.color}
              strokeWidth={1.75}
              strokeDasharray={lineStyle.dash}
            />
            {/* A single text element with a position for each letter. */}
            <text
              className="run-letter"
              x={letterPoints.map(([x]) => x).join(' ')}
              y={letterPoints.map(([, y]) => y).join(' ')}
              fontSize={RUN_LETTER_SIZE_PX}
              fill={lineStyle.color}
            >
              {lineStyle.letter.repeat(letterPoints.length)}
            </text>
          </g>
        )
      })}
    </g>
  )
}
