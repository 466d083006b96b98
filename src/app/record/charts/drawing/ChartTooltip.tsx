/*
 * Shows the exact values of all lines at one position of a chart's x axis.
 */

import type { StepOrRound } from '../../../../engine/index.ts'
import type { LineChart } from '../../../../library/index.ts'
import { formatNumber } from '../../../base/format.ts'
import { Marker } from '../../../base/widgets/Marker.tsx'
import { RunLineSample } from '../../past-runs/RunLineSample.tsx'
import { chartTexts } from '../texts.ts'
import { isAggregate, LineSample, type StyledLine } from './line-style.tsx'
import { findStep, formatValue, type Reading } from './readings.ts'

interface Props {
  chart: LineChart
  x: number
  readings: readonly Reading[]
  stepOrRound: StepOrRound
}

/** A longer list of workers would not fit into the chart. */
const MAX_LISTED_WORKERS = 8

export function ChartTooltip({ chart, x, readings, stepOrRound }: Props) {
  const workers = readings.filter(({ line }) => line.rank !== undefined)
  const listedReadings = [
    ...readings.filter(({ line }) => isAggregate(line)),
    ...workers.slice(0, MAX_LISTED_WORKERS),
    ...readings.filter(({ line }) => line.letter),
  ]
  const format = (value: number) => formatValue(chart, value)
  return (
    <>
      <strong>{describePosition(x, findStep(readings), chart.x.label, stepOrRound)}</strong>
      <table>
        <tbody>
          {listedReadings.map(({ line, point: { y, low = y, high = y, raw } }) => (
            <tr key={line.key}>
              <td>
                <LegendSymbol line={line} />
              </td>
              <td className={line.letter && 'tooltip-run cut'} dir="auto">
                {line.name}
              </td>
              <td className="number">
                {format(y)}
                {low < high && !line.isLayer && (
                  <span className="dim">{` (${format(low)} to ${format(high)})`}</span>
                )}
                {raw !== undefined && (
                  <span className="dim">{` (${chartTexts.smoothing.raw} ${format(raw)})`}</span>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {workers.length > MAX_LISTED_WORKERS && (
        <div className="dim">and {workers.length - MAX_LISTED_WORKERS} more</div>
      )}
    </>
  )
}

function LegendSymbol({ line }: { line: StyledLine }) {
  const { rank, letter, color, dash = '' } = line
  if (letter) return <RunLineSample lineStyle={{ letter, color, dash }} />
  if (rank !== undefined) return <Marker rank={rank} color={color} size={10} />
  return <LineSample line={line} length={12} />
}

/**
 * Returns the tooltip's heading, such as "step 120 · 3.5 epochs". Beyond the end of the run on
 * screen, there is no step.
 */
function describePosition(
  x: number,
  step: number | undefined,
  xLabel: string,
  stepOrRound: StepOrRound,
): string {
  const xText = `${formatNumber(x)} ${xLabel}`
  if (step === undefined) return xText
  const stepText = `${stepOrRound} ${step}`
  const isStepAxis = xLabel === `${stepOrRound}s`
  return isStepAxis ? stepText : `${stepText} · ${xText}`
}
