/*
 * The chart of the start page's toy race: the accuracy of workers that train alone and of workers
 * that gossip, as two growing lines. It is drawn without Recharts, which would delay the page.
 */

import type { LineChart } from '../../library/index.ts'
import { formatPercent } from '../base/format.ts'
import type { Race, RaceEvaluation } from '../lab/run/race.ts'
import { toPathData } from '../record/charts/drawing/path.ts'
import { startPageTexts as texts } from './texts.ts'

export function RaceCurves({ alone, together, steps }: Race & { steps: number }) {
  const toPoints = (evaluations: readonly RaceEvaluation[]) =>
    evaluations.map(({ step, accuracy }) => ({ x: step, y: accuracy }))
  const formatLastAccuracy = (evaluations: readonly RaceEvaluation[]) =>
    formatPercent(evaluations.at(-1)?.accuracy ?? 0)
  const chart: LineChart = {
    title: texts.result(formatLastAccuracy(together), formatLastAccuracy(alone)),
    x: { label: 'steps', end: steps },
    y: { label: texts.accuracyAxis, end: 1, format: (value) => `${Math.round(100 * value)} %` },
    lines: [
      { name: texts.together, color: 'var(--accent)', points: toPoints(together) },
      { name: texts.alone, color: 'var(--dim)', points: toPoints(alone) },
    ],
  }
  return <LabeledLines {...chart} />
}

const WIDTH = 300
const HEIGHT = 130
const AXIS_Y = HEIGHT - 4
const PLOT_HEIGHT = HEIGHT - 12
/** The rest of the width is room for the names at the ends of the lines. */
const PLOT_WIDTH = WIDTH - 104
/** The height of a line of text. Labels that are closer than this are moved apart. */
const LINE_HEIGHT = 16

/** Draws two lines without ticks, each with its name and its last value at its end. */
function LabeledLines({ title, x: { end: xEnd = 1 }, y: yAxis, lines }: LineChart) {
  const { end: yEnd = 1, format = String } = yAxis
  const curves = lines.flatMap(({ name, color, points }) => {
    const pixels = points.map(
      ({ x, y }) => [(x / xEnd) * PLOT_WIDTH, AXIS_Y - (y / yEnd) * PLOT_HEIGHT] as const,
    )
    const last = points.length - 1
    return last < 0 ? [] : { name, color, pixels, end: pixels[last], value: points[last].y }
  })
  const [upperY, lowerY] = curves.map(({ end: [, y] }) => y)
  const labelShift = curves.length === 2 && lowerY - upperY < LINE_HEIGHT ? LINE_HEIGHT / 2 : 0
  return (
    <svg className="front-curves" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={title}>
      <path className="front-axis" d={`M0 0V${AXIS_Y}H${PLOT_WIDTH}`} />
      <text className="front-unit" x={8} y={8}>
        {yAxis.label}
      </text>
      {curves.map(({ name, color, pixels, end: [x, y], value }, i) => (
        <g key={name} color={color}>
          <path d={toPathData(pixels)} />
          <circle cx={x} cy={y} r={4} />
          <text x={x + 9} y={y + 4 + (i === 0 ? -labelShift : labelShift)}>
            {name} <tspan>{format(value)}</tspan>
          </text>
        </g>
      ))}
    </svg>
  )
}
