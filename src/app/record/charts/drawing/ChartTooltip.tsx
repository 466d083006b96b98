/*
 * Shows the exact values of all lines at one position of a chart's x axis, as a tooltip and as text
 * for screen readers.
 */

import type { StepOrRound } from '../../../../engine/index.ts'
import { formatNumber } from '../../../base/format.ts'
import { Marker } from '../../../base/widgets/Marker.tsx'
import { RunLineSample } from '../../past-runs/RunLineSample.tsx'
import { type ChartRow, highKey, lowKey, rawKey } from '../rows.ts'
import { chartTexts } from '../texts.ts'
import type { ChartLine, CurvePoint, EarlierLine } from './props.ts'

/**
 * A position on the x axis, with the values of the lines there. Beyond the end of the run on
 * screen, only earlier runs have values, and the position has no step.
 */
export type ChartPosition = Partial<ChartRow> & { x: number }

interface Props {
  position: ChartPosition
  lines: ChartLine[]
  earlierLines: readonly EarlierLine[]
  xUnit: string
  stepOrRound: StepOrRound
  format: (value: number) => string
}

/** A longer list of workers would not fit into the chart. */
const MAX_LISTED_WORKERS = 8

/** Lists the values at one position. An earlier run shows its last value up to that position. */
export function ChartTooltip({ position, lines, earlierLines, xUnit, stepOrRound, format }: Props) {
  const linesWithValue = lines.filter(({ key }) => position[key] !== undefined)
  const workerLines = linesWithValue.filter(({ rank }) => rank !== null)
  const listedLines = [
    ...linesWithValue.filter(({ rank }) => rank === null),
    ...workerLines.slice(0, MAX_LISTED_WORKERS),
  ]
  return (
    <>
      <strong>{describePosition(position, xUnit, stepOrRound)}</strong>
      <table>
        <tbody>
          {listedLines.map(({ key, name, rank, color, width, dash, hasSeedBand }) => (
            <tr key={key}>
              <td>
                {rank === null ? (
                  <svg width="12" height="8" aria-hidden="true">
                    <line
                      x1="0"
                      x2="12"
                      y1="4"
                      y2="4"
                      stroke={color}
                      strokeWidth={width}
                      strokeDasharray={dash}
                    />
                  </svg>
                ) : (
                  <Marker rank={rank} color={color} size={10} />
                )}
              </td>
              <td dir="auto">{name}</td>
              <td className="number">
                {format(position[key] ?? Number.NaN)}
                {hasSeedBand && (
                  <span className="dim">{` (${format(position[lowKey(key)] ?? Number.NaN)} to ${format(position[highKey(key)] ?? Number.NaN)})`}</span>
                )}
                {position[rawKey(key)] !== undefined && (
                  <RawValue text={format(position[rawKey(key)] ?? Number.NaN)} />
                )}
              </td>
            </tr>
          ))}
          {earlierLines.flatMap(({ id, name, lineStyle, points }) => {
            const point = findLastPointUpTo(points, position.x)
            if (point === undefined) return []
            return (
              <tr key={id}>
                <td>
                  <RunLineSample lineStyle={lineStyle} />
                </td>
                <td className="tooltip-run cut" dir="auto">
                  {name}
                </td>
                <td className="number">
                  {format(point.y)}
                  {point.raw !== undefined && <RawValue text={format(point.raw)} />}
                </td>
              </tr>
            )
          })}
        </tbody>
      </table>
      {workerLines.length > MAX_LISTED_WORKERS && (
        <div className="dim">and {workerLines.length - MAX_LISTED_WORKERS} more</div>
      )}
    </>
  )
}

/** Returns the tooltip's heading, such as "step 120 · 3.5 epochs". */
function describePosition(
  { x, step }: ChartPosition,
  xUnit: string,
  stepOrRound: StepOrRound,
): string {
  const xText = `${formatNumber(x)} ${xUnit}`
  if (step === undefined) return xText
  const stepText = `${stepOrRound} ${step}`
  const isStepAxis = xUnit === `${stepOrRound}s`
  return isStepAxis ? stepText : `${stepText} · ${xText}`
}

/** The measured value beside a smoothed one. */
const RawValue = ({ text }: { text: string }) => (
  <span className="dim">{` (${chartTexts.smoothing.raw} ${text})`}</span>
)

const findLastPointUpTo = (points: readonly CurvePoint[], maxX: number) =>
  points.findLast(({ x }) => x <= maxX)

/** Returns the values of the tooltip as one sentence, for screen readers. */
export function describeValues(
  position: ChartPosition,
  lines: Props['lines'],
  earlierLines: readonly EarlierLine[],
  format: Props['format'],
): string {
  const currentValues = lines.flatMap(({ key, name }) =>
    position[key] === undefined ? [] : [`${name} ${format(position[key])}`],
  )
  const earlierValues = earlierLines.flatMap(({ name, points }) => {
    const point = findLastPointUpTo(points, position.x)
    return point ? [`${name} ${format(point.y)}`] : []
  })
  return [...currentValues, ...earlierValues].join(', ')
}
