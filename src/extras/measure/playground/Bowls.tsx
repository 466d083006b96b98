/*
 * Draws one algorithm's run in the playground. Each worker's loss is a quadratic in the plane, a
 * "bowl", whose minimum the user can drag.
 */

import type { KeyboardEvent, PointerEvent } from 'react'
import {
  type PlanePoint,
  PullArrows,
  PullLegend,
  scalePlanePoint,
  toPathData,
} from '../../../app/api/charts.ts'
import { Card, getWorkerColor } from '../../../app/api/widgets.ts'
import { measureDisagreement } from '../../../cluster/index.ts'
import { computeOptimum, type QuadraticProblem } from '../quadratic/problem.ts'
import type { PlaygroundRun } from './play.ts'
import { PLANE_EXTENT } from './scenes.ts'

const PIXELS_PER_UNIT = 34
/** Update directions with a smaller norm get no arrow, and their angle is meaningless. */
const MIN_DIRECTION_NORM = 0.05

/** Keeps the points of a diverged run at a distance that SVG can draw. */
const MAX_DISTANCE_PIXELS = 1e5
const MAX_ARROW_PIXELS = 2.6 * PIXELS_PER_UNIT

const toPixels = (point: ArrayLike<number>) =>
  scalePlanePoint([point[0], point[1]], PIXELS_PER_UNIT, MAX_DISTANCE_PIXELS)
const toDescentArrow = (slope: Float32Array) =>
  scalePlanePoint([-slope[0], -slope[1]], PIXELS_PER_UNIT / 2, MAX_ARROW_PIXELS)

interface Props {
  bowls: QuadraticProblem
  run: PlaygroundRun
  step: number
  onMove(rank: number, target: PlanePoint): void
}

/**
 * Shows the workers' paths, and their gradients and update directions at the chosen step. A path
 * has two points for each step: before and after its communication round.
 */
export function Bowls({
  bowls,
  run: { title, steps, paths, distance: finalDistance },
  step,
  onMove,
}: Props) {
  const currentWorkers = steps[step - 1]
  const disagreement = measureDisagreement(currentWorkers)
  const isAtRest = currentWorkers.every(
    ({ direction }) => Math.hypot(...direction) < MIN_DIRECTION_NORM,
  )
  const [halfWidth, halfHeight] = toPixels([PLANE_EXTENT.x, PLANE_EXTENT.y])
  return (
    <Card
      title={title}
      className="bowls"
      legend={
        <strong>
          {finalDistance === null
            ? 'diverges'
            : `ends ${finalDistance.toFixed(2)} from the optimum`}
        </strong>
      }
    >
      {/* biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn on */}
      <svg
        viewBox={`${-halfWidth} ${-halfHeight} ${2 * halfWidth} ${2 * halfHeight}`}
        role="group"
        aria-label={`The paths of ${title}`}
      >
        {[...paths.entries()].map(([rank, path]) => (
          <g key={rank} className="bowls-path" stroke={getWorkerColor(rank)}>
            <path d={toPathData(path.map(toPixels))} opacity={0.3} />
            <path d={toPathData(path.slice(0, 2 * step).map(toPixels))} />
          </g>
        ))}
        <PullArrows
          workers={currentWorkers.map(({ rank, model, gradient, direction }) => ({
            rank,
            at: toPixels(model),
            gradient: toDescentArrow(gradient),
            direction: toDescentArrow(direction),
          }))}
        />
        {Object.entries({ start: bowls.start, optimum: computeOptimum(bowls) }).map(
          ([name, point]) => (
            <g key={name} className="bowls-mark" transform={`translate(${toPixels(point)})`}>
              <path d="M-7 0H7M0-7V7" />
              <text y={24}>{name}</text>
            </g>
          ),
        )}
        {[...bowls.minimizer.entries()].map(([rank, point]) => (
          <Bowl
            key={rank}
            rank={rank}
            minimum={point}
            curvature={bowls.curvature[rank]}
            onMove={(target) => onMove(rank, target)}
          />
        ))}
      </svg>
      <PullLegend
        {...disagreement}
        directionAngle={isAtRest ? null : disagreement.directionAngle}
      />
    </Card>
  )
}

const offsetsByArrowKey: Record<string, PlanePoint> = {
  ArrowLeft: [-0.5, 0],
  ArrowRight: [0.5, 0],
  ArrowUp: [0, -0.5],
  ArrowDown: [0, 0.5],
}

/** Shows the contours of a worker's loss. Its minimum follows the pointer and the arrow keys. */
function Bowl({
  rank,
  minimum,
  curvature,
  onMove,
}: {
  rank: number
  minimum: number[]
  curvature: number[]
  onMove(target: PlanePoint): void
}) {
  const handlePointerMove = ({
    currentTarget,
    pointerId,
    clientX,
    clientY,
  }: PointerEvent<SVGElement>) => {
    if (!currentTarget.hasPointerCapture(pointerId)) return
    const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(
      currentTarget.ownerSVGElement?.getScreenCTM()?.inverse(),
    )
    onMove([x / PIXELS_PER_UNIT, y / PIXELS_PER_UNIT])
  }
  const handleKeyDown = (event: KeyboardEvent) => {
    const offset = offsetsByArrowKey[event.key]
    if (!offset) return
    event.preventDefault()
    onMove([minimum[0] + offset[0], minimum[1] + offset[1]])
  }
  return (
    <g className="bowl" color={getWorkerColor(rank)} transform={`translate(${toPixels(minimum)})`}>
      {[0.7, 1.3, 1.9].map((contourRadius) => (
        <ellipse
          key={contourRadius}
          rx={(PIXELS_PER_UNIT * contourRadius) / Math.sqrt(curvature[0])}
          ry={(PIXELS_PER_UNIT * contourRadius) / Math.sqrt(curvature[1])}
        />
      ))}
      <circle
        r={12}
        role="slider"
        tabIndex={0}
        aria-label={`Minimum of worker ${rank}`}
        aria-valuemin={-PLANE_EXTENT.x}
        aria-valuemax={PLANE_EXTENT.x}
        aria-valuenow={minimum[0]}
        aria-valuetext={`${minimum[0].toFixed(1)} right, ${minimum[1].toFixed(1)} down`}
        onPointerDown={({ currentTarget, pointerId }) => currentTarget.setPointerCapture(pointerId)}
        onPointerMove={handlePointerMove}
        onKeyDown={handleKeyDown}
      />
    </g>
  )
}
