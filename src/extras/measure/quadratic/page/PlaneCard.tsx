/*
 * Draws the paths of the algorithms on the two-dimensional quadratic problem, over the contour
 * lines of the global objective. k is the number of entries that top-k sparsification keeps. The
 * view `whole` shows the whole paths, and `near` only their second halves.
 */

import { Group } from '@mantine/core'
import { useElementSize } from '@mantine/hooks'
import { useId, useState } from 'react'
import { formatAxisValue } from '../../../../app/api/base.ts'
import { toPathData } from '../../../../app/api/charts.ts'
import { Card, Choice, getWorkerColor, WorkerMarkers } from '../../../../app/api/widgets.ts'
import { createScale } from '../../../../library/index.ts'
import { quadraticMethodIds, quadraticMethods } from '../experiment.ts'
import { computeOptimum, type QuadraticProblem } from '../problem.ts'
import {
  computeContourAxes,
  computePlaneFrame,
  type PlaneFrame,
  type PlaneView,
  type Point,
  takeSecondHalf,
} from './plane-view.ts'
import { texts } from './texts.ts'
import type { ShownCurve } from './use-curves.ts'

interface Props {
  problem: QuadraticProblem
  /** The experiment's values of k, in ascending order. The user chooses which one is drawn. */
  kValues: number[]
  shownCurves: ShownCurve[]
}

export function PlaneCard({ problem, kValues, shownCurves }: Props) {
  const [view, setView] = useState<PlaneView>('whole')
  const [selectedK, setSelectedK] = useState<number | null>(null)
  const { ref, width, height } = useElementSize()
  const drawnK = selectedK !== null && kValues.includes(selectedK) ? selectedK : kValues[0]
  const curves = shownCurves.filter(({ curve }) => curve.k === null || curve.k === drawnK)
  return (
    <Card
      title={texts.plane}
      unit={`k = ${drawnK}`}
      help={texts.planeHelp}
      className="plane-card"
      legend={
        <Group gap={6}>
          {kValues.length > 1 && (
            <Choice
              label={texts.drawnK}
              options={Object.fromEntries(kValues.map((value) => [value, `k = ${value}`]))}
              value={String(drawnK)}
              onChange={(value) => setSelectedK(Number(value))}
            />
          )}
          <Choice
            label={texts.view}
            options={texts.views}
            value={view}
            onChange={(value) => setView(value)}
          />
        </Group>
      }
    >
      <div ref={ref} className="plot plane">
        {width > 0 && height > 0 && (
          <Drawing problem={problem} curves={curves} view={view} width={width} height={height} />
        )}
      </div>
    </Card>
  )
}

interface DrawingProps {
  problem: QuadraticProblem
  curves: ShownCurve[]
  view: PlaneView
  width: number
  height: number
}

/** Space for the numbers along the axes, in pixels. */
const LEFT_MARGIN = 44
const BOTTOM_MARGIN = 20

function Drawing({ problem, curves, view, width, height }: DrawingProps) {
  const clipId = useId()
  const size = { width: width - LEFT_MARGIN, height: height - BOTTOM_MARGIN }
  const frame = computePlaneFrame(view, problem, curves, size)
  const optimum = computeOptimum(problem)
  const [cx, cy] = frame.toPixels([optimum[0], optimum[1]])
  const pixelsPerUnit = frame.toPixels([optimum[0] + 1, optimum[1]])[0] - cx
  return (
    <svg
      width={width}
      height={height}
      viewBox={`0 0 ${width} ${height}`}
      role="img"
      aria-label={describeEndpoints(curves)}
    >
      <clipPath id={clipId}>
        <rect width={size.width} height={size.height} />
      </clipPath>
      <g transform={`translate(${LEFT_MARGIN} 0)`}>
        <g clipPath={`url(#${clipId})`}>
          {computeContourAxes(problem, frame).map(([radiusX, radiusY], i) => (
            <ellipse
              // biome-ignore lint/suspicious/noArrayIndexKey: contours have no other identity
              key={i}
              className="contour"
              cx={cx}
              cy={cy}
              rx={radiusX * pixelsPerUnit}
              ry={radiusY * pixelsPerUnit}
            />
          ))}
          {/* The first algorithms in the list settle nearest to the optimum, so they are drawn on top. */}
          {curves.toReversed().map((shownCurve) => (
            <AlgorithmPath
              key={shownCurve.curve.method}
              shownCurve={shownCurve}
              frame={frame}
              view={view}
            />
          ))}
          <Landmark
            frame={frame}
            point={problem.start}
            label={[texts.start]}
            kind="start"
            width={size.width}
          />
          {problem.minimizer.map((point, worker) => (
            <Landmark
              key={texts.minimizer(worker)[1]}
              frame={frame}
              point={point}
              label={texts.minimizer(worker)}
              kind="minimizer"
              width={size.width}
            />
          ))}
          <Landmark
            frame={frame}
            point={optimum}
            label={[texts.optimum]}
            kind="optimum"
            width={size.width}
          />
        </g>
        <rect className="plane-edge" width={size.width} height={size.height} />
        <Axes frame={frame} height={size.height} />
      </g>
    </svg>
  )
}

