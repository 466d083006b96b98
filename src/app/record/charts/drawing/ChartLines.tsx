/*
 * Draws the lines of a chart as SVG paths. A "raw" line shows the measured values behind a smoothed
 * one.
 */

import { listBandOutline } from '../../../../library/index.ts'
import { WorkerMarkers } from '../../../base/widgets/Marker.tsx'
import type { ChartFrame } from './frame.ts'
import type { StyledLine } from './line-style.tsx'
import {
  BAND_OPACITY,
  createLetterFilter,
  createMarkerFilter,
  LINE_MARKER_SCALE,
  listRawLines,
  RAW_LINE_OPACITY,
  RUN_LETTER_SIZE_PX,
} from './marks.ts'
import { type PixelPoint, toPathData } from './path.ts'

/** Draws bands at the back, then raw values, then the lines, and their symbols in front. */
export function ChartLines({ lines, frame }: { lines: readonly StyledLine[]; frame: ChartFrame }) {
  const pixelsByLine = lines.map(({ points, mayLeavePlot }) => {
    const pixels = points.map(frame.toPixels)
    return mayLeavePlot ? cutAtTop(pixels.filter(isDrawn), frame) : pixels
  })
  return (
    <g className="chart-lines" fill="none" strokeLinejoin="round">
      {lines.map((line) => {
        const outline = !line.isDots && toPathData(listBandOutline(line).map(frame.toPixels))
        return (
          outline && (
            <path key={line.key} d={outline} fill={line.color} fillOpacity={BAND_OPACITY} />
          )
        )
      })}
      {listRawLines(lines).map(({ key, color, points }) => (
        <path
          key={key}
          d={toPathData(points.map(({ x, raw = Number.NaN }) => frame.toPixels({ x, y: raw })))}
          stroke={color}
          strokeOpacity={RAW_LINE_OPACITY}
        />
      ))}
      {lines.map(
        ({ key, color, width, dash, faint, isDots }, i) =>
          !isDots && (
            <path
              key={key}
              d={toPathData(pixelsByLine[i])}
              stroke={color}
              strokeWidth={width}
              strokeDasharray={dash}
              strokeOpacity={faint ? 0.5 : undefined}
            />
          ),
      )}
      {lines.map((line, i) => (
        <Symbols key={line.key} line={line} pixels={pixelsByLine[i].filter(isDrawn)} />
      ))}
    </g>
  )
}

const isDrawn = (point: PixelPoint | null) => point !== null

/**
 * Cuts a rising line where it crosses the top of the plot, which is at y = 0 in pixels. A line that
 * is cut is drawn from the chart's origin, because even its first point may lie above the plot.
 */
function cutAtTop(points: PixelPoint[], frame: ChartFrame): PixelPoint[] {
  const pointsFromOrigin: PixelPoint[] = [[frame.xToPixel(0), frame.height], ...points]
  const firstIndexAbove = pointsFromOrigin.findIndex(([, y]) => y < 0)
  if (firstIndexAbove < 0) return points
  const [fromX, fromY] = pointsFromOrigin[firstIndexAbove - 1]
  const [toX, toY] = pointsFromOrigin[firstIndexAbove]
  const crossingX = fromX + ((toX - fromX) * fromY) / (fromY - toY)
  return [...pointsFromOrigin.slice(0, firstIndexAbove), [crossingX, 0]]
}

/**
 * Draws a worker's markers, or an earlier run's letters, at a few points of its line. Another line
 * gets a dot if it has only one value, because a path with one point is invisible.
 */
function Symbols({ line, pixels }: { line: StyledLine; pixels: PixelPoint[] }) {
  const { rank, letter, color, isDots } = line
  const dots = () =>
    pixels.map(([x, y]) => <circle key={`${x} ${y}`} cx={x} cy={y} r={4} fill={color} />)
  if (isDots) return dots()
  if (rank !== undefined) {
    const hasMarker = createMarkerFilter(pixels.length, rank)
    const points = pixels.filter((_, i) => hasMarker(i))
    return <WorkerMarkers rank={rank} color={color} points={points} scale={LINE_MARKER_SCALE} />
  }
  if (letter !== undefined) {
    const hasLetter = createLetterFilter(pixels.length, letter)
    const points = pixels.filter((_, i) => hasLetter(i))
    // This is a single text element with a position for each letter.
    return (
      <text
        className="run-letter"
        x={points.map(([x]) => x).join(' ')}
        y={points.map(([, y]) => y).join(' ')}
        fontSize={RUN_LETTER_SIZE_PX}
        fill={color}
      >
        {letter.repeat(points.length)}
      </text>
    )
  }
  return pixels.length === 1 && dots()
}
