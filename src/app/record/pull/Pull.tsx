/*
 * The drawing of where workers pull, and its figures. Runs, the recording and the playground all
 * use it.
 */

import './pull.css'
import type { Disagreement } from '../../../cluster/index.ts'
import { formatNumber } from '../../base/format.ts'
import { workerColor } from '../../base/theme.ts'
import { Marks } from '../../base/widgets/Marker.tsx'
import { isExactConsensus } from '../metrics/latest.ts'
import { type DrawnPull, type PlanePoint, type PullFrame, scaled } from './plane.ts'

type Kind = 'gradient' | 'direction'

function Arrow({
  kind,
  at: [x, y],
  by: [dx, dy],
  color,
}: {
  kind: Kind
  at: PlanePoint
  by: PlanePoint
  color: string
}) {
  const length = Math.hypot(dx, dy)
  if (!(length > 4)) return null
  const head = Math.min(8, length / 4)
  return (
    <g
      className={`pull-${kind}`}
      stroke={color}
      transform={`translate(${x} ${y}) rotate(${(Math.atan2(dy, dx) * 180) / Math.PI})`}
    >
      <path className="shaft" d={`M0 0H${length}`} />
      <path d={`M${length - head} ${-0.6 * head}L${length} 0l${-head} ${0.6 * head}`} />
    </g>
  )
}

/** @param workers in the units of the drawing */
export const PullArrows = ({ workers }: { workers: readonly DrawnPull[] }) => (
  <g className="pull-arrows" data-many={workers.length > 8 || undefined}>
    {workers.map(({ rank, at, gradient, direction }) => (
      <g key={rank}>
        <Arrow kind="gradient" at={at} by={gradient} color={workerColor(rank)} />
        <Arrow kind="direction" at={at} by={direction} color={workerColor(rank)} />
        <Marks rank={rank} points={[at]} scale={workers.length > 8 ? 1 : 1.7} />
      </g>
    ))}
  </g>
)

export const degrees = (angle: number | null) => (angle === null ? '–' : `${angle.toFixed(0)}°`)

/**
 * The legend of the arrows, with the true angles between them. It is also the drawing's text form.
 */
export function PullFigures({ gradientAngle, directionAngle, sketchedDistance }: Disagreement) {
  const angle = (kind: Kind, name: string, value: number | null) => (
    <div data-of={kind}>
      <dt>{name}</dt>
      <dd>
        <svg className="pull-arrows" width="38" viewBox="0 0 38 16" aria-hidden="true">
          <Arrow kind={kind} at={[2, 8]} by={[32, 0]} color="var(--text)" />
        </svg>
        {degrees(value)}
      </dd>
    </div>
  )
  return (
    <dl className="pull-figures">
      {angle('gradient', 'Angle between their own gradients', gradientAngle)}
      {angle('direction', 'Angle between the directions they take', directionAngle)}
      <div>
        <dt>Distance from the mean model</dt>
        <dd>
          {isExactConsensus(sketchedDistance)
            ? 0
            : formatNumber(Number(sketchedDistance.toPrecision(2)))}
        </dd>
      </div>
    </dl>
  )
}

const RADIUS = 66

/** @param largest the consensus distance at which the workers are drawn furthest apart */
export function Pull({ frame, largest }: { frame: PullFrame; largest: number }) {
  // The area follows the distance, so that the workers can still be told apart when the learning
  // rate has fallen.
  const radius = isExactConsensus(largest)
    ? 0
    : RADIUS * Math.sqrt(frame.sketchedDistance / largest)
  const length = frame.workers.length > 8 ? 38 : 52
  const workers = frame.workers.map(({ rank, at, gradient, direction }) => ({
    rank,
    at: scaled(at, radius, 130 - length),
    gradient: scaled(gradient, 1.25 * length, 1.35 * length),
    direction: scaled(direction, length, 1.1 * length),
  }))
  return (
    <div className="pull">
      <svg
        viewBox="-128 -128 256 256"
        role="img"
        aria-label={`${workers.length} workers around their mean model, each with two arrows`}
      >
        <circle className="pull-mean" r={radius} />
        <path className="pull-mean" d="M-6 0H6M0-6V6" />
        <PullArrows workers={workers} />
      </svg>
      <PullFigures {...frame} />
    </div>
  )
}
