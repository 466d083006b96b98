/*
 * The drawing "Where they pull": each worker is a marker near the mean model, with one arrow for
 * its local gradient and one for the update direction that its algorithm takes. Live runs, the
 * recorded runs and the playground all use it. Lengths are in the units of the SVG's view box.
 */

import './pull.css'
import type { Disagreement } from '../../../cluster/index.ts'
import { formatNumber } from '../../base/format.ts'
import { getWorkerColor } from '../../base/theme.ts'
import { WorkerMarkers } from '../../base/widgets/Marker.tsx'
import { isExactConsensus } from '../metrics/latest.ts'
import { type DrawnPull, type PlanePoint, type PullFrame, scalePlanePoint } from './plane.ts'

type ArrowKind = 'gradient' | 'direction'

/** With more workers, markers and arrows are drawn smaller. */
const MAX_UNCROWDED_WORKERS = 8
const MIN_ARROW_LENGTH = 4

function Arrow({
  kind,
  origin: [x, y],
  vector: [dx, dy],
  color,
}: {
  kind: ArrowKind
  origin: PlanePoint
  vector: PlanePoint
  color: string
}) {
  const length = Math.hypot(dx, dy)
  if (!(length > MIN_ARROW_LENGTH)) return null
  const headLength = Math.min(8, length / 4)
  return (
    <g
      className={`pull-${kind}`}
      stroke={color}
      transform={`translate(${x} ${y}) rotate(${(Math.atan2(dy, dx) * 180) / Math.PI})`}
    >
      <path className="shaft" d={`M0 0H${length}`} />
      <path
        d={`M${length - headLength} ${-0.6 * headLength}L${length} 0l${-headLength} ${0.6 * headLength}`}
      />
    </g>
  )
}

/** @param workers with positions and arrows already scaled to the drawing */
export const PullArrows = ({ workers }: { workers: readonly DrawnPull[] }) => (
  <g className="pull-arrows" data-many={workers.length > MAX_UNCROWDED_WORKERS || undefined}>
    {workers.map(({ rank, at, gradient, direction }) => (
      <g key={rank}>
        <Arrow kind="gradient" origin={at} vector={gradient} color={getWorkerColor(rank)} />
        <Arrow kind="direction" origin={at} vector={direction} color={getWorkerColor(rank)} />
        <WorkerMarkers
          rank={rank}
          points={[at]}
          scale={workers.length > MAX_UNCROWDED_WORKERS ? 1 : 1.7}
        />
      </g>
    ))}
  </g>
)

const formatDegrees = (angle: number | null) => (angle === null ? '–' : `${angle.toFixed(0)}°`)

/**
 * The legend of the arrows, with the angles between them before the projection onto the plane. It
 * also serves as the text alternative of the drawing.
 */
export function PullLegend({ gradientAngle, directionAngle, sketchedDistance }: Disagreement) {
  const renderAngle = (kind: ArrowKind, name: string, value: number | null) => (
    <div data-of={kind}>
      <dt>{name}</dt>
      <dd>
        <svg className="pull-arrows" width="38" viewBox="0 0 38 16" aria-hidden="true">
          <Arrow kind={kind} origin={[2, 8]} vector={[32, 0]} color="var(--text)" />
        </svg>
        {formatDegrees(value)}
      </dd>
    </div>
  )
  return (
    <dl className="pull-figures">
      {renderAngle('gradient', 'Angle between their own gradients', gradientAngle)}
      {renderAngle('direction', 'Angle between the directions they take', directionAngle)}
      <div>
        <dt>Consensus distance before a round</dt>
        <dd>
          {isExactConsensus(sketchedDistance)
            ? 0
            : formatNumber(Number(sketchedDistance.toPrecision(2)))}
        </dd>
      </div>
    </dl>
  )
}

/** The radius of the workers' circle when they are furthest apart. */
const MAX_RADIUS = 66
/**
 * A marker and its arrow together stay within this distance from the center, so that the arrow
 * stays in view.
 */
const MAX_REACH = 130

/** @param maxDistance the consensus distance at which the workers are drawn furthest apart */
export function Pull({ frame, maxDistance }: { frame: PullFrame; maxDistance: number }) {
  // The circle's area, not its radius, is proportional to the distance, so that the workers can
  // still be told apart once the learning rate has decayed.
  const radius = isExactConsensus(maxDistance)
    ? 0
    : MAX_RADIUS * Math.sqrt(frame.sketchedDistance / maxDistance)
  const arrowLength = frame.workers.length > MAX_UNCROWDED_WORKERS ? 38 : 52
  const workers = frame.workers.map(({ rank, at, gradient, direction }) => ({
    rank,
    at: scalePlanePoint(at, radius, MAX_REACH - arrowLength),
    /**
     * Gradients are drawn a little longer, so that they stay visible behind the bold directions.
     * The last argument limits an arrow's length.
     */
    gradient: scalePlanePoint(gradient, 1.25 * arrowLength, 1.35 * arrowLength),
    direction: scalePlanePoint(direction, arrowLength, 1.1 * arrowLength),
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
      <PullLegend {...frame} />
    </div>
  )
}