/** Positions of the marks along a path, as shares of its steps. The last one is the end. */
const MARKER_FRACTIONS = { whole: [0.01, 0.03, 0.06, 0.1, 0.2, 0.4, 1], near: [1] }

function AlgorithmPath({
  shownCurve: { curve },
  frame,
  view,
}: {
  shownCurve: ShownCurve
  frame: PlaneFrame
  view: PlaneView
}) {
  // Algorithms borrow the colors and markers of workers, which are chosen by rank.
  const rank = quadraticMethodIds.indexOf(curve.method)
  const pixels = (view === 'near' ? takeSecondHalf(curve.path) : curve.path).map(frame.toPixels)
  const lastIndex = pixels.length - 1
  return (
    <g>
      <path className="way" d={toPathData(pixels)} stroke={getWorkerColor(rank)} />
      {MARKER_FRACTIONS[view].map((share) => {
        const [x, y] = pixels[Math.round(share * lastIndex)]
        return (
          <WorkerMarkers
            key={share}
            rank={rank}
            points={[[x, y]]}
            scale={share === 1 ? 1.5 : 0.9}
          />
        )
      })}
    </g>
  )
}

interface LandmarkProps {
  frame: PlaneFrame
  point: readonly number[]
  /** The lines of the label. */
  label: readonly string[]
  kind: 'start' | 'minimizer' | 'optimum'
  width: number
}

const LINE_HEIGHT = 14

function Landmark({ frame, point, label, kind, width }: LandmarkProps) {
  const [x, y] = frame.toPixels([point[0], point[1]])

  const { anchor, left, top } = placeLabel(kind, x, width, label.length)
  return (
    <g
      className="landmark"
      data-kind={kind}
      transform={`translate(${x.toFixed(1)} ${y.toFixed(1)})`}
    >
      {kind === 'optimum' ? <path d="M-8 0H8M0-8V8" /> : <circle r={kind === 'start' ? 4 : 5} />}
      {kind === 'minimizer' && <circle r={1.5} className="landmark-dot" />}
      <text y={top} textAnchor={anchor}>
        {label.map((line, i) => (
          <tspan key={line} x={left} dy={i === 0 ? 0 : LINE_HEIGHT}>
            {line}
          </tspan>
        ))}
      </text>
    </g>
  )
}

/** Returns a label's anchor and its offset from the mark in pixels, so that it stays in view. */
function placeLabel(kind: LandmarkProps['kind'], x: number, width: number, lineCount: number) {
  // The start may be at the upper edge, so its label is beside it.
  if (kind === 'start') return { anchor: 'start', left: 10, top: 4 } as const
  const top = kind === 'optimum' ? 21 : -10 - (lineCount - 1) * LINE_HEIGHT
  if (x < width * 0.25) return { anchor: 'start', left: -6, top } as const
  if (x > width * 0.7) return { anchor: 'end', left: 6, top } as const
  return { anchor: 'middle', left: 0, top } as const
}

function Axes({ frame, height }: { frame: PlaneFrame; height: number }) {
  const toPixels = (x: number, y: number): Point => frame.toPixels([x, y])
  return (
    <g>
      {createScale(frame.x, { count: 5 }).ticks.map((tick) => (
        <text key={tick} x={toPixels(tick, 0)[0]} y={height + 14} textAnchor="middle">
          {formatAxisValue(tick)}
        </text>
      ))}
      {createScale(frame.y, { count: 4 }).ticks.map((tick) => (
        <text key={tick} x={-6} y={toPixels(0, tick)[1] + 4} textAnchor="end">
          {formatAxisValue(tick)}
        </text>
      ))}
    </g>
  )
}

function describeEndpoints(curves: ShownCurve[]): string {
  const sentences = curves.flatMap(({ curve }) => {
    const end = curve.path.at(-1)
    return end
      ? [
          `${quadraticMethods[curve.method].title} ends at ${end.map((value) => formatAxisValue(value)).join(', ')}`,
        ]
      : []
  })
  return `${texts.plane}: ${sentences.join('; ')}`
}
