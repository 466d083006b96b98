/*
 * The chart of the start page's toy race: the accuracy of workers that train alone and of workers
 * that gossip, as two growing lines.
 */

import { formatPercent } from '../base/format.ts'
import type { Race, RaceEvaluation } from '../lab/run/race.ts'
import { toPathData } from '../record/charts/drawing/frame.ts'
import { startPageTexts as texts } from './texts.ts'

const WIDTH = 300
const HEIGHT = 130
/** room for the names at the ends of the lines */
const LABEL_WIDTH = 104
/** Names closer than this would lie over each other. */
const LINE_HEIGHT = 16

interface Props extends Race {
  steps: number
}

export function RaceCurves({ alone, together, steps }: Props) {
  const toPoint = ({ step, accuracy }: RaceEvaluation) =>
    [(step / steps) * (WIDTH - LABEL_WIDTH), HEIGHT - 4 - accuracy * (HEIGHT - 12)] as const
  const lines = [
    { name: texts.together, evaluations: together },
    { name: texts.alone, evaluations: alone },
  ].flatMap(({ name, evaluations }) => {
    const lastEvaluation = evaluations.at(-1)
    return lastEvaluation
      ? [
          {
            name,
            path: toPathData(evaluations.map(toPoint)),
            end: toPoint(lastEvaluation),
            accuracy: lastEvaluation.accuracy,
          },
        ]
      : []
  })
  const doLabelsOverlap = lines.length === 2 && lines[1].end[1] - lines[0].end[1] < LINE_HEIGHT
  const labelShift = doLabelsOverlap ? LINE_HEIGHT / 2 : 0
  const formatLastAccuracy = (evaluations: readonly RaceEvaluation[]) =>
    formatPercent(evaluations.at(-1)?.accuracy ?? 0)
  return (
    <svg
      className="front-curves"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      role="img"
      aria-label={texts.result(formatLastAccuracy(together), formatLastAccuracy(alone))}
    >
      <path className="front-axis" d={`M0 0V${HEIGHT - 4}H${WIDTH - LABEL_WIDTH}`} />
      <text className="front-unit" x={8} y={8}>
        {texts.accuracyAxis}
      </text>
      {lines.map(({ name, path, end: [x, y], accuracy }, i) => (
        <g key={name} className={`front-${i === 0 ? 'together' : 'alone'}`}>
          <path d={path} />
          <circle cx={x} cy={y} r={4} />
          <text x={x + 9} y={y + 4 + (i === 0 ? -labelShift : labelShift)}>
            {name} <tspan>{Math.round(100 * accuracy)} %</tspan>
          </text>
        </g>
      ))}
    </svg>
  )
}
