/*
 * The markers that identify workers in charts and in text. A worker's rank, which is its index in
 * the run, decides the shape and color.
 */

import './marker.css'
import { roundPixels } from '../format.ts'
import { getWorkerColor, getWorkerShape, type MarkerShape } from '../theme.ts'

type MarkerPoint = readonly [x: number, y: number]

/**
 * Draws a worker's marker, in its shape and color, at each of these points. All markers are one
 * path.
 */
export function WorkerMarkers({
  rank,
  points,
  scale = 1,
  color = getWorkerColor(rank),
}: {
  rank: number
  color?: string
  points: readonly MarkerPoint[]
  scale?: number
}) {
  return (
    <path
      d={buildMarkersPath(getWorkerShape(rank), points, scale)}
      transform={scale === 1 ? undefined : `scale(${scale})`}
      fill={color}
      stroke="var(--card)"
      strokeWidth={0.6}
    />
  )
}

const origin: MarkerPoint[] = [[0, 0]]

/**
 * A worker's marker within text. Screen readers skip it, because the worker's name is always beside
 * it.
 */
export function Marker({
  rank,
  size = 12,
  color,
}: {
  rank: number
  color?: string
  size?: number
}) {
  return (
    <svg className="marker" width={size} height={size} viewBox="-6 -6 12 12" aria-hidden="true">
      <WorkerMarkers rank={rank} points={origin} color={color} />
    </svg>
  )
}

/**
 * Outlines of the workers' markers, about ten units wide and centered on their starting point. They
 * use relative SVG commands, so that one path can contain many.
 */
const outlines: Record<MarkerShape, string> = {
  circle: 'm-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0z',
  square: 'm-3.5-3.5h7v7h-7z',
  triangle: 'm0-4.4l4.4 7.8h-8.8z',
  diamond: 'm0-4.8l4.8 4.8l-4.8 4.8l-4.8-4.8z',
  cross: 'm-1.5-4.5h3v3h3v3h-3v3h-3v-3h-3v-3h3z',
  wedge: 'm0 4.4l4.4-7.8h-8.8z',
  star: 'm0-5l1.5 3.2l3.5.4l-2.6 2.4l.7 3.5l-3.1-1.7l-3.1 1.7l.7-3.5l-2.6-2.4l3.5-.4z',
}

/** Returns SVG path data with a marker at each point, for a path that is drawn with this scale. */
const buildMarkersPath = (
  shape: MarkerShape,
  points: readonly (readonly [x: number, y: number])[],
  scale: number,
): string =>
  points
    .map(([x, y]) => `M${roundPixels(x / scale)} ${roundPixels(y / scale)}${outlines[shape]}`)
    .join('')
