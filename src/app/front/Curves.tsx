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
const AXIS_Y = HEIGHT - 4
/** The height of 100 % accuracy above the axis. */
const PLOT_HEIGHT = HEIGHT - 12
/** room for the names at the ends of the lines */
const LABEL_WIDTH = 104
/** The height of a line of text. Labels that are closer than this are moved apart. */
const LINE_HEIGHT = 16

interface Props extends Race {
  steps: number
}

export function RaceCurves({ alone, together, steps }: Props) {
  const toPoint = ({ step, accuracy }: RaceEvaluation) =>
    [(step / steps) * (WIDTH - LABEL_WIDTH), AXIS_Y - accuracy * PLOT_HEIGHT] as const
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
  const [togetherEndY, aloneEndY] = lines.map(({ end: [, y] }) => y)
  const doLabelsOverlap = lines.length === 2 && aloneEndY - togetherEndY < LINE_HEIGHT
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
      <path className="front-axis" d={`M0 0V${AXIS_Y}H${WIDTH - LABEL_WIDTH}`} />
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
