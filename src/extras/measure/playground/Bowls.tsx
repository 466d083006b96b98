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
import { optimum, type QuadraticProblem } from '../quadratic/problem.ts'
import type { Played } from './play.ts'
import { EXTENT } from './scenes.ts'

/** Pixels for a unit of the plane. */
const UNIT = 34
/** Shorter directions have no arrow, and their angle means nothing. */
const AT_REST = 0.05

const placeOf = (point: ArrayLike<number>) => scalePlanePoint([point[0], point[1]], UNIT, 1e5)
const arrowOf = (slope: Float32Array) =>
  scalePlanePoint([-slope[0], -slope[1]], UNIT / 2, 2.6 * UNIT)

interface Props {
  bowls: QuadraticProblem
  played: Played
  step: number
  onMove(rank: number, to: PlanePoint): void
}

/** One algorithm's paths among the workers' bowls, and where the workers pull at a step. */
export function Bowls({ bowls, played: { title, steps, paths, distance }, step, onMove }: Props) {
  const now = steps[step - 1]
  const figures = measureDisagreement(now)
  const isAtRest = now.every(({ direction }) => Math.hypot(...direction) < AT_REST)
  const [x, y] = placeOf([EXTENT.x, EXTENT.y])
  return (
    <Card
      title={title}
      className="bowls"
      legend={
        <strong>
          {distance === null ? 'diverges' : `ends ${distance.toFixed(2)} from the optimum`}
        </strong>
      }
    >
      {/* biome-ignore lint/a11y/useSemanticElements: a fieldset cannot be drawn on */}
      <svg
        viewBox={`${-x} ${-y} ${2 * x} ${2 * y}`}
        role="group"
        aria-label={`The paths of ${title}`}
      >
        {[...paths.entries()].map(([rank, path]) => (
          <g key={rank} className="bowls-path" stroke={getWorkerColor(rank)}>
            <path d={toPathData(path.map(placeOf))} opacity={0.3} />
            <path d={toPathData(path.slice(0, 2 * step).map(placeOf))} />
          </g>
        ))}
        <PullArrows
          workers={now.map(({ rank, model, gradient, direction }) => ({
            rank,
            at: placeOf(model),
            gradient: arrowOf(gradient),
            direction: arrowOf(direction),
          }))}
        />
        {Object.entries({ start: bowls.start, optimum: optimum(bowls) }).map(([name, at]) => (
          <g key={name} className="bowls-mark" transform={`translate(${placeOf(at)})`}>
            <path d="M-7 0H7M0-7V7" />
            <text y={24}>{name}</text>
          </g>
        ))}
        {[...bowls.minimizer.entries()].map(([rank, at]) => (
          <Bowl
            key={rank}
            rank={rank}
            at={at}
            curvature={bowls.curvature[rank]}
            onMove={(to) => onMove(rank, to)}
          />
        ))}
      </svg>
      <PullLegend {...figures} directionAngle={isAtRest ? null : figures.directionAngle} />
    </Card>
  )
}

const keys: Record<string, PlanePoint> = {
  ArrowLeft: [-0.5, 0],
  ArrowRight: [0.5, 0],
  ArrowUp: [0, -0.5],
  ArrowDown: [0, 0.5],
}

/** The contours of a worker's loss. Its minimum follows the pointer and the arrow keys. */
function Bowl({
  rank,
  at,
  curvature,
  onMove,
}: {
  rank: number
  at: number[]
  curvature: number[]
  onMove(to: PlanePoint): void
}) {
  const drag = ({ currentTarget, pointerId, clientX, clientY }: PointerEvent<SVGElement>) => {
    if (!currentTarget.hasPointerCapture(pointerId)) return
    const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(
      currentTarget.ownerSVGElement?.getScreenCTM()?.inverse(),
    )
    onMove([x / UNIT, y / UNIT])
  }
  const press = (event: KeyboardEvent) => {
    const by = keys[event.key]
    if (!by) return
    event.preventDefault()
    onMove([at[0] + by[0], at[1] + by[1]])
  }
  return (
    <g className="bowl" color={getWorkerColor(rank)} transform={`translate(${placeOf(at)})`}>
      {[0.7, 1.3, 1.9].map((size) => (
        <ellipse
          key={size}
          rx={(UNIT * size) / Math.sqrt(curvature[0])}
          ry={(UNIT * size) / Math.sqrt(curvature[1])}
        />
      ))}
      <circle
        r={12}
        role="slider"
        tabIndex={0}
        aria-label={`Minimum of worker ${rank}`}
        aria-valuemin={-EXTENT.x}
        aria-valuemax={EXTENT.x}
        aria-valuenow={at[0]}
        aria-valuetext={`${at[0].toFixed(1)} right, ${at[1].toFixed(1)} down`}
        onPointerDown={({ currentTarget, pointerId }) => currentTarget.setPointerCapture(pointerId)}
        onPointerMove={drag}
        onKeyDown={press}
      />
    </g>
  )
}
